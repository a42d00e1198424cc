package io.assent.participant.internal.action;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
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
            requireSameClass(value, read(text));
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

    @Nullable
    Object read(String text) {
        return json.readValue(text, type);
    }
}
