package io.assent.participant.internal.saga;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.call.Problem;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.ProblemType;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The saga of a call that this service has received. The adapter of a transport binds the {@link #context} while the
 * handler runs. It calls {@link #beforeSending} before the response is sent, and {@link #complete} at the end.
 *
 * <p>The response gets the header {@value SagaCall#EFFECTS_HEADER}. It tells the caller which steps the call has run,
 * which the status alone does not show.
 */
public final class ReceivedSaga {

    private final ServedCall call;
    private final SagaContext saga;
    private final boolean mayWrite;

    /** The tag by which the caller has named the saga, or null if it has sent no valid one. The header repeats it. */
    private final @Nullable SagaTag tag;

    private ReceivedSaga(ServedCall call, SagaContext saga, @Nullable SagaTag tag) {
        this.call = call;
        this.saga = saga;
        this.mayWrite = call.mayWrite();
        this.tag = tag;
    }

    /** Returns whether a call with these headers names a saga. */
    public static boolean isInSaga(CallHeaders headers) {
        return headers.has(SagaContext.HEADER);
    }

    /**
     * Begins the work of a call {@linkplain #isInSaga in a saga}.
     *
     * @return null if the header belongs to another coordinator, so that the call runs without a saga
     * @throws InvalidHeaderException if the call must be rejected
     */
    public static @Nullable ReceivedSaga receive(ServedCall call, SagaHeaderOwnership ownership)
            throws InvalidHeaderException {
        CallHeaders headers = call.headers();
        SagaContext saga;
        try {
            // An LRA client that repeats the header sends the innermost saga last.
            saga = SagaContext.of(headers.all(SagaContext.HEADER).getLast());
        } catch (IllegalArgumentException e) {
            if (!ownership.usesSagas()) {
                return null;
            }
            throw new InvalidHeaderException(e);
        }
        // A caller without the SDK sends no call ID, so its requests with the same method and path look like retries.
        // Neither does an application that sets the saga's header itself, although its client may add the mark.
        String sent = headers.first(SagaCall.HEADER);
        String id = SagaCall.UNPROPAGATED.equals(sent) ? null : sent;
        SagaWork.beginRequest(saga, Objects.requireNonNullElseGet(id, call::target));
        return new ReceivedSaga(call, saga, SagaTag.parse(headers.first(SagaTag.HEADER), id));
    }

    public SagaContext context() {
        return saga;
    }

    /** Sets the header for a response with this status. */
    public void beforeSending(CallStatus status) {
        // A request that changes nothing is not expected to run a step, so its exception does not count.
        boolean handlerFailed = call.rejectedWork().handlerFailure() != null && mayWrite;
        boolean statusHidesFailure = handlerFailed && !status.isError();
        if (statusHidesFailure && call.rejectedWork().escaped().isPresent()) {
            // The SDK has rejected some of the work, and an exception handler has turned that into a successful status.
            SagaWork.of(saga).onHiddenRejection();
        }
        String effects = SagaWork.of(saga).report(status.isError(), handlerFailed);
        call.setHeader(SagaCall.EFFECTS_HEADER, tag == null ? effects : effects + ", " + tag.toToken());
        if (!effects.equals(SagaCall.NO_EFFECTS)) {
            call.preventCaching(); // A cache would replay these effects to a request that has run no step.
        }
    }

    /**
     * Sets the header at the end of the call, which has no effect if the response has been sent. If the status is not an
     * error, this also logs the first remaining <i>doubt</i>, which is a call whose effect may differ from its result.
     */
    public void complete(CallStatus status) {
        beforeSending(status);
        if (!status.isError()) {
            SagaWork.of(saga).logIgnoredDoubt(saga);
        }
    }

    /** Thrown if the saga's header is not the URL of a saga. */
    public static final class InvalidHeaderException extends Exception {

        private InvalidHeaderException(IllegalArgumentException cause) {
            super("The header " + SagaContext.HEADER + " is invalid. " + cause.getMessage(), cause);
        }

        /** Returns the problem with which to respond. */
        public Problem toProblem() {
            return new Problem(ProblemType.INVALID_REQUEST, getMessage(), null);
        }
    }
}
