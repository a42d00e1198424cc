package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.io.StringWriter;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ReflectionUtils;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.AnyGetterWriter;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.StdSerializer;

/**
 * The mappers that write equal values as equal text, which {@link ValueHashes} then hashes. They sort sets. They omit
 * computed properties, which may depend on the time, and null properties, which another release may lack. Only the JSON
 * of {@link #READABLE} is read back.
 */
final class CanonicalMapper {

    private static final AnnotationIntrospector DECLARED_FORMATS =
            FallbackMapper.INSTANCE.serializationConfig().getAnnotationIntrospector();

    private static final AnnotationIntrospector WITHOUT_PATTERNS = AnnotationIntrospector.pair(
            ExactTimeMapper.INSTANCE.serializationConfig().getAnnotationIntrospector(), DECLARED_FORMATS);

    /** Writes times in their declared format, as release 0.0.9 did. */
    static final JsonMapper FORMATTED_TIMES = create(DECLARED_FORMATS, new OnlyFields());

    /** Writes times in full. */
    static final JsonMapper EXACT_TIMES = create(WITHOUT_PATTERNS, new OnlyFields());

    /** Writes times in full, and only the properties that JSON can set. */
    static final JsonMapper SETTABLE_PROPERTIES = create(WITHOUT_PATTERNS, new OnlySettable());

    /** Calls only the getters that {@link #EXACT_TIMES} calls, but keeps sets and nulls, so that its JSON can be read. */
    static final JsonMapper READABLE = ReadOnceMapper.INSTANCE
            .rebuild()
            .annotationIntrospector(WITHOUT_PATTERNS)
            .addModule(new SimpleModule("readable").setSerializerModifier(new OnlyFields()))
            .build();

    /**
     * Writes each element of a set without regard to the object IDs that are already assigned, as release 0.0.9 did. If the
     * elements refer back to their owner, that repeats the whole value for each.
     */
    static final ObjectWriter SEPARATE_ELEMENTS =
            FORMATTED_TIMES.writer().withAttribute(Attribute.SEPARATE_ELEMENTS, true);

    private enum Attribute {

        /** Set by the writer of the same name. */
        SEPARATE_ELEMENTS,

        /** Set while the element of a set is written. */
        INSIDE_SET
    }

    private CanonicalMapper() {}

    private static JsonMapper create(AnnotationIntrospector annotations, ValueSerializerModifier selection) {
        return ReadOnceMapper.INSTANCE
                .rebuild()
                .annotationIntrospector(annotations)
                .changeDefaultPropertyInclusion(all -> all.withValueInclusion(JsonInclude.Include.NON_NULL))
                .addModule(new SimpleModule("canonical")
                        .addSerializer(new SortedElements())
                        .setSerializerModifier(selection))
                .build();
    }

    /** Omits the properties that have no field, no setter and no constructor parameter. */
    private static final class OnlySettable extends ValueSerializerModifier {

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> properties) {
            List<String> computed = bean.get().findProperties().stream()
                    .filter(property ->
                            !property.hasField() && !property.hasSetter() && !property.hasConstructorParameter())
                    .map(BeanPropertyDefinition::getName)
                    .toList();
            properties.removeIf(
                    property -> !(property instanceof AnyGetterWriter) && computed.contains(property.getName()));
            return properties;
        }
    }

    /**
     * Omits the properties that have no field of the same name, but only if every field has a property. Otherwise such a
     * property could be the getter of a field with another name.
     */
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

    /** Writes a set as the sorted list of its elements' JSON texts. */
    private static final class SortedElements extends StdSerializer<Set<?>> {

        SortedElements() {
            super(Set.class);
        }

        @Override
        public void serialize(Set<?> set, JsonGenerator output, SerializationContext context) {
            if (isSortable(set, context)) {
                context.writeValue(
                        output,
                        set.stream()
                                .map(element -> textOf(element, context))
                                .sorted()
                                .toList());
            } else {
                context.writeValue(output, set.toArray());
            }
        }

        /**
         * A set within a set is sorted only if its elements are simple values. Sorting writes each element with a generator
         * of its own, so a cycle through nested sets would never reach Jackson's depth limit, and overflow the stack.
         */
        private static boolean isSortable(Set<?> set, SerializationContext context) {
            return context.getAttribute(Attribute.INSIDE_SET) == null
                    || set.stream()
                            .allMatch(element -> element == null || BeanUtils.isSimpleValueType(element.getClass()));
        }

        private static String textOf(@Nullable Object element, SerializationContext context) {
            if (context.getAttribute(Attribute.SEPARATE_ELEMENTS) != null) {
                return SEPARATE_ELEMENTS
                        .withAttribute(Attribute.INSIDE_SET, true)
                        .writeValueAsString(element);
            }
            Object outer = context.getAttribute(Attribute.INSIDE_SET);
            context.setAttribute(Attribute.INSIDE_SET, true);
            StringWriter text = new StringWriter();
            try (JsonGenerator separate = context.createGenerator(text)) {
                context.writeValue(separate, element);
            } finally {
                context.setAttribute(Attribute.INSIDE_SET, outer);
            }
            return text.toString();
        }
    }
}
