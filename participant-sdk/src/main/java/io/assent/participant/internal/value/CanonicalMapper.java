package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.util.ReflectionUtils;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.AnyGetterWriter;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;

/**
 * The mappers that write equal values as equal text. {@link ValueHashes} hashes that text to recognize the retry of a
 * saga step. Ordinary JSON can differ in a retry, so the mapper of a hash has three rules:
 *
 * <ul>
 *   <li>It sorts maps, and {@linkplain CanonicalSetSerializer sets}.
 *   <li>It omits null properties, which another release of the application may lack.
 *   <li>It omits computed properties, such as {@code getAge()}, which may depend on the time.
 * </ul>
 *
 * <p>There is one constant for each kind of hash. The hashes are stored, so if the output of a constant changed, a
 * retry could fail to match the record of an earlier release.
 */
final class CanonicalMapper {

    /** Names the subtype of a sealed interface, and writes a time in the pattern of its {@code @JsonFormat}. */
    private static final AnnotationIntrospector FORMATTED_TIMES = annotationsOf(FallbackMapper.INSTANCE);

    /** Like {@link #FORMATTED_TIMES}, but writes such a time as a number, because a pattern can drop a part of it. */
    private static final AnnotationIntrospector EXACT_TIMES =
            AnnotationIntrospector.pair(annotationsOf(ExactTimeMapper.INSTANCE), FORMATTED_TIMES);

    /** For {@link ValueHashes#earlierDigest}, which must reproduce how release 0.0.9 wrote times and sets. */
    static final ObjectWriter FOR_EARLIER_DIGEST = CanonicalSetSerializer.withSeparateElements(
            create(FORMATTED_TIMES, new OnlyFields()).writer());

    /** For the first of the two hashes in a {@link ValueHashes#fingerprint}, which covers the value's JSON. */
    static final JsonMapper FOR_FINGERPRINT = create(EXACT_TIMES, new OnlyFields());

    /**
     * For the second hash of a fingerprint, which covers the value's fields. {@link FieldDigest} appends this mapper's
     * JSON if it has skipped a field that may hold data.
     */
    static final JsonMapper FOR_FIELD_DIGEST = create(EXACT_TIMES, new OnlySettable());

    /**
     * For copying a value through JSON, because the second hash is computed from the fields of a copy. This mapper
     * calls only the getters that {@link #FOR_FINGERPRINT} calls, but keeps sets and nulls as they are, so that its
     * JSON can be read back.
     */
    static final JsonMapper FOR_COPY = ReadOnceMapper.INSTANCE
            .rebuild()
            .annotationIntrospector(EXACT_TIMES)
            .addModule(new SimpleModule("copy").setSerializerModifier(new OnlyFields()))
            .build();

    private CanonicalMapper() {}

    private static AnnotationIntrospector annotationsOf(JsonMapper mapper) {
        return mapper.serializationConfig().getAnnotationIntrospector();
    }

    /** Creates a mapper from {@link ReadOnceMapper}, which already sorts maps and leaves streams unread. */
    private static JsonMapper create(AnnotationIntrospector annotations, ValueSerializerModifier propertyFilter) {
        return ReadOnceMapper.INSTANCE
                .rebuild()
                .annotationIntrospector(annotations)
                .changeDefaultPropertyInclusion(all -> all.withValueInclusion(JsonInclude.Include.NON_NULL))
                .addModule(new SimpleModule("canonical")
                        .addSerializer(new CanonicalSetSerializer())
                        .setSerializerModifier(propertyFilter))
                .build();
    }

    /** Omits computed properties, which it recognizes by the lack of a field with the same name. */
    private static final class OnlyFields extends ValueSerializerModifier {

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> properties) {
            Set<String> fields = fieldNames(bean.getBeanClass());
            List<String> backedByField = bean.get().findProperties().stream()
                    .filter(property -> fields.contains(property.getInternalName()))
                    .map(BeanPropertyDefinition::getName)
                    .toList();
            // If a field has no property of its name, a property that looks computed could be that field's getter.
            // All properties are then kept, because the hash must include the field's data.
            boolean everyFieldHasProperty = backedByField.size() == fields.size();
            if (everyFieldHasProperty) {
                properties.removeIf(property -> !backedByField.contains(property.getName()));
            }
            return properties;
        }

        private static Set<String> fieldNames(Class<?> type) {
            Set<String> names = new HashSet<>();
            ReflectionUtils.doWithFields(
                    type,
                    field -> names.add(field.getName()),
                    field -> !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers()));
            return names;
        }
    }

    /**
     * Omits computed properties, which it takes to be those that JSON cannot set. The entries of a
     * {@code @JsonAnyGetter} are kept.
     */
    private static final class OnlySettable extends ValueSerializerModifier {

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> properties) {
            List<String> computed = bean.get().findProperties().stream()
                    .filter(property -> !isSettable(property))
                    .map(BeanPropertyDefinition::getName)
                    .toList();
            properties.removeIf(
                    property -> !(property instanceof AnyGetterWriter) && computed.contains(property.getName()));
            return properties;
        }

        private static boolean isSettable(BeanPropertyDefinition property) {
            return property.hasField() || property.hasSetter() || property.hasConstructorParameter();
        }
    }
}
