package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.InterceptedResponse;
import io.assent.participant.internal.http.RejectedWork;
import io.assent.participant.internal.http.SafeMethods;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.SagaTag;
import io.assent.participant.internal.saga.SagaWork;
import io.assent.participant.saga.SagaContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/**
 * Adds the header {@value SagaCall#EFFECTS_HEADER} to the response of a request in a saga, just before the response is
 * sent. The header tells the caller which steps the request has run, which the status alone does not show.
 */
final class EffectReportingResponse extends InterceptedResponse {

    /** The request attribute that holds the wrapper. */
    static final String ATTRIBUTE = EffectReportingResponse.class.getName();

    private final HttpServletRequest request;
    private final SagaContext saga;

    /** The tag by which the caller has named the saga, or null if it has sent no valid one. The header repeats it. */
    private final @Nullable SagaTag tag;

    EffectReportingResponse(
            HttpServletRequest request, HttpServletResponse response, SagaContext saga, @Nullable SagaTag tag) {
        super(response);
        this.request = request;
        this.saga = saga;
        this.tag = tag;
    }

    SagaContext saga() {
        return saga;
    }

    @Override
    protected boolean beforeSending(int status) {
        // A request with a safe method such as GET is not expected to run a step, so its exception does not count.
        boolean handlerFailed =
                RejectedWork.handlerFailure(request) != null && !SafeMethods.contains(request.getMethod());
        boolean statusHidesFailure = handlerFailed && status < SC_BAD_REQUEST;
        if (statusHidesFailure && RejectedWork.escaped(request).isPresent()) {
            // The SDK has rejected some of the work, and an exception handler has turned that into a successful status.
            SagaWork.of(saga).onHiddenRejection();
        }
        String effects = SagaWork.of(saga).report(status >= SC_BAD_REQUEST, handlerFailed);
        setHeader(SagaCall.EFFECTS_HEADER, tag == null ? effects : effects + ", " + tag.toToken());
        if (!effects.equals(SagaCall.NO_EFFECTS)) {
            // A cache would replay these effects to a request that has run no step.
            setHeader(HttpHeaders.CACHE_CONTROL, "no-store");
        }
        return true; // The application may always write the response.
    }

    /**
     * Sets the header at the end of the request, which has no effect if the response has been sent. If the status is
     * not an error, this also logs the first remaining <i>doubt</i>, which is a call whose effect may differ from its
     * result.
     */
    void complete(int status) {
        beforeSending(status);
        if (status < SC_BAD_REQUEST) {
            SagaWork.of(saga).logIgnoredDoubt(saga);
        }
    }
}
