package io.assent.participant.internal.http;

import io.assent.participant.BranchRefusedException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/**
 * Answers calls that a branch refused with the problem of the wire, before any advice of the application: callers, and
 * the SDK at them, decide by its type.
 */
@RestControllerAdvice
@Order(Ordered.HIGHEST_PRECEDENCE)
public final class RefusalAdvice {

    /** Writes the problem of this refusal. */
    @ExceptionHandler
    public void refused(BranchRefusedException refusal, HttpServletRequest request, HttpServletResponse response)
            throws IOException {
        ProblemAnswer.of(refusal).writeForRepetition(request, response);
    }
}
