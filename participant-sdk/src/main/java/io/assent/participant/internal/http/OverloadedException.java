package io.assent.participant.internal.http;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.web.ErrorResponse;

/**
 * Rejects a request before its first transaction begins. Spring MVC responds with 503 and {@code Retry-After}, unless
 * the application handles the exception. It has no stack trace, because an overloaded service throws thousands.
 */
final class OverloadedException extends CannotCreateTransactionException implements ErrorResponse {

    OverloadedException(String message) {
        super(message);
    }

    @Override
    public HttpStatusCode getStatusCode() {
        return HttpStatus.SERVICE_UNAVAILABLE;
    }

    @Override
    public HttpHeaders getHeaders() {
        HttpHeaders headers = new HttpHeaders();
        headers.set(HttpHeaders.RETRY_AFTER, "1");
        return headers;
    }

    @Override
    public ProblemDetail getBody() {
        return ProblemDetail.forStatusAndDetail(getStatusCode(), "The service is overloaded. Retry later.");
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
