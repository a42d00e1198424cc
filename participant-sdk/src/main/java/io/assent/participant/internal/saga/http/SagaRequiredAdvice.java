package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.saga.SagaRequiredException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/**
 * Responds with status 428 and the cause if a request lacks the saga that it needs. The application's own advice comes
 * first, even without an order, because Spring Boot registers its beans before those of an auto-configuration.
 */
@RestControllerAdvice
@Order(Ordered.LOWEST_PRECEDENCE)
public final class SagaRequiredAdvice {

    private static final Logger LOG = LoggerFactory.getLogger(SagaRequiredAdvice.class);

    /** Returns the problem, and logs it because the caller may have a fallback. */
    @ExceptionHandler
    public ProblemDetail handle(SagaRequiredException rejection) {
        LOG.warn("Rejected a request with status 428. {}", rejection.getMessage());
        ProblemDetail problem =
                ProblemDetail.forStatusAndDetail(HttpStatus.PRECONDITION_REQUIRED, rejection.getMessage());
        problem.setTitle("Saga required");
        return problem;
    }
}
