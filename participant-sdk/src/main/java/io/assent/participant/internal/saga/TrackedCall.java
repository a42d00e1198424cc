package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.Doubt.Subject;
import io.assent.participant.saga.SagaContext;
import java.util.Optional;

/**
 * A request, step or nested saga whose result can still be <i>lost</i> on its way to the application, as when a circuit
 * breaker gives up or a response cannot be read. The {@link SagaTask tasks} that enclose the call report such a loss.
 *
 * <p>A {@link Doubt} records that the effect of a call may differ from the result that the application has seen, and
 * can cancel the saga. If the result of a call with an effect is lost, this class adds a doubt to the {@link SagaWork}.
 * If the call is still in progress, any doubt that was added at its start remains. In both cases, the next equal call
 * counts as its retry. This class is thread-safe.
 */
final class TrackedCall {

    private final SagaWork work;
    private final String id;
    private final Subject subject;
    private final Runnable onLoss;
    private State state = State.IN_PROGRESS;
    private Success success = Success.WITHOUT_RECEIPT;

    private enum State {
        IN_PROGRESS,

        /** The call has succeeded, and has had an effect or may have had one. */
        APPLIED,

        /** The call has ended in another way, so the loss of its result changes nothing. */
        NOTHING_TO_LOSE,

        /** The application does not receive the result. */
        LOST
    }

    /**
     * What is known about the effect of a successful call. A {@linkplain StepReceipts receipt} is the evidence that a
     * step returns with its result.
     */
    enum Success {

        /** A step is known to have run, so losing the result causes a {@linkplain Doubt#certain certain} doubt. */
        WITH_RECEIPT,

        /** The call may have reached a participant that returns no receipts, or no participant at all. */
        WITHOUT_RECEIPT
    }

    private TrackedCall(SagaContext saga, String id, Subject subject, Runnable onLoss) {
        this.work = SagaWork.of(saga);
        this.id = id;
        this.subject = subject;
        this.onLoss = onLoss;
    }

    /**
     * Adds a call in progress to the context's tasks.
     *
     * @param id the ID of the call's doubt
     * @param onLoss runs if the result is lost, and must let an equal call count as a retry
     */
    static TrackedCall begin(SagaContext saga, String id, Subject subject, Runnable onLoss) {
        TrackedCall call = new TrackedCall(saga, id, subject, onLoss);
        SagaTask.addToEnclosingTasks(saga, call);
        return call;
    }

    /**
     * Adds a call that has succeeded to the context's work and tasks. Its success resolves the doubt about earlier
     * attempts, unless an enclosing task has been abandoned, so that this result is lost too.
     *
     * @param onLoss as for {@link #begin}
     */
    static void addSuccess(SagaContext saga, String id, Subject subject, Success success, Runnable onLoss) {
        TrackedCall call = new TrackedCall(saga, id, subject, onLoss);
        call.onApplied(success);
        SagaTask.addToEnclosingTasks(saga, call);
        call.resolveDoubtUnlessLost();
    }

    private synchronized void resolveDoubtUnlessLost() {
        if (state != State.LOST) {
            work.resolveDoubt(id);
        }
    }

    /** Ends the call by running the handler of its outcome. Does nothing if the call has ended or is lost. */
    synchronized void end(Runnable handler) {
        if (state == State.IN_PROGRESS) {
            state = State.NOTHING_TO_LOSE; // Unless the handler calls onApplied.
            handler.run();
        }
    }

    synchronized void onApplied(Success success) {
        this.state = State.APPLIED;
        this.success = success;
        if (success == Success.WITH_RECEIPT) {
            work.onStepSucceeded();
        } else {
            work.onSuccessWithoutReceipt();
        }
    }

    /** Returns the doubt that the loss of the result would cause, or empty if the call has not succeeded. */
    synchronized Optional<Doubt> doubtIfApplied(Doubt.Kind kind, String detail) {
        return state == State.APPLIED
                ? Optional.of(kind.about(subject, detail).certainIf(success == Success.WITH_RECEIPT))
                : Optional.empty();
    }

    /**
     * Notes that the application does not receive the result. A call in progress adds no doubt here, and keeps any
     * doubt that was added at its start.
     */
    synchronized void onResultLost(Doubt.Kind kind, String detail) {
        doubtIfApplied(kind, detail).ifPresent(doubt -> work.addOrReplaceDoubt(id, doubt));
        if (state == State.APPLIED || state == State.IN_PROGRESS) {
            state = State.LOST;
            onLoss.run();
        }
    }
}
