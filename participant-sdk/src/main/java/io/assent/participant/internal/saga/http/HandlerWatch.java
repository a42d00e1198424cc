package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.saga.UnpropagatedWork;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;

/** Has {@link UnpropagatedWork} watch the threads of a controller method while it handles a request with a saga. */
public final class HandlerWatch implements HandlerInterceptor {

    private final ConfigurableListableBeanFactory beans;
    private final Map<Method, UnpropagatedWork.WatchedMethod> handlers = new ConcurrentHashMap<>();

    /** Creates the interceptor. */
    public HandlerWatch(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
        if (request.getDispatcherType() == DispatcherType.REQUEST
                && request.getAttribute(EffectReportingResponse.ATTRIBUTE) instanceof EffectReportingResponse reporting
                && handler instanceof HandlerMethod method) {
            reporting.closeAtEnd(handlers.computeIfAbsent(method.getMethod(), key -> UnpropagatedWork.watch(key, beans))
                    .enter(reporting.saga()));
        }
        return true;
    }
}
