package io.assent.participant.internal.propagation.http;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.http.CallablePropagation;
import io.assent.participant.internal.http.ServletCall;
import io.assent.participant.internal.propagation.UnsentContexts;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.Headers;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.request.async.WebAsyncUtils;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Handles incoming requests that arrive without a transaction, without a saga, or without both. It has two tasks:
 *
 * <ul>
 *   <li>It removes the response header that lists branches if the request has no transaction, and the one that lists a
 *       saga's effects if the request has no saga. A controller that returns a participant's response would otherwise
 *       reveal these headers to an outside client.
 *   <li>It lets {@link UnsentContexts} watch a request whose caller has a transaction or a saga but has not sent it.
 * </ul>
 */
public final class BoundaryFilter extends OncePerRequestFilter {

    private final UnsentContexts unsent = new UnsentContexts();

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws ServletException, IOException {
        TransactionContext.Scope watch =
                UnsentContexts.isMarked(ServletCall.headersOf(request)) ? watch(request, response) : () -> {};
        try (watch) {
            chain.doFilter(request, new FilteredResponse(request, response));
        }
    }

    /** If the controller returns a {@code Callable}, the thread that runs it gets a watch of its own. */
    private TransactionContext.Scope watch(HttpServletRequest request, HttpServletResponse response) {
        ServedCall call = ServletCall.of(request, response);
        WebAsyncUtils.getAsyncManager(request)
                .registerCallableInterceptor(
                        BoundaryFilter.class, new CallablePropagation(() -> unsent.watch(call)::close));
        return unsent.watch(call);
    }

    private static final class FilteredResponse extends HttpServletResponseWrapper {

        private final boolean inTransaction;
        private final boolean inSaga;

        FilteredResponse(HttpServletRequest request, HttpServletResponse response) {
            super(response);
            inTransaction = request.getHeader(Headers.TRANSACTION) != null;
            inSaga = request.getHeader(SagaContext.HEADER) != null;
        }

        @Override
        public void setHeader(String name, @Nullable String value) {
            if (allows(name)) {
                super.setHeader(name, value);
            }
        }

        @Override
        public void addHeader(String name, @Nullable String value) {
            if (allows(name)) {
                super.addHeader(name, value);
            }
        }

        private boolean allows(String name) {
            if (Headers.BRANCH.equalsIgnoreCase(name)) {
                return inTransaction;
            }
            return inSaga || !SagaCall.EFFECTS_HEADER.equalsIgnoreCase(name);
        }
    }
}
