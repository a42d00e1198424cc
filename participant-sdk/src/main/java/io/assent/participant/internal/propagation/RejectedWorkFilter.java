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
 * Logs {@link RejectedWork} once for each route, and keeps an exception handler from reporting it as a success.
 *
 * <p>The filters for transactions and sagas abort or cancel such a request. They cannot do so if the caller has not sent
 * its transaction or saga, or if an outer filter or an error page chooses the status. This outermost filter therefore
 * sets status 500. Requests of callers without a transaction or saga keep their status.
 */
public final class RejectedWorkFilter implements Filter {

    private static final Logger LOG = LoggerFactory.getLogger(RejectedWorkFilter.class);

    private final WarnOnce warn = new WarnOnce(LOG);

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        HttpServletRequest http = (HttpServletRequest) request;
        CheckedResponse checked = new CheckedResponse(http, (HttpServletResponse) response);
        // An asynchronous dispatch still has the wrappers of the first, and those of the inner filters must see the
        // status first.
        boolean wrap = checked.correctsStatus && request.getDispatcherType() != DispatcherType.ASYNC;
        try {
            chain.doFilter(request, wrap ? checked : response);
            checked.beforeSending(checked.getStatus());
        } catch (ServletException | RuntimeException e) {
            if (!explain(NestedExceptionUtils.getMostSpecificCause(e), http, (HttpServletResponse) response)) {
                throw e;
            }
        } finally {
            RejectedWork.raised(request).ifPresent(message -> warn(http, message));
        }
    }

    /**
     * Responds to a call in a transaction whose rejection the application has not handled, because the container's error
     * page would hide the explanation. The headers stay, since they report the call's branches.
     */
    private static boolean explain(Throwable failure, HttpServletRequest request, HttpServletResponse response)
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
        if (request.getDispatcherType() != DispatcherType.ERROR) {
            warn.about(route, "Work of {} was rejected. This is logged once for each route. {}", route, message);
        }
    }

    private final class CheckedResponse extends InterceptedResponse {

        private final HttpServletRequest request;
        private final boolean correctsStatus;

        CheckedResponse(HttpServletRequest request, HttpServletResponse response) {
            super(response);
            this.request = request;
            this.correctsStatus = request.getHeader(Headers.TRANSACTION) != null || BoundaryFilter.isMarked(request);
        }

        @Override
        protected boolean beforeSending(int status) {
            if (status < SC_BAD_REQUEST) {
                RejectedWork.escaped(request).ifPresent(message -> {
                    warn(request, message);
                    if (correctsStatus) {
                        setStatus(SC_INTERNAL_SERVER_ERROR);
                    }
                });
            }
            return true;
        }
    }
}
