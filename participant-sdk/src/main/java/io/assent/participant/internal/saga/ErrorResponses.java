package io.assent.participant.internal.saga;

import jakarta.servlet.http.HttpServletResponse;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.util.ClassUtils;
import org.springframework.web.ErrorResponse;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.servlet.ModelAndView;

/** Recognizes the ways in which a controller responds with status 4xx or 5xx without throwing. */
final class ErrorResponses {

    private static final boolean MVC = isPresent("org.springframework.web.servlet.ModelAndView")
            && isPresent("jakarta.servlet.http.HttpServletResponse");

    private ErrorResponses() {}

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, ErrorResponses.class.getClassLoader());
    }

    /** Returns a test of whether the method that this thread calls next has responded with an error, given its result. */
    static Predicate<@Nullable Object> watch() {
        boolean failedBefore = hasErrorStatus();
        return result -> isError(result) || (!failedBefore && hasErrorStatus());
    }

    private static boolean isError(@Nullable Object result) {
        return result instanceof ProblemDetail
                || (result instanceof ResponseEntity<?> entity
                        && entity.getStatusCode().isError())
                || (result instanceof ErrorResponse error
                        && error.getStatusCode().isError())
                || (MVC && Mvc.isErrorView(result));
    }

    /** Returns whether the servlet response of this thread has an error status. */
    private static boolean hasErrorStatus() {
        return MVC && Mvc.hasErrorStatus();
    }

    /** Returns a header of the request that this thread handles, or null. */
    static @Nullable String requestHeader(String name) {
        return MVC ? Mvc.requestHeader(name) : null;
    }

    /** Loaded only if Spring MVC is present. */
    private static final class Mvc {

        static boolean isErrorView(@Nullable Object result) {
            HttpStatusCode status = result instanceof ModelAndView view ? view.getStatus() : null;
            return status != null && status.isError();
        }

        static @Nullable String requestHeader(String name) {
            try {
                return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes request
                        ? request.getRequest().getHeader(name)
                        : null;
            } catch (IllegalStateException e) {
                return null; // The request has ended, and had passed its attributes to this thread.
            }
        }

        static boolean hasErrorStatus() {
            HttpServletResponse response =
                    RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes request
                            ? request.getResponse()
                            : null;
            try {
                return response != null && response.getStatus() >= 400;
            } catch (IllegalStateException e) {
                return false; // The request has ended, and had passed its attributes to this thread.
            }
        }
    }
}
