package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.ProblemResponse;
import io.assent.participant.internal.saga.SentRequests;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.ProblemType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Collections;

/** Binds the saga of an incoming request to the thread that handles it. */
public final class SagaFilter implements Filter {

    private final SagaHeaderOwnership ownership;

    /** Creates the filter. */
    public SagaFilter(SagaHeaderOwnership ownership) {
        this.ownership = ownership;
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        HttpServletRequest http = (HttpServletRequest) request;
        if (http.getHeader(SagaContext.HEADER) == null) {
            chain.doFilter(request, response);
            return;
        }
        SagaContext saga;
        try {
            // An LRA client that repeats the header sends the innermost saga last.
            saga = SagaContext.of(
                    Collections.list(http.getHeaders(SagaContext.HEADER)).getLast());
        } catch (IllegalArgumentException e) {
            if (!ownership.usesSagas()) {
                chain.doFilter(request, response);
                return;
            }
            String detail = "The header " + SagaContext.HEADER + " is invalid. " + e.getMessage();
            new ProblemResponse(ProblemType.INVALID_REQUEST, detail, null).write(http, (HttpServletResponse) response);
            return;
        }
        if (http.getHeader(SentRequests.HEADER) != null) {
            SentRequests.of(saga).markSecondCall();
        }
        SagaContext.Scope bound = saga.bind();
        try (bound) {
            chain.doFilter(request, response);
        }
    }
}
