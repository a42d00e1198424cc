package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An error response in the {@code application/problem+json} format (RFC 9457).
 *
 * @param type the URN of a {@link ProblemType}, or {@code about:blank} if the HTTP status fully describes the problem
 * @param title a short summary that is the same for every problem of this type
 * @param status the HTTP status code
 * @param detail a description of what happened and what to do next
 * @param instance the request path
 * @param transaction the id of the affected transaction; absent if there is none
 * @param reason the abort reason; present only if the transaction aborted
 * @param errors the invalid request fields; absent if there are none
 * @param current the transaction; present only for branch-mismatch and nothing-to-resolve
 * @param instanceUrl the base URL at which to send the call again; only in the response of a participant
 */
public record ProblemView(
        String type,
        String title,
        int status,
        @Nullable String detail,
        @Nullable String instance,
        @Nullable String transaction,
        @Nullable ReasonView reason,
        @Nullable List<FieldError> errors,
        @Nullable TransactionView current,
        @Nullable String instanceUrl) {

    /**
     * A validation error for one request field.
     *
     * @param field the path of the field in the request, for example {@code branches[0].endpoint}
     * @param message the reason why the field is invalid
     */
    public record FieldError(String field, String message) {}

    /** Creates an {@code about:blank} problem, which the HTTP status fully describes (RFC 9457 section 4.2.1). */
    public static ProblemView blank(int status, String title, String detail, @Nullable String instance) {
        return new ProblemView("about:blank", title, status, detail, instance, null, null, null, null, null);
    }
}
