package io.assent.participant.internal.http;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.internal.call.Problem;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;

/** A problem details response that rejects a request. */
public record ProblemResponse(Problem problem) {

    /** Creates the response for a problem that names no other instance. */
    public ProblemResponse(ProblemType type, @Nullable String detail, @Nullable TransactionId transaction) {
        this(new Problem(type, detail, transaction));
    }

    /** Returns the response that corresponds to the exception. */
    public static ProblemResponse of(BranchRefusedException rejection) {
        return new ProblemResponse(Problem.of(rejection));
    }

    /** Like {@link #write}, for a request that had no effect. Adds {@code Retry-After} if the type is NOT_READY. */
    public void writeWithRetryAfter(HttpServletRequest request, HttpServletResponse response) throws IOException {
        if (problem.type() == ProblemType.NOT_READY) {
            response.setHeader(HttpHeaders.RETRY_AFTER, "1");
        }
        write(request, response);
    }

    /** Writes this problem as the complete response. The caller must not have written to the response yet. */
    public void write(HttpServletRequest request, HttpServletResponse response) throws IOException {
        ProblemType type = problem.type();
        write(
                response,
                new ProblemView(
                        type.urn(),
                        type.title(),
                        type.status(),
                        problem.detail(),
                        request.getRequestURI(),
                        Objects.toString(problem.transaction(), null),
                        null,
                        null,
                        null,
                        Objects.toString(problem.holder(), null)));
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
