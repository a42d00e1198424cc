package io.assent.participant.internal.context;

import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** The servlet request that Spring has bound to the thread. It may have ended after it was passed to this thread. */
record CurrentServletCall(ServletRequestAttributes attributes) implements CurrentCall {

    static final boolean IS_AVAILABLE =
            ClassUtils.isPresent("jakarta.servlet.http.HttpServletResponse", CurrentServletCall.class.getClassLoader());

    static @Nullable CurrentCall get() {
        return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes attributes
                ? new CurrentServletCall(attributes)
                : null;
    }

    @Override
    public @Nullable String header(String name) {
        try {
            return attributes.getRequest().getHeader(name);
        } catch (IllegalStateException ended) {
            return null;
        }
    }

    @Override
    public boolean hasErrorStatus() {
        HttpServletResponse response = attributes.getResponse();
        try {
            return response != null && response.getStatus() >= HttpServletResponse.SC_BAD_REQUEST;
        } catch (IllegalStateException ended) {
            return false;
        }
    }
}
