package io.assent.coordinator.rest;

import io.assent.protocol.TransactionId;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Adds the ID of the requested transaction to the logging context (MDC) for the duration of a request. */
@Component
final class TransactionLogging implements HandlerInterceptor, WebMvcConfigurer {

    private static final String TRANSACTION = "transaction";

    @Override
    public void addInterceptors(InterceptorRegistry registry) {
        registry.addInterceptor(this);
    }

    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
        Object variables = request.getAttribute(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE);
        if (variables instanceof Map<?, ?> map && map.get("id") instanceof String id) {
            begin(id);
        }
        return true;
    }

    /** Adds the ID to the current thread's logging context if it has the form of a transaction ID. */
    static void begin(@Nullable String id) {
        if (id != null && TransactionId.looksLikeOne(id)) {
            MDC.put(TRANSACTION, id);
        }
    }

    /** Removes the ID from the current thread's logging context. */
    static void end() {
        MDC.remove(TRANSACTION);
    }

    @Override
    public void afterCompletion(
            HttpServletRequest request, HttpServletResponse response, Object handler, @Nullable Exception failure) {
        end();
    }
}
