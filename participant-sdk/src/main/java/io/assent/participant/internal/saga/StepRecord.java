package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * A row of {@code assent_saga_step}.
 *
 * @param id a hash of the saga, the step's name and its key
 * @param schema the schema in which the step ran, as {@link StepTable#currentSchema} returns it
 * @param argument the argument as JSON, preceded by the values of the caller's context
 * @param result the result as JSON
 */
record StepRecord(String id, String saga, String step, String schema, String argument, String result) {

    /** The result of a step that has not returned yet. It is not JSON, so storing any result changes the row. */
    private static final String NO_RESULT = "?";

    /** Returns the record of a step that is about to run. */
    static StepRecord of(SagaContext saga, String step, String key, String argument) {
        try {
            // The ID and the name cannot contain a space, so different steps have different texts.
            byte[] hash = MessageDigest.getInstance("SHA-256")
                    .digest(String.join(" ", saga.id(), step, key).getBytes(StandardCharsets.UTF_8));
            return new StepRecord(HexFormat.of().formatHex(hash), saga.id(), step, "", argument, NO_RESULT);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    StepRecord inSchema(String name) {
        return new StepRecord(id, saga, step, name, argument, result);
    }
}
