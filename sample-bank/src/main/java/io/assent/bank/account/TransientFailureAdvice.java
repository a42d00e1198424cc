package io.assent.bank.account;

import java.net.URI;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** Responds with 503 to database failures that a retry may overcome. */
@RestControllerAdvice
class TransientFailureAdvice {

    private static final Logger LOG = LoggerFactory.getLogger(TransientFailureAdvice.class);

    /** Handles a lock timeout or a deadlock. */
    @ExceptionHandler
    ResponseEntity<ProblemDetail> handleLocked(PessimisticLockingFailureException exception) {
        return unavailable("account-busy", "The account is busy", "The account is locked by another transaction");
    }

    /** Handles any other transient failure, such as a cancelled statement. Only the log shows the database's message. */
    @ExceptionHandler
    ResponseEntity<ProblemDetail> handleOther(TransientDataAccessException exception) {
        LOG.warn("A database operation failed temporarily: {}", exception.toString());
        return unavailable(
                "database-unavailable", "The database is unavailable", "The database did not complete the operation");
    }

    private static ResponseEntity<ProblemDetail> unavailable(String type, String title, String cause) {
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(
                HttpStatus.SERVICE_UNAVAILABLE, cause + "; nothing was moved. Retry in a new transaction.");
        problem.setType(URI.create("urn:assent:bank:" + type));
        problem.setTitle(title);
        return ResponseEntity.status(HttpStatus.SERVICE_UNAVAILABLE)
                .header(HttpHeaders.RETRY_AFTER, "1")
                .body(problem);
    }
}
