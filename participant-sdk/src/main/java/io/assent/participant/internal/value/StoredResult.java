package io.assent.participant.internal.value;

import org.jspecify.annotations.Nullable;

/**
 * The text in the column {@code result_json}, which {@link ResultCodec} writes and reads. Other releases read the same
 * rows, so the format is fixed. A plain result is only its JSON. A {@code ResponseEntity} has two lines:
 *
 * <pre>
 * ^{"status":201,"Location":"/rooms/7"}
 * {"room":7}
 * </pre>
 *
 * @param entityHead the JSON object with the status and the headers of an entity, or null for a plain result
 * @param value the JSON of the result or of the entity's body, or {@link #OMITTED}
 */
public record StoredResult(@Nullable String entityHead, String value) {

    /** Replaces a value that cannot be restored. No compensation takes it, so only a retry misses it. */
    public static final String OMITTED = "";

    /** Starts the first line of an entity. No JSON starts with it. */
    private static final String ENTITY_MARK = "^";

    public static StoredResult parse(String text) {
        int lineEnd = text.startsWith(ENTITY_MARK) ? text.indexOf('\n') : -1;
        return lineEnd < 0
                ? new StoredResult(null, text)
                : new StoredResult(text.substring(ENTITY_MARK.length(), lineEnd), text.substring(lineEnd + 1));
    }

    public String format() {
        return entityHead == null ? value : ENTITY_MARK + entityHead + "\n" + value;
    }

    public boolean isOmitted() {
        return value.equals(OMITTED);
    }
}
