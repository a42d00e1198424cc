package io.assent.participant.internal.saga;

import io.assent.participant.internal.value.StoredResult;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.Sha256;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A row of {@code assent_saga_step}, which exists while a step that has committed can still be compensated.
 *
 * <p>The column {@code argument_json} holds the components {@code callId}, {@code schema} and {@code argument}. The
 * first two lines are optional:
 *
 * <pre>
 * !callId
 * #schema, URL-encoded
 * argument
 * </pre>
 *
 * @param id a hash of the saga, the step's name and its key
 * @param saga the ID of the saga
 * @param step the name of the step
 * @param callId the ID of the request that ran a step without a key, or else the empty string
 * @param schema the schema in which the step ran, as {@link StepTable#currentSchema} returns it, or null if
 *     the record does not say
 * @param argument the text of {@link StepArguments}, preceded by the values of the caller's context
 * @param result the text of a {@link StoredResult}
 */
record StepRecord(
        String id,
        String saga,
        String step,
        String callId,
        @Nullable String schema,
        String argument,
        String result) {

    /**
     * The result of a step that has not returned yet. It is not JSON, so storing any real result changes the row.
     * {@link StepTable#setResult} would mistake an update count of zero for a rollback.
     */
    private static final String NO_RESULT = "?";

    /** Starts the line with the schema. An earlier SDK cannot parse it, and leaves the step to an instance that can. */
    private static final String SCHEMA_MARK = "#";

    /** Starts the line with the ID of the request. That line precedes the line with the schema. */
    private static final String CALL_MARK = "!";

    /** Returns the record of a step that is about to run. */
    static StepRecord of(SagaContext saga, String step, String key, String argument) {
        // The saga's ID and the step's name cannot contain a space, so different steps never hash the same text.
        String id = HexFormat.of().formatHex(Sha256.of(String.join(" ", saga.id(), step, key)));
        String callId = key.isEmpty() ? SagaWork.of(saga).callId() : "";
        return new StepRecord(id, saga.id(), step, callId, null, argument, NO_RESULT);
    }

    /** Returns the record of a row, given the text of its column {@code argument_json}. */
    static StepRecord read(String id, String saga, String step, String storedArgument, String result) {
        String rest = storedArgument;
        String callId = "";
        String schema = null;
        if (rest.startsWith(CALL_MARK)) {
            callId = firstLine(rest, CALL_MARK);
            rest = afterFirstLine(rest);
        }
        if (rest.startsWith(SCHEMA_MARK)) {
            schema = URLDecoder.decode(firstLine(rest, SCHEMA_MARK), StandardCharsets.UTF_8);
            rest = afterFirstLine(rest);
        }
        return new StepRecord(id, saga, step, callId, schema, rest, result);
    }

    private static String firstLine(String text, String mark) {
        return text.substring(mark.length(), text.indexOf('\n'));
    }

    private static String afterFirstLine(String text) {
        return text.substring(text.indexOf('\n') + 1);
    }

    /** Returns the text for the column {@code argument_json}. */
    String storedArgument() {
        return (callId.isEmpty() ? "" : CALL_MARK + callId + "\n")
                + (schema == null ? "" : SCHEMA_MARK + URLEncoder.encode(schema, StandardCharsets.UTF_8) + "\n")
                + argument;
    }

    StepRecord inSchema(String name) {
        return new StepRecord(id, saga, step, callId, name, argument, result);
    }
}
