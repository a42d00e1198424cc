package io.assent.participant.internal.saga;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.ErrorResponse;
import org.springframework.web.servlet.ModelAndView;

/** Recognizes the ways in which a controller responds with status 4xx or 5xx without throwing. */
final class ErrorResponses {

    private ErrorResponses() {}

    /** Returns a test of whether the method that this thread calls next has responded with an error, given its result. */
    static Predicate<@Nullable Object> watch() {
        boolean failedBefore = CurrentRequest.hasErrorStatus();
        return result -> isError(result) || (!failedBefore && CurrentRequest.hasErrorStatus());
    }

    private static boolean isError(@Nullable Object result) {
        return result instanceof ProblemDetail
                || (result instanceof ResponseEntity<?> entity
                        && entity.getStatusCode().isError())
                || (result instanceof ErrorResponse error
                        && error.getStatusCode().isError())
                || (CurrentRequest.MVC && Mvc.isErrorView(result));
    }

    /** Loaded only if Spring MVC is present. */
    private static final class Mvc {

        static boolean isErrorView(@Nullable Object result) {
            HttpStatusCode status = result instanceof ModelAndView view ? view.getStatus() : null;
            return status != null && status.isError();
        }
    }
}
