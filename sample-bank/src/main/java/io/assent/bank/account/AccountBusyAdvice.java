package io.assent.bank.account;

import java.net.URI;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** Responds with 503 to transient database failures, such as a lock timeout on an account. */
@RestControllerAdvice
class AccountBusyAdvice {

    @ExceptionHandler
    ResponseEntity<ProblemDetail> handleBusy(TransientDataAccessException exception) {
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(
                HttpStatus.SERVICE_UNAVAILABLE,
                "The account is locked by another transaction; nothing was moved. Retry in a new transaction.");
        problem.setType(URI.create("urn:assent:bank:account-busy"));
        problem.setTitle("The account is busy");
        return ResponseEntity.status(HttpStatus.SERVICE_UNAVAILABLE)
                .header(HttpHeaders.RETRY_AFTER, "1")
                .body(problem);
    }
}
