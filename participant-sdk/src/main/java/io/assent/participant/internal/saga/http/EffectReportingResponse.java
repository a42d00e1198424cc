package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.InterceptedResponse;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.SagaWork;
import io.assent.participant.saga.SagaContext;
import jakarta.servlet.http.HttpServletResponse;

/** A response wrapper that reports the work of a request in a saga in the header {@value SagaCall#EFFECTS_HEADER}. */
final class EffectReportingResponse extends InterceptedResponse {

    /** The request attribute that holds the wrapper. */
    static final String ATTRIBUTE = EffectReportingResponse.class.getName();

    private final SagaContext saga;
    private volatile boolean handlerFailed;

    EffectReportingResponse(HttpServletResponse response, SagaContext saga) {
        super(response);
        this.saga = saga;
    }

    SagaContext saga() {
        return saga;
    }

    /** Notes that the handler of the request has thrown an exception. */
    void onHandlerFailure() {
        handlerFailed = true;
    }

    @Override
    protected boolean beforeSending(int status) {
        setHeader(SagaCall.EFFECTS_HEADER, SagaWork.of(saga).report(status >= SC_BAD_REQUEST, handlerFailed));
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
