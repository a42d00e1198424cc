package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.CallablePropagation;
import io.assent.participant.internal.http.HttpStatuses;
import io.assent.participant.internal.http.ServletCall;
import io.assent.participant.internal.saga.ReceivedSaga;
import io.assent.participant.internal.saga.SagaHeaderOwnership;
import io.assent.participant.saga.SagaContext;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.web.context.request.async.WebAsyncUtils;

/**
 * Binds the saga of an incoming request to the thread that handles it. An {@link EffectReportingResponse} tells the
 * caller which steps the request has run.
 */
public record SagaFilter(SagaHeaderOwnership ownership) implements Filter {

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        HttpServletRequest http = (HttpServletRequest) request;
        if (!ReceivedSaga.isInSaga(ServletCall.headersOf(http))) {
            chain.doFilter(request, response);
            return;
        }
        if (request.getAttribute(EffectReportingResponse.ATTRIBUTE) instanceof EffectReportingResponse existing) {
            // This is a later dispatch of a request that this filter has already seen.
            serve(existing, request, response, chain);
            return;
        }
        ServletCall call = ServletCall.of(http, (HttpServletResponse) response);
        ReceivedSaga saga;
        try {
            saga = ReceivedSaga.receive(call, ownership);
        } catch (ReceivedSaga.InvalidHeaderException e) {
            call.reject(e.toProblem());
            return;
        }
        if (saga == null) {
            chain.doFilter(request, response);
            return;
        }
        EffectReportingResponse reporting = new EffectReportingResponse((HttpServletResponse) response, saga);
        request.setAttribute(EffectReportingResponse.ATTRIBUTE, reporting);
        WebAsyncUtils.getAsyncManager(request)
                .registerCallableInterceptor(
                        SagaFilter.class,
                        new CallablePropagation(() -> saga.context().bind()::close));
        serve(reporting, request, reporting, chain);
    }

    /** Runs one dispatch of the request. An asynchronous request has several. */
    private static void serve(
            EffectReportingResponse reporting, ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        int status = HttpServletResponse.SC_INTERNAL_SERVER_ERROR; // Reported if the chain throws.
        SagaContext.Scope bound = reporting.saga().context().bind();
        try (bound) {
            chain.doFilter(request, response);
            status = reporting.getStatus();
        } finally {
            if (!request.isAsyncStarted()) {
                reporting.saga().complete(HttpStatuses.of(status));
            }
        }
    }
}
