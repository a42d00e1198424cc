package io.assent.participant.internal.propagation;

import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.context.WarnOnce;
import io.assent.participant.internal.http.InterceptedResponse;
import io.assent.participant.internal.http.ProblemResponse;
import io.assent.participant.internal.http.RejectedWork;
import io.assent.participant.internal.http.Routes;
import io.assent.protocol.api.Headers;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * The outermost filter for requests in which the SDK has {@linkplain RejectedWork rejected work}. It logs the rejection
 * once for each route. If the application does not handle the rejection and the caller has sent a transaction, the
 * filter responds with the rejection's message.
 *
 * <p>It also keeps an exception handler from turning a rejection into a success, after which the caller would commit
 * without that work. The inner filters for transactions and sagas normally abort or cancel in that case. They cannot if
 * a header reports that the caller has a transaction or saga that it did not send, or if an outer filter or an error
 * page chooses the status. This filter then sets status 500. If the caller has no transaction or saga at all, the
 * status stays as it is.
 */
public final class RejectedWorkFilter implements Filter {

    private static final Logger LOG = LoggerFactory.getLogger(RejectedWorkFilter.class);

    private final WarnOnce warn = new WarnOnce(LOG);

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        HttpServletRequest http = (HttpServletRequest) request;
        CheckedResponse checked = new CheckedResponse(http, (HttpServletResponse) response);
        try {
            chain.doFilter(request, checked.mustCheckBeforeSending() ? checked : response);
            // The response may not have been sent yet, or may have been sent without the wrapper.
            checked.checkStatus(checked.getStatus());
        } catch (ServletException | RuntimeException e) {
            if (!tryToExplain(NestedExceptionUtils.getMostSpecificCause(e), http, (HttpServletResponse) response)) {
                throw e;
            }
        } finally {
            RejectedWork.raised(request).ifPresent(message -> warn(http, message));
        }
    }

    /**
     * Responds to a call in a transaction whose rejection the application has not handled, because the container's
     * error page would hide the explanation. The headers stay, since they report the call's branches.
     *
     * @return whether it has written the response
     */
    private static boolean tryToExplain(Throwable failure, HttpServletRequest request, HttpServletResponse response)
            throws IOException {
        if (!(failure instanceof WorkOutsideBranchException)
                || request.getHeader(Headers.TRANSACTION) == null
                || response.isCommitted()) {
            return false;
        }
        try {
            response.getOutputStream();
        } catch (IllegalStateException writerInUse) {
            return false;
        }
        LOG.error("Rejected work of a call in a transaction", failure);
        response.resetBuffer();
        ProblemResponse.writeServerError(request, response, String.valueOf(failure.getMessage()));
        return true;
    }

    private void warn(HttpServletRequest request, String message) {
        String route = Routes.of(request);
        // In an error dispatch, the route is that of the error page, not the one whose work was rejected.
        if (request.getDispatcherType() != DispatcherType.ERROR) {
            warn.about(route, "Work of {} was rejected. This is logged once for each route. {}", route, message);
        }
    }

    /**
     * Checks a response's status. If the filter chain uses it as the response, the check runs just before sending,
     * while the status can still be changed.
     */
    private final class CheckedResponse extends InterceptedResponse {

        private final HttpServletRequest request;
        private final boolean callerHasContext;

        CheckedResponse(HttpServletRequest request, HttpServletResponse response) {
            super(response);
            this.request = request;
            this.callerHasContext =
                    request.getHeader(Headers.TRANSACTION) != null || BoundaryFilter.hasUnsentContext(request);
        }

        /**
         * Returns whether the filter chain needs this wrapper. Only the status for a caller with a transaction or saga
         * is corrected. An asynchronous dispatch still has all wrappers of the first dispatch, and a further one around
         * them would see the status before the inner filters do.
         */
        boolean mustCheckBeforeSending() {
            return callerHasContext && request.getDispatcherType() != DispatcherType.ASYNC;
        }

        @Override
        protected boolean beforeSending(int status) {
            checkStatus(status);
            return true;
        }

        /** Corrects a status that reports success although a rejection has escaped from the handler. */
        void checkStatus(int status) {
            if (status < SC_BAD_REQUEST) {
                RejectedWork.escaped(request).ifPresent(message -> {
                    warn(request, message);
                    if (callerHasContext) {
                        setStatus(SC_INTERNAL_SERVER_ERROR);
                    }
                });
            }
        }
    }
}
