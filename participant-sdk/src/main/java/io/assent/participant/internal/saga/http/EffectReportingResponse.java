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
        boolean handlerFailed =
                RejectedWork.handlerFailure(request) != null && !SafeMethods.contains(request.getMethod());
        boolean statusHidesFailure = handlerFailed && status < SC_BAD_REQUEST;
        if (statusHidesFailure && RejectedWork.escaped(request).isPresent()) {
            SagaWork.of(saga).onHiddenRejection();
        }
        String effects = SagaWork.of(saga).report(status >= SC_BAD_REQUEST, handlerFailed);
        setHeader(SagaCall.EFFECTS_HEADER, tag == null ? effects : effects + ", " + tag.toToken());
        if (!effects.equals(SagaCall.NO_EFFECTS)) {
            // A cache would replay these effects to a request that has run no step.
            setHeader(HttpHeaders.CACHE_CONTROL, "no-store");
        }
        return true;
    }

    /** Sets the header at the end of the request, unless it has been sent. */
    void complete(int status) {
        beforeSending(status);
        if (status < SC_BAD_REQUEST) {
            SagaWork.of(saga).logIgnoredDoubt(saga);
        }
    }
}
