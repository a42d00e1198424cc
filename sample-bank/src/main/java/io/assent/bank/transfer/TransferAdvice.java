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
        ProblemDetail bank = failure.answer()
                .filter(TransferAdvice::saysWhatToDo)
                .map(answer -> answer.getResponseBodyAs(ProblemDetail.class))
                .orElse(null);
        HttpStatusCode status = bank == null
                ? HttpStatus.BAD_GATEWAY
                : failure.answer().orElseThrow().getStatusCode();
        ProblemDetail problem = problem(
                status,
                "transfer-refused",
                bank == null ? failure.getMessage() + "; nothing was moved" : bank.getDetail(),
                failure.transaction().orElse(null));
        // The callback failed, so commit was never requested.
        problem.setProperty(OUTCOME, Outcome.ABORTED);
        if (bank != null && bank.getType() != null) {
            problem.setType(bank.getType());
            problem.setTitle(bank.getTitle());
        }
        return problem;
    }

    /** Returns whether the response is a 4xx or 503 problem. Other server errors are not exposed to the client. */
    private static boolean saysWhatToDo(RestClientResponseException answer) {
        boolean words = MediaType.APPLICATION_PROBLEM_JSON.isCompatibleWith(
                answer.getResponseHeaders() == null
                        ? null
                        : answer.getResponseHeaders().getContentType());
        return words
                && (answer.getStatusCode().is4xxClientError()
                        || answer.getStatusCode().isSameCodeAs(HttpStatus.SERVICE_UNAVAILABLE));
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
    ProblemDetail refused(CoordinatorRefusedException refused) {
        if (refused.type().orElse(null) != ProblemType.IDEMPOTENCY_CONFLICT) {
            throw refused;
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
        boolean keyed = request.getHeader("Idempotency-Key") != null;
        ProblemDetail problem = problem(
                HttpStatus.SERVICE_UNAVAILABLE,
                "coordinator-unavailable",
                unavailable.getMessage()
                        + (keyed ? "; retry with the same Idempotency-Key" : "; nothing was moved, so a retry is safe"),
                null);
        if (!keyed) {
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
