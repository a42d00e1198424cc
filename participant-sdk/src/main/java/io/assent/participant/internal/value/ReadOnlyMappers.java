package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;

/**
 * The mappers that {@link JsonCodec} tries for a value with a {@code READ_ONLY} property that its class derives from
 * other properties.
 *
 * <p>Unlike Jackson by default, the codec's ordinary mapper reads every {@code READ_ONLY} property back, because it may
 * be a generated ID. That fails if Jackson can write the property but not read it. The mappers here ignore such
 * properties, and rely on the value's class to derive them again.
 */
final class ReadOnlyMappers {

    /**
     * Writes JSON without the {@code READ_ONLY} properties. The codec reads that JSON back, and stores it only if the
     * resulting object has derived them again.
     */
    static final JsonMapper OMITTING_WRITER = ExactTimeMapper.INSTANCE
            .rebuild()
            .addModule(new SimpleModule("without-read-only").setSerializerModifier(new Omission()))
            .build();

    /** Skips {@code READ_ONLY} properties when it reads, as Jackson does by default. */
    private static final JsonMapper SKIPPING_READER = JsonCodec.newMapper()
            .rebuild()
            .annotationIntrospector(new DeclaredAccess())
            .build();

    private ReadOnlyMappers() {}

    /**
     * Reads JSON that contains {@code READ_ONLY} properties, as release 0.0.8 wrote it, and lets the value's class
     * derive them.
     *
     * @return the value, or empty if the text cannot be read or writing the value again yields different JSON
     */
    static Optional<Object> readAndDerive(String text, JavaType type) {
        try {
            Object value = SKIPPING_READER.readValue(text, type);
            String rewritten = SKIPPING_READER.writerFor(type).writeValueAsString(value);
            return SKIPPING_READER.readTree(rewritten).equals(SKIPPING_READER.readTree(text))
                    ? Optional.ofNullable(value)
                    : Optional.empty();
        } catch (JacksonException e) {
            return Optional.empty();
        }
    }

    private static final class Omission extends ValueSerializerModifier {

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> properties) {
            properties.removeIf(property -> {
                JsonProperty declared = property.getAnnotation(JsonProperty.class);
                return declared != null && declared.access() == JsonProperty.Access.READ_ONLY;
            });
            return properties;
        }
    }

    /** Restores Jackson's own treatment of {@code READ_ONLY}. */
    private static final class DeclaredAccess extends StoredValueIntrospector {

        private final JacksonAnnotationIntrospector annotations = new JacksonAnnotationIntrospector();

        @Override
        public JsonProperty.@Nullable Access findPropertyAccess(MapperConfig<?> config, Annotated element) {
            return annotations.findPropertyAccess(config, element);
        }
    }
}
