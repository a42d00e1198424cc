package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ReflectionUtils;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.StdSerializer;

/**
 * Writes equal values as equal text, for hashing. It sorts sets, and omits computed properties, which may depend on the
 * time, and null properties, which another release may lack.
 */
final class CanonicalMapper {

    static final JsonMapper INSTANCE = ReadOnceMapper.INSTANCE
            .rebuild()
            .annotationIntrospector(
                    FallbackMapper.INSTANCE.serializationConfig().getAnnotationIntrospector())
            .changeDefaultPropertyInclusion(all -> all.withValueInclusion(JsonInclude.Include.NON_NULL))
            .addModule(new SimpleModule("canonical")
                    .addSerializer(new SortedElements())
                    .setSerializerModifier(new OnlyFields()))
            .build();

    private CanonicalMapper() {}

    /** If every field has a property, the other properties can only be computed. */
    private static final class OnlyFields extends ValueSerializerModifier {

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> properties) {
            Set<String> fields = new HashSet<>();
            ReflectionUtils.doWithFields(
                    bean.getBeanClass(),
                    field -> fields.add(field.getName()),
                    field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
            List<String> stored = bean.get().findProperties().stream()
                    .filter(property -> fields.contains(property.getInternalName()))
                    .map(BeanPropertyDefinition::getName)
                    .toList();
            if (stored.size() == fields.size()) {
                properties.removeIf(property -> !stored.contains(property.getName()));
            }
            return properties;
        }
    }

    private static final class SortedElements extends StdSerializer<Set<?>> {

        SortedElements() {
            super(Set.class);
        }

        @Override
        public void serialize(Set<?> set, JsonGenerator output, SerializationContext context) {
            // Each element is written from scratch, so a cycle through nested sets would never reach the depth limit.
            ObjectWriter elements = INSTANCE.writer().withAttribute(SortedElements.class, true);
            boolean sortable = context.getAttribute(SortedElements.class) == null
                    || set.stream()
                            .allMatch(element -> element == null || BeanUtils.isSimpleValueType(element.getClass()));
            context.writeValue(
                    output,
                    sortable
                            ? set.stream()
                                    .map(elements::writeValueAsString)
                                    .sorted()
                                    .toList()
                            : set.toArray());
        }
    }
}
