package io.assent.participant.internal.transaction.http;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.internal.http.ProblemResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/**
 * Renders calls that a branch rejected as problem details. It takes precedence over the application's advice, because
 * callers and their SDK react to the problem type.
 */
@RestControllerAdvice
@Order(Ordered.HIGHEST_PRECEDENCE)
public final class BranchRejectionAdvice {

    /** Writes the problem response for the exception. */
    @ExceptionHandler
    public void handle(BranchRefusedException rejection, HttpServletRequest request, HttpServletResponse response)
            throws IOException {
        ProblemResponse.of(rejection).writeWithRetryAfter(request, response);
    }
}
