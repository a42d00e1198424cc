package io.assent.participant.internal.propagation.http;

import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.http.HttpStatuses;
import io.assent.participant.internal.http.InterceptedResponse;
import io.assent.participant.internal.http.ProblemResponse;
import io.assent.participant.internal.http.ServletCall;
import io.assent.participant.internal.propagation.RejectedWorkCheck;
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
 * The outermost filter, which applies the {@link RejectedWorkCheck} after all other filters and to error pages. If the
 * application does not handle a rejection and the caller has sent a transaction, the filter responds with the
 * rejection's message.
 */
public final class RejectedWorkFilter implements Filter {

    private static final Logger LOG = LoggerFactory.getLogger(RejectedWorkFilter.class);

    private final RejectedWorkCheck check = new RejectedWorkCheck();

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
            if (ServletCall.existsFor(http) && hasOwnRoute(http)) {
                check.logRaised(ServletCall.of(http, (HttpServletResponse) response));
            }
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

    /** In an error dispatch, the route is that of the error page, not the one whose work was rejected. */
    private static boolean hasOwnRoute(HttpServletRequest request) {
        return request.getDispatcherType() != DispatcherType.ERROR;
    }

    /**
     * Checks a response's status. If the filter chain uses it as the response, the check runs just before sending,
     * while the status can still be changed.
     */
    private final class CheckedResponse extends InterceptedResponse {

        private final HttpServletRequest request;

        CheckedResponse(HttpServletRequest request, HttpServletResponse response) {
            super(response);
            this.request = request;
        }

        /**
         * Returns whether the filter chain needs this wrapper. Only the status for a caller with a transaction or saga
         * is corrected. An asynchronous dispatch still has all wrappers of the first dispatch, and a further one around
         * them would see the status before the inner filters do.
         */
        boolean mustCheckBeforeSending() {
            return RejectedWorkCheck.callerHasContext(ServletCall.headersOf(request))
                    && request.getDispatcherType() != DispatcherType.ASYNC;
        }

        @Override
        protected boolean beforeSending(int status) {
            checkStatus(status);
            return true;
        }

        void checkStatus(int status) {
            if (ServletCall.existsFor(request)) {
                ServedCall call = ServletCall.of(request, (HttpServletResponse) getResponse());
                check.checkStatus(call, HttpStatuses.of(status), hasOwnRoute(request));
            }
        }
    }
}
