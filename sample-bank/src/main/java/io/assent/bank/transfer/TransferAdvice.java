package io.assent.bank.transfer;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionInProgressException;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.client.RestClientResponseException;
import org.springframework.web.context.request.WebRequest;

/**
 * Converts transfer failures to problem details that indicate whether a retry is safe. The {@code outcome} property is
 * set only if the outcome is known. Clients must not infer it from the status code, because a proxy can respond with
 * 503 after the transaction has committed.
 */
@RestControllerAdvice
class TransferAdvice {

    private static final String OUTCOME = "outcome";

    @ExceptionHandler
    ProblemDetail failed(TransferFailedException failure) {
        ProblemDetail bankProblem = failure.response()
                .filter(TransferAdvice::isClientFacingProblem)
                .map(response -> response.getResponseBodyAs(ProblemDetail.class))
                .orElse(null);
        HttpStatusCode status = bankProblem == null
                ? HttpStatus.BAD_GATEWAY
                : failure.response().orElseThrow().getStatusCode();
        ProblemDetail problem = problem(
                status,
                "transfer-refused",
                bankProblem == null ? failure.getMessage() + "; nothing was moved" : bankProblem.getDetail(),
                failure.transaction().orElse(null));
        // The callback failed, so commit was never requested.
        problem.setProperty(OUTCOME, Outcome.ABORTED);
        if (bankProblem != null && bankProblem.getType() != null) {
            problem.setType(bankProblem.getType());
            problem.setTitle(bankProblem.getTitle());
        }
        return problem;
    }

    /** Returns whether the response is a 4xx or 503 problem. Other server errors are not exposed to the client. */
    private static boolean isClientFacingProblem(RestClientResponseException response) {
        boolean isProblem = MediaType.APPLICATION_PROBLEM_JSON.isCompatibleWith(
                response.getResponseHeaders() == null
                        ? null
                        : response.getResponseHeaders().getContentType());
        return isProblem
                && (response.getStatusCode().is4xxClientError()
                        || response.getStatusCode().isSameCodeAs(HttpStatus.SERVICE_UNAVAILABLE));
    }

    @ExceptionHandler
    ProblemDetail aborted(TransactionAbortedException aborted) {
        ProblemDetail problem = problem(
                HttpStatus.CONFLICT,
                "transfer-aborted",
                aborted.getMessage() + "; nothing was moved, so a retry is safe",
                aborted.transaction());
        problem.setProperty(OUTCOME, Outcome.ABORTED);
        problem.setProperty("reason", aborted.reason());
        return problem;
    }

    @ExceptionHandler
    ProblemDetail inProgress(TransactionInProgressException duplicate) {
        return problem(HttpStatus.CONFLICT, "transfer-in-progress", duplicate.getMessage(), duplicate.transaction());
    }

    @ExceptionHandler
    ProblemDetail rejected(CoordinatorRefusedException exception) {
        if (exception.type().orElse(null) != ProblemType.IDEMPOTENCY_CONFLICT) {
            throw exception;
        }
        return problem(
                HttpStatus.UNPROCESSABLE_CONTENT,
                "idempotency-conflict",
                "This Idempotency-Key belongs to another transfer. Use a new key for each transfer",
                null);
    }

    @ExceptionHandler
    ProblemDetail unknown(OutcomeUnknownException unknown) {
        return problem(HttpStatus.GATEWAY_TIMEOUT, "outcome-unknown", unknown.getMessage(), unknown.transaction());
    }

    @ExceptionHandler
    ResponseEntity<ProblemDetail> unavailable(CoordinatorUnavailableException unavailable, WebRequest request) {
        // This request began no transaction, but an earlier request with the same key may have committed.
        boolean hasKey = request.getHeader("Idempotency-Key") != null;
        ProblemDetail problem = problem(
                HttpStatus.SERVICE_UNAVAILABLE,
                "coordinator-unavailable",
                unavailable.getMessage()
                        + (hasKey
                                ? "; retry with the same Idempotency-Key"
                                : "; nothing was moved, so a retry is safe"),
                null);
        if (!hasKey) {
            problem.setProperty(OUTCOME, Outcome.ABORTED);
        }
        return ResponseEntity.status(HttpStatus.SERVICE_UNAVAILABLE)
                .header(HttpHeaders.RETRY_AFTER, "1")
                .body(problem);
    }

    private static ProblemDetail problem(
            HttpStatusCode status, String type, @Nullable String detail, @Nullable TransactionId transaction) {
        ProblemDetail problem = ProblemDetail.forStatus(status);
        problem.setType(URI.create("urn:assent:bank:" + type));
        problem.setDetail(detail);
        if (transaction != null) {
            problem.setProperty("transaction", transaction.toString());
        }
        return problem;
    }
}
