package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.SafeMethods;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;

/** Notes a controller's exception in a saga, before an exception handler can turn it into a successful response. */
public final class HandlerFailureObserver implements HandlerExceptionResolver, Ordered {

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public @Nullable ModelAndView resolveException(
            HttpServletRequest request, HttpServletResponse response, @Nullable Object handler, Exception failure) {
        if (request.getAttribute(EffectReportingResponse.ATTRIBUTE) instanceof EffectReportingResponse reporting
                && !SafeMethods.contains(request.getMethod())) {
            reporting.onHandlerFailure();
        }
        return null;
    }
}
