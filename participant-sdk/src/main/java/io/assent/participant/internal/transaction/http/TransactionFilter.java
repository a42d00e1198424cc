package io.assent.participant.internal.transaction.http;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.http.CallablePropagation;
import io.assent.participant.internal.http.HttpStatuses;
import io.assent.participant.internal.http.ProblemResponse;
import io.assent.participant.internal.http.SafeMethods;
import io.assent.participant.internal.http.ServletCall;
import io.assent.participant.internal.transaction.ReceivedTransaction;
import io.assent.participant.internal.transaction.TransactionReceiver;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.http.HttpHeaders;
import org.springframework.web.context.request.async.WebAsyncUtils;
import org.springframework.web.filter.OncePerRequestFilter;

/** Adapts a servlet request that has the header {@code Assent-Transaction} to the {@link TransactionReceiver}. */
public final class TransactionFilter extends OncePerRequestFilter {

    private static final Logger LOG = LoggerFactory.getLogger(TransactionFilter.class);

    private final TransactionReceiver receiver;

    public TransactionFilter(TransactionReceiver receiver) {
        this.receiver = receiver;
    }

    @Override
    protected boolean shouldNotFilter(HttpServletRequest request) {
        return !TransactionReceiver.isInTransaction(ServletCall.headersOf(request));
    }

    /** The response to a call that may write waits until the handler and the inner filters have returned. */
    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse original, FilterChain chain)
            throws ServletException, IOException {
        HeldResponse held = SafeMethods.contains(request.getMethod()) ? null : new HeldResponse(original);
        HttpServletResponse response = held == null ? original : held;
        ReceivedTransaction transaction = receiver.receive(ServletCall.of(request, response));
        TransactionContext.Scope admission = transaction == null ? () -> {} : transaction::release;
        boolean succeeded = false;
        try (admission) {
            try {
                if (transaction != null) {
                    serve(transaction, request, response, chain);
                }
                succeeded = true;
            } finally {
                if (held != null) {
                    held.release(succeeded);
                }
            }
        }
    }

    /** Runs the application with the context bound to the thread, and reports the branches in its response. */
    private static void serve(
            ReceivedTransaction transaction,
            HttpServletRequest request,
            HttpServletResponse response,
            FilterChain chain)
            throws ServletException, IOException {
        BranchReportingResponse reporting = new BranchReportingResponse(response, transaction.report());
        propagateToCallables(transaction.context(), request);
        TransactionContext.Scope bound = transaction.context().bind();
        // Applies if the application throws.
        CallStatus status = HttpStatuses.of(HttpServletResponse.SC_INTERNAL_SERVER_ERROR);
        try {
            runApplication(transaction, request, reporting, chain);
            status = request.isAsyncStarted() ? CallStatus.UNDECIDED : HttpStatuses.of(reporting.getStatus());
        } finally {
            try {
                // The request's work is done. At most the body remains to be written.
                transaction.report().beforeSending(status);
            } finally {
                endWithRequest(transaction, request, reporting);
                bound.close();
            }
        }
    }

    /** Binds the context to the thread that runs a {@code Callable}, if the handler returns one. */
    private static void propagateToCallables(TransactionContext context, HttpServletRequest request) {
        WebAsyncUtils.getAsyncManager(request)
                .registerCallableInterceptor(
                        CallablePropagation.class, new CallablePropagation(() -> context.bind()::close));
    }

    /** Ends the context now or, if the request is asynchronous, when it completes. */
    private static void endWithRequest(
            ReceivedTransaction transaction, HttpServletRequest request, BranchReportingResponse reporting) {
        if (request.isAsyncStarted()) {
            request.getAsyncContext().addListener(new AsyncCompletionListener(reporting, transaction));
        } else {
            transaction.end();
        }
    }

    /** Runs the rest of the filter chain, during which this thread may work in the service's branches. */
    private static void runApplication(
            ReceivedTransaction transaction,
            HttpServletRequest request,
            HttpServletResponse response,
            FilterChain chain)
            throws ServletException, IOException {
        TransactionContext.Scope entered = transaction.enter();
        try {
            chain.doFilter(request, response);
        } catch (ServletException | RuntimeException e) {
            if (!tryHandle(NestedExceptionUtils.getMostSpecificCause(e), request, response)) {
                throw e;
            }
        } finally {
            entered.close();
        }
    }

    /**
     * Handles an exception of the SDK that no exception handler has seen, such as one from a servlet filter.
     *
     * @return false if the exception is left to the container
     */
    private static boolean tryHandle(Throwable failure, HttpServletRequest request, HttpServletResponse response)
            throws IOException {
        if (failure instanceof BranchRefusedException rejection && !response.isCommitted()) {
            response.reset();
            ProblemResponse.of(rejection).writeWithRetryAfter(request, response);
            return true;
        }
        if (failure instanceof WorkOutsideBranchException
                && response.isCommitted()
                && response.containsHeader(HttpHeaders.CONTENT_LENGTH)) {
            // The caller may already have the whole response, and be using the connection for another request. The
            // container would close that connection if it received the exception.
            LOG.error("Rejected work after the response had been sent", failure);
            return true;
        }
        return false;
    }

    /**
     * Verifies that the reported branches are still accurate when an asynchronous response completes, on any thread.
     */
    private record AsyncCompletionListener(BranchReportingResponse reporting, ReceivedTransaction transaction)
            implements AsyncListener {
        @Override
        public void onComplete(AsyncEvent event) throws IOException {
            try {
                reporting.beforeSending(reporting.getStatus());
            } finally {
                transaction.end();
            }
        }

        @Override
        public void onTimeout(AsyncEvent event) {
            // The error response is still to come.
        }

        @Override
        public void onError(AsyncEvent event) {
            // The error response is still to come.
        }

        @Override
        public void onStartAsync(AsyncEvent event) {
            event.getAsyncContext().addListener(this);
        }
    }
}
