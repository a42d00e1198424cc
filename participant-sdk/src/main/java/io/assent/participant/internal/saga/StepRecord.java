package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A row of {@code assent_saga_step}.
 *
 * @param id a hash of the saga, the step's name and its key
 * @param schema the schema in which the step ran, as {@link StepTable#currentSchema} returns it, or null if
 *     the record does not say
 * @param argument the argument as JSON, preceded by the values of the caller's context
 * @param result the result as JSON
 */
record StepRecord(
        String id, String saga, String step, @Nullable String schema, String argument, String result) {

    /** The result of a step that has not returned yet. It is not JSON, so storing any result changes the row. */
    private static final String NO_RESULT = "?";

    /** Starts the line with the schema. An earlier SDK cannot parse it, and leaves the step to an instance that can. */
    private static final String SCHEMA_MARK = "#";

    /** Returns the record of a step that is about to run. */
    static StepRecord of(SagaContext saga, String step, String key, String argument) {
        try {
            // The ID and the name cannot contain a space, so different steps have different texts.
            byte[] hash = MessageDigest.getInstance("SHA-256")
                    .digest(String.join(" ", saga.id(), step, key).getBytes(StandardCharsets.UTF_8));
            return new StepRecord(HexFormat.of().formatHex(hash), saga.id(), step, null, argument, NO_RESULT);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the record of a row, whose argument is in the form of {@link #storedArgument}. */
    static StepRecord read(String id, String saga, String step, String stored, String result) {
        if (!stored.startsWith(SCHEMA_MARK)) {
            return new StepRecord(id, saga, step, null, stored, result);
        }
        int end = stored.indexOf('\n');
        String schema = URLDecoder.decode(stored.substring(SCHEMA_MARK.length(), end), StandardCharsets.UTF_8);
        return new StepRecord(id, saga, step, schema, stored.substring(end + 1), result);
    }

    /** Returns the argument, preceded by a line with the URL-encoded schema if that is known. */
    String storedArgument() {
        return schema == null
                ? argument
                : SCHEMA_MARK + URLEncoder.encode(schema, StandardCharsets.UTF_8) + "\n" + argument;
    }

    StepRecord inSchema(String name) {
        return new StepRecord(id, saga, step, name, argument, result);
    }
}
