package io.assent.participant.internal.saga;

import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Reads the servlet request that this thread handles, and its response. Without Spring MVC, there is none. */
final class CurrentRequest {

    static final boolean MVC = isPresent("org.springframework.web.servlet.ModelAndView")
            && isPresent("jakarta.servlet.http.HttpServletResponse");

    private CurrentRequest() {}

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, CurrentRequest.class.getClassLoader());
    }

    /** Returns a header of the request, or null. */
    static @Nullable String header(String name) {
        return MVC ? Mvc.header(name) : null;
    }

    /** Returns whether the response has status 4xx or 5xx. */
    static boolean hasErrorStatus() {
        return MVC && Mvc.hasErrorStatus();
    }

    /** Loaded only if Spring MVC is present. */
    private static final class Mvc {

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
