package io.assent.coordinator.routing;

import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.TransactionView;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * An error to report to the caller.
 *
 * @param detail what happened and what to do next
 * @param transaction the ID of the affected transaction, or {@code null}
 * @param reason the reason why the transaction aborted, or {@code null}
 * @param errors the invalid fields, possibly none
 * @param current the decided transaction, or {@code null}
 */
public record Problem(
        ProblemType type,
        String detail,
        @Nullable String transaction,
        @Nullable ReasonView reason,
        List<ProblemView.FieldError> errors,
        @Nullable TransactionView current) {

    /** Creates a problem that does not refer to a transaction. */
    public static Problem of(ProblemType type, String detail) {
        return new Problem(type, detail, null, null, List.of(), null);
    }

    /** Creates the problem for an ID that the leader of the ID's term knows it never issued. */
    public static Problem neverIssued() {
        return of(
                ProblemType.NOT_FOUND,
                "The transaction ID was never issued by the leader of its term. Use the ID exactly as"
                        + " the begin request returned it.");
    }

    /** Returns a copy that refers to the given transaction. */
    public Problem about(TransactionId id) {
        return new Problem(type, detail, id.toString(), reason, errors, current);
    }

    /** Returns a copy with the given abort reason. */
    public Problem because(@Nullable ReasonView why) {
        return new Problem(type, detail, transaction, why, errors, current);
    }

    /** Returns a copy with the given field errors. */
    public Problem with(List<ProblemView.FieldError> fields) {
        return new Problem(type, detail, transaction, reason, fields, current);
    }

    /** Returns a copy with the current state of the transaction. */
    public Problem with(TransactionView standing) {
        return new Problem(type, detail, transaction, reason, errors, standing);
    }

    /** Converts this problem to a response body, with the request path as {@code instance}. */
    public ProblemView toView(String instance) {
        return new ProblemView(
                type.urn(),
                type.title(),
                type.status(),
                detail,
                instance,
                transaction,
                reason,
                errors.isEmpty() ? null : errors,
                current,
                null);
    }

    /**
     * Serializes problem details for a response that bypasses the REST API's message converter. Absent fields are
     * omitted at the top level only, which suffices for a problem that does not refer to a transaction.
     */
    public static byte[] toJson(ProblemView view) {
        ObjectNode fields = JsonMapper.shared().valueToTree(view);
        return JsonMapper.shared().writeValueAsBytes(fields.removeNulls());
    }
}
