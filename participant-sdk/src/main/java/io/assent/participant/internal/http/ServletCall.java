package io.assent.participant.internal.http;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.call.Problem;
import io.assent.participant.internal.call.RejectedWork;
import io.assent.participant.internal.call.ServedCall;
import io.assent.protocol.api.Headers;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.springframework.http.HttpHeaders;

/** A servlet request and its response. All instances for one request share their {@link RejectedWork}. */
public final class ServletCall implements ServedCall {

    private static final String REJECTED_WORK = RejectedWork.class.getName();

    private static final Pattern GRPC = Pattern.compile("(?i)application/grpc([+;].*)?");

    private final HttpServletRequest request;
    private final HttpServletResponse response;
    private final RejectedWork rejectedWork;

    private ServletCall(HttpServletRequest request, HttpServletResponse response, RejectedWork rejectedWork) {
        this.request = request;
        this.response = response;
        this.rejectedWork = rejectedWork;
    }

    public static ServletCall of(HttpServletRequest request, HttpServletResponse response) {
        RejectedWork work =
                request.getAttribute(REJECTED_WORK) instanceof RejectedWork known ? known : new RejectedWork();
        request.setAttribute(REJECTED_WORK, work);
        return new ServletCall(request, response, work);
    }

    /** Returns whether an instance has been created for the request, without which it has no rejected work. */
    public static boolean existsFor(HttpServletRequest request) {
        return request.getAttribute(REJECTED_WORK) != null;
    }

    /**
     * Returns the headers that the SDK's filters act on. A gRPC call that a servlet receives has none, because the SDK's
     * interceptors for gRPC act on them.
     */
    public static CallHeaders headersOf(HttpServletRequest request) {
        return name -> request.getHeader(name) == null || isGrpc(request)
                ? List.of()
                : Collections.list(request.getHeaders(name));
    }

    private static boolean isGrpc(HttpServletRequest request) {
        return GRPC.matcher(String.valueOf(request.getContentType())).matches();
    }

    @Override
    public CallHeaders headers() {
        return headersOf(request);
    }

    @Override
    public boolean mayWrite() {
        return !SafeMethods.contains(request.getMethod());
    }

    @Override
    public String target() {
        return request.getMethod() + " " + request.getRequestURI();
    }

    @Override
    public String route() {
        return Routes.of(request);
    }

    @Override
    public String address() {
        return request.getServerName() + ":" + request.getServerPort();
    }

    @Override
    public RejectedWork rejectedWork() {
        return rejectedWork;
    }

    @Override
    public boolean isCommitted() {
        return response.isCommitted();
    }

    @Override
    public CallStatus status() {
        return HttpStatuses.of(response.getStatus());
    }

    @Override
    public void setHeader(String name, String value) {
        response.setHeader(name, value);
    }

    @Override
    public void preventCaching() {
        response.setHeader(HttpHeaders.CACHE_CONTROL, "no-store");
    }

    @Override
    public void fail() {
        response.setStatus(HttpServletResponse.SC_INTERNAL_SERVER_ERROR);
    }

    @Override
    public void reset() {
        response.reset();
    }

    @Override
    public void reject(Problem problem) throws IOException {
        if (response.containsHeader(Headers.RESEND)) {
            response.setHeader(HttpHeaders.CONNECTION, "close"); // The next attempt can then reach another instance.
        }
        new ProblemResponse(problem).write(request, response);
    }
}
