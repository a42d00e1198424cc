package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.InterceptedResponse;
import jakarta.servlet.FilterChain;
import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Keeps the application's login from blocking a saga callback, such as a request to compensate a step, if the callback
 * has a coordinator's credentials.
 *
 * <p>The application's filters still run, because a compensation may need what they bind to the thread. If a filter
 * rejects the request permanently, as a login filter does, this class calls the endpoint directly, without the filters.
 * If the rejection may be temporary, this class responds with status 503, and the coordinator retries.
 */
public final class CallbackFilter extends OncePerRequestFilter {

    private static final Logger LOG = LoggerFactory.getLogger(CallbackFilter.class);

    private static final String RESPONSE = MutedResponse.class.getName();

    private final SagaEndpoint endpoint;
    private final AtomicBoolean bypassLogged = new AtomicBoolean();

    public CallbackFilter(SagaEndpoint endpoint) {
        this.endpoint = endpoint;
    }

    /** Records that the request has passed the application's filters. */
    static void endpointReached(HttpServletRequest request) {
        if (request.getAttribute(RESPONSE) instanceof MutedResponse response) {
            response.reached = true;
        }
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws ServletException, IOException {
        if (!endpoint.hasCredentials(request)) {
            // This request must pass the application's filters. The status is preset because a filter may end the
            // request without setting one, and the default of 200 would report a success.
            response.setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
            chain.doFilter(request, response);
            return;
        }
        MutedResponse muted = new MutedResponse(response);
        request.setAttribute(RESPONSE, muted);
        chain.doFilter(new UnforwardedRequest(request), muted);
        if (muted.reached) {
            return;
        }
        int status = response.getStatus();
        if (mayBeTemporary(status, response)) {
            response.setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
            response.getWriter().write("A servlet filter of the application responded with status " + status + ".");
            return;
        }
        if (!bypassLogged.getAndSet(true)) {
            LOG.info("Saga callbacks bypass the application's filters, because one rejects them: status={}", status);
        }
        response.reset();
        endpoint.service(request, response);
    }

    private static boolean mayBeTemporary(int status, HttpServletResponse rejection) {
        return status >= 500 || status == 408 || status == 429 || rejection.containsHeader(HttpHeaders.RETRY_AFTER);
    }

    /** Prevents a forward to a login or error page, after which the container would close the response. */
    private static final class UnforwardedRequest extends HttpServletRequestWrapper {

        UnforwardedRequest(HttpServletRequest request) {
            super(request);
        }

        @Override
        public RequestDispatcher getRequestDispatcher(String path) {
            throw new IllegalStateException("A filter must let the paths below /assent/ pass, not forward to " + path);
        }
    }

    /**
     * Records the status, but sends nothing until the request has reached the endpoint. A filter's rejection can then
     * still be replaced.
     */
    private static final class MutedResponse extends InterceptedResponse {

        private boolean reached;

        MutedResponse(HttpServletResponse response) {
            super(response);
        }

        @Override
        protected boolean beforeSending(int status) {
            setStatus(status);
            return reached;
        }
    }
}
