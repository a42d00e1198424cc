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

/** Puts the id of the transaction that a request is about into the context of the log lines that it causes. */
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

    /** From now on the lines of this thread are about this transaction, if that is an id. */
    static void begin(@Nullable String id) {
        if (id != null && TransactionId.looksLikeOne(id)) {
            MDC.put(TRANSACTION, id);
        }
    }

    /** They are about none any more. */
    static void end() {
        MDC.remove(TRANSACTION);
    }

    @Override
    public void afterCompletion(
            HttpServletRequest request, HttpServletResponse response, Object handler, @Nullable Exception failure) {
        end();
    }
}
