package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.context.CurrentCall;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.util.ClassUtils;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.function.ServerResponse;
import org.springframework.web.servlet.view.FragmentsRendering;

/** Recognizes the ways in which a handler responds with an error status without throwing. */
final class ErrorResponses {

    private static final boolean MVC = isPresent("org.springframework.web.servlet.ModelAndView")
            && isPresent("jakarta.servlet.http.HttpServletResponse");

    private ErrorResponses() {}

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, ErrorResponses.class.getClassLoader());
    }

    /**
     * Returns a test of whether an invocation has responded with an error. Call this before the invocation proceeds, and
     * pass its result to the test. The error can be in that result, in {@code @ResponseStatus} if the result has no status,
     * or in a status that the method has set on the response of the current call.
     */
    static Predicate<@Nullable Object> watchForError(MethodInvocation invocation) {
        boolean hadErrorStatus = responseHasErrorStatus();
        return result -> isError(result)
                || (statusOf(result) == null && declaresError(invocation))
                || (!hadErrorStatus && responseHasErrorStatus());
    }

    private static boolean responseHasErrorStatus() {
        CurrentCall call = CurrentCall.get();
        return call != null && call.hasErrorStatus();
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
    }
}
