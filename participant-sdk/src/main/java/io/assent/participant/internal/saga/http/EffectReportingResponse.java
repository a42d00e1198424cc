package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.propagation.InterceptedResponse;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.SagaWork;
import io.assent.participant.saga.SagaContext;
import jakarta.servlet.http.HttpServletResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A response wrapper that reports the work of a request in a saga in the header {@value SagaCall#EFFECTS_HEADER}. */
final class EffectReportingResponse extends InterceptedResponse {

    /** The request attribute that holds the wrapper. */
    static final String ATTRIBUTE = EffectReportingResponse.class.getName();

    private static final Logger LOG = LoggerFactory.getLogger(EffectReportingResponse.class);

    private final SagaContext saga;
    private volatile boolean handlerFailed;
    private volatile SagaContext.Scope handling = () -> {};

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

    /** Keeps the scope open until the request has ended, which may be after its handler has returned. */
    void closeAtEnd(SagaContext.Scope scope) {
        handling = scope;
    }

    @Override
    protected boolean beforeSending(int status) {
        setHeader(SagaCall.EFFECTS_HEADER, SagaWork.of(saga).report(handlerFailed && status < SC_BAD_REQUEST));
        return true;
    }

    /** Sets the header at the end of the request, unless it has been sent. */
    void complete(int status) {
        handling.close();
        handling = () -> {};
        beforeSending(status);
        if (status < SC_BAD_REQUEST) {
            SagaWork.of(saga)
                    .firstDoubt()
                    .ifPresent(doubt -> LOG.warn(
                            "A handler reported success, although {}. Let it fail, repeat the call, or make the call in a"
                                    + " nested @Saga method: saga={}",
                            doubt,
                            saga));
        }
    }
}
