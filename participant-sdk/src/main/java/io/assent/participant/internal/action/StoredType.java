package io.assent.participant.internal.action;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts the argument or the result of one handler to and from JSON. Values are read only as the declared type.
 *
 * @param description names the value in error messages
 */
record StoredType(JsonMapper json, JavaType type, String description) {

    static final int MAX_LENGTH = 65_536;

    /** Creates a mapper that is independent of the application's, whose settings may change while actions are pending. */
    static JsonMapper newMapper() {
        return JsonMapper.builder()
                .findAndAddModules()
                .enable(JsonWriteFeature.ESCAPE_NON_ASCII) // Independent of the database's character set.
                .enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
                .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .build();
    }

    /**
     * Returns the value as JSON, after checking that it can be read back.
     *
     * @throws IllegalArgumentException if the value cannot be stored
     */
    String write(@Nullable Object value) {
        try {
            String text = json.writerFor(type).writeValueAsString(value);
            if (text.length() > MAX_LENGTH) {
                throw new IllegalArgumentException(description + " has " + text.length()
                        + " characters as JSON, but the limit is " + MAX_LENGTH
                        + ". Store the data elsewhere and pass its key.");
            }
            Object copy = read(text);
            requireSameClass(value, copy);
            requireSameContent(value, copy);
            return text;
        } catch (JacksonException e) {
            throw new IllegalArgumentException(
                    description + " cannot be written as JSON and read back as " + type.toCanonical() + ": "
                            + e.getOriginalMessage() + ". Use a record of plain values.",
                    e);
        }
    }

    private void requireSameClass(@Nullable Object value, @Nullable Object copy) {
        if (value != null && !type.isContainerType() && !value.getClass().isInstance(copy)) {
            throw new IllegalArgumentException(
                    description + " is a " + value.getClass().getName() + ", but would be read back as "
                            + type.toCanonical() + ". Pass the declared type, or annotate it with @JsonTypeInfo.");
        }
    }

    private void requireSameContent(@Nullable Object value, @Nullable Object copy) {
        JsonNode original = json.readTree(json.writeValueAsString(value));
        JsonNode restored = json.readTree(json.writeValueAsString(copy));
        if (!content(original).equals(content(restored))) {
            List<String> changed = original.propertyNames().stream()
                    .filter(name -> !content(original.path(name)).equals(content(restored.path(name))))
                    .toList();
            throw new IllegalArgumentException(description + " loses data when it is read back from JSON"
                    + (changed.isEmpty() ? "" : ", in the properties " + changed)
                    + ". Use records of plain values, annotate a type that has subclasses with @JsonTypeInfo,"
                    + " or exclude a property with @JsonIgnore.");
        }
    }

    /** Returns a value for comparisons. It ignores the order of elements, which the copy of a set may not keep. */
    private static Object content(JsonNode node) {
        if (node.isArray()) {
            return node.valueStream().collect(Collectors.groupingBy(StoredType::content, Collectors.counting()));
        }
        return node.isObject()
                ? node.propertyStream().collect(Collectors.toMap(Map.Entry::getKey, entry -> content(entry.getValue())))
                : node;
    }

    @Nullable
    Object read(String text) {
        return json.readValue(text, type);
    }
}
