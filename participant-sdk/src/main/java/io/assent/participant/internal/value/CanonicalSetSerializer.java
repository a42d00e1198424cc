package io.assent.participant.internal.value;

import java.io.StringWriter;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ser.std.StdSerializer;

/**
 * Writes a set for {@link CanonicalMapper}, so that the order of its elements does not change the hash. The elements
 * need not be comparable, so each is first written as a JSON text of its own, and the set becomes the sorted list of
 * those texts.
 */
final class CanonicalSetSerializer extends StdSerializer<Set<?>> {

    /** The keys of flags in Jackson's {@link SerializationContext}. */
    private enum Flag {

        /** Set while the element of a set is written. */
        INSIDE_SET,

        /** Set by {@link CanonicalSetSerializer#withSeparateElements}. */
        SEPARATE_ELEMENTS;

        boolean isSetIn(SerializationContext context) {
            return context.getAttribute(this) != null;
        }
    }

    CanonicalSetSerializer() {
        super(Set.class);
    }

    /**
     * Returns a writer that treats each element of a set as a separate document, as release 0.0.9 did. Such a document
     * does not know the object IDs that Jackson has already assigned. If an element refers back to the object that
     * holds the set, that object is therefore written again in full, instead of as its ID.
     */
    static ObjectWriter withSeparateElements(ObjectWriter writer) {
        return writer.withAttribute(Flag.SEPARATE_ELEMENTS, true);
    }

    @Override
    public void serialize(Set<?> set, JsonGenerator output, SerializationContext context) {
        // A set inside another set is left unsorted, unless it has only simple values. Sorting writes each element with
        // a new generator, which counts the depth from zero. A cycle through nested sets would therefore never reach
        // Jackson's depth limit, and would overflow the stack.
        boolean mayContinueCycle = Flag.INSIDE_SET.isSetIn(context) && !hasOnlySimpleValues(set);
        if (mayContinueCycle) {
            context.writeValue(output, set.toArray());
        } else {
            context.writeValue(output, sortedTexts(set, context));
        }
    }

    private static boolean hasOnlySimpleValues(Set<?> set) {
        return set.stream().allMatch(element -> element == null || BeanUtils.isSimpleValueType(element.getClass()));
    }

    private static List<String> sortedTexts(Set<?> set, SerializationContext context) {
        boolean separate = Flag.SEPARATE_ELEMENTS.isSetIn(context);
        return set.stream()
                .map(element -> separate ? textAsSeparateDocument(element) : textInContext(element, context))
                .sorted()
                .toList();
    }

    /**
     * Writes the element in the context of the whole value, so that an object with an assigned ID appears as that ID.
     */
    private static String textInContext(@Nullable Object element, SerializationContext context) {
        Object outer = context.getAttribute(Flag.INSIDE_SET);
        context.setAttribute(Flag.INSIDE_SET, true);
        StringWriter text = new StringWriter();
        try (JsonGenerator generator = context.createGenerator(text)) {
            context.writeValue(generator, element);
        } finally {
            context.setAttribute(Flag.INSIDE_SET, outer);
        }
        return text.toString();
    }

    private static String textAsSeparateDocument(@Nullable Object element) {
        return CanonicalMapper.FOR_EARLIER_DIGEST
                .withAttribute(Flag.INSIDE_SET, true)
                .writeValueAsString(element);
    }
}
