package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import jakarta.servlet.http.HttpServletResponse;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.util.ClassUtils;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.function.ServerResponse;
import org.springframework.web.servlet.view.FragmentsRendering;

/**
 * Reads the servlet request that this thread handles, and recognizes the ways in which a controller responds with status
 * 4xx or 5xx without throwing. Without Spring MVC, there is no request.
 */
final class CurrentRequest {

    private static final boolean MVC = isPresent("org.springframework.web.servlet.ModelAndView")
            && isPresent("jakarta.servlet.http.HttpServletResponse");

    private CurrentRequest() {}

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, CurrentRequest.class.getClassLoader());
    }

    /** Returns a header of the request, or null. */
    static @Nullable String header(String name) {
        return MVC ? Mvc.header(name) : null;
    }

    /**
     * Returns a test of whether an invocation has responded with an error. Call this before the invocation proceeds, and
     * pass its result to the test. The error can be in that result, in {@code @ResponseStatus} if the result has no status,
     * or in a status that the method has set on the servlet response.
     */
    static Predicate<@Nullable Object> watchForError(MethodInvocation invocation) {
        boolean hadErrorStatus = responseHasErrorStatus();
        return result -> isError(result)
                || (statusOf(result) == null && declaresError(invocation))
                || (!hadErrorStatus && responseHasErrorStatus());
    }

    private static boolean responseHasErrorStatus() {
        return MVC && Mvc.hasErrorStatus();
    }

    /** Returns whether the result itself has an error status. */
    static boolean isError(@Nullable Object result) {
        HttpStatusCode status = statusOf(result);
        return result instanceof ProblemDetail || (status != null && status.isError());
    }

    private static boolean declaresError(MethodInvocation invocation) {
        return AnnotationPointcuts.onMethod(invocation, ResponseStatus.class)
                .filter(status -> status.code().isError())
                .isPresent();
    }

    private static @Nullable HttpStatusCode statusOf(@Nullable Object result) {
        return switch (result) {
            case null -> null;
            case ResponseEntity<?> entity -> entity.getStatusCode();
            case ErrorResponse error -> error.getStatusCode();
            default -> MVC ? Mvc.statusOf(result) : null;
        };
    }

    /** Loaded only if Spring MVC is present. */
    private static final class Mvc {

        static @Nullable HttpStatusCode statusOf(Object result) {
            return switch (result) {
                case ModelAndView view -> view.getStatus();
                case FragmentsRendering fragments -> fragments.status();
                case ServerResponse response -> response.statusCode();
                default -> null;
            };
        }

        static @Nullable String header(String name) {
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
