package io.assent.participant.internal.propagation;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallRejectedException;
import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.SagaTag;
import io.assent.participant.internal.saga.SagaWork;
import io.assent.participant.saga.SagaContext;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An outgoing request in a saga. It passes the events of the client to a {@link SagaCall}, which records for the
 * saga whether the request has taken effect.
 *
 * <p>The ID of a {@code SagaCall} depends on the request's body, so that a retry of the same request is recognized. The
 * {@code SagaCall} is therefore created only when the encoded body is about to be written. This class is thread-safe.
 */
public final class SagaRequest extends OutgoingCall {

    private final SagaContext saga;
    private @Nullable SagaCall sagaCall;

    SagaRequest(SagaContext saga, CallRequest request, Map<String, String> fixedHeaders) {
        super(request, fixedHeaders);
        this.saga = saga;
    }

    @Override
    public boolean takesPart() {
        return request.mayWrite();
    }

    /**
     * Creates the saga's call, and adds its headers. If a connector or a later filter writes the request again, that is
     * a retry, which ends the previous call.
     */
    @Override
    public synchronized void beforeWrite(CallHeaders.Writable headers, Supplier<byte @Nullable []> body) {
        close();
        sagaCall = new SagaCall(saga, request, body.get());
        headers.set(SagaCall.HEADER, sagaCall.id());
        headers.set(SagaTag.HEADER, SagaTag.of(saga).toHeader(sagaCall.id()));
    }

    /**
     * Returns the saga's call. It is created here if {@link #beforeWrite} has not run, because a later filter has
     * replaced the body.
     */
    public synchronized SagaCall sagaCall() {
        if (sagaCall == null) {
            sagaCall = new SagaCall(saga, request, null);
        }
        return sagaCall;
    }

    /** Tells the saga's call if a later interceptor has replaced the header that identifies the saga or the call. */
    public void afterSend(CallHeaders headers) {
        boolean intact = headers.all(SagaContext.HEADER).stream().allMatch(saga.url()::equals)
                && sagaCall().id().equals(headers.first(SagaCall.HEADER));
        if (!intact) {
            sagaCall().onHeadersReplaced();
        }
    }

    @Override
    public ResponseHandling onResponse(CallResult.Response response) {
        sagaCall().onResponse(response.status(), response.headers().all(SagaCall.EFFECTS_HEADER));
        return super.onResponse(response);
    }

    @Override
    public Runnable bodyFailureHandler() {
        return sagaCall()::onBodyFailure;
    }

    @Override
    public synchronized ErrorHandling onFailure(CallResult.Failure failure) {
        CallRejectedException.causing(failure.cause())
                .ifPresent(rejection -> SagaWork.of(saga).onRejectedCall(rejection.problem(), rejection.remedy()));
        if (sagaCall != null) {
            sagaCall.onFailure(failure);
        }
        return ErrorHandling.PASS_ON;
    }

    @Override
    public synchronized void close() {
        if (sagaCall != null) {
            sagaCall.close();
        }
    }
}
