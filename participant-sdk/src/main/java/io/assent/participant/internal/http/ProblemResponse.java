package io.assent.participant.internal.http;

import io.assent.participant.BranchRefusedException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;

/**
 * A problem details response that rejects a request.
 *
 * @param type the problem type, which determines how the caller reacts
 * @param detail a description of what happened and what to do next
 * @param transaction the affected transaction, or null
 * @param holder the base URL of the instance that would accept the request, or null
 */
public record ProblemResponse(
        ProblemType type,
        @Nullable String detail,
        @Nullable TransactionId transaction,
        @Nullable URI holder) {

    /** Creates a problem that names no other instance. */
    public ProblemResponse(ProblemType type, @Nullable String detail, @Nullable TransactionId transaction) {
        this(type, detail, transaction, null);
    }

    /** Returns the problem that corresponds to the exception. */
    public static ProblemResponse of(BranchRefusedException rejection) {
        return new ProblemResponse(
                rejection.type(),
                rejection.getMessage(),
                rejection.transaction().orElse(null),
                rejection.holder().orElse(null));
    }

    /** Like {@link #write}, for a request that had no effect. Adds {@code Retry-After} if the type is NOT_READY. */
    public void writeWithRetryAfter(HttpServletRequest request, HttpServletResponse response) throws IOException {
        if (type == ProblemType.NOT_READY) {
            response.setHeader(HttpHeaders.RETRY_AFTER, "1");
        }
        write(request, response);
    }

    /** Writes this problem as the complete response. The caller must not have written to the response yet. */
    public void write(HttpServletRequest request, HttpServletResponse response) throws IOException {
        write(
                response,
                new ProblemView(
                        type.urn(),
                        type.title(),
                        type.status(),
                        detail,
                        request.getRequestURI(),
                        transaction == null ? null : transaction.toString(),
                        null,
                        null,
                        null,
                        holder == null ? null : holder.toString()));
    }

    /** Like {@link #write}, for status 500, which has no problem type. */
    public static void writeServerError(HttpServletRequest request, HttpServletResponse response, String detail)
            throws IOException {
        HttpStatus status = HttpStatus.INTERNAL_SERVER_ERROR;
        write(response, ProblemView.blank(status.value(), status.getReasonPhrase(), detail, request.getRequestURI()));
    }

    private static void write(HttpServletResponse response, ProblemView problem) throws IOException {
        byte[] body = WireJson.MAPPER.writeValueAsBytes(problem);
        response.setStatus(problem.status());
        response.setContentType(MediaType.APPLICATION_PROBLEM_JSON_VALUE);
        response.setContentLength(body.length);
        try (OutputStream out = response.getOutputStream()) {
            out.write(body);
        }
    }
}
