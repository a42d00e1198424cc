package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.saga.MethodWatcher;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;

/** Watches the threads of a controller method while it handles a request with a saga. */
public final class HandlerWatch implements HandlerInterceptor {

    private final MethodWatcher handlers;

    /** Creates the interceptor. */
    public HandlerWatch(ConfigurableListableBeanFactory beans) {
        this.handlers = new MethodWatcher(beans);
    }

    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
        if (request.getDispatcherType() == DispatcherType.REQUEST
                && request.getAttribute(EffectReportingResponse.ATTRIBUTE) instanceof EffectReportingResponse reporting
                && handler instanceof HandlerMethod method) {
            reporting.closeAtEnd(handlers.watch(method.getMethod()).enter(reporting.saga()));
        }
        return true;
    }
}
