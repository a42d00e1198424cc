package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import java.util.Optional;

/**
 * A request, step or nested saga whose result can be lost on the way to the application. That makes it a doubt of its
 * {@link SagaWork} if it is in effect or still in progress, and lets an equal call count as its retry. This class is
 * thread-safe.
 */
final class TrackedCall {

    private final SagaWork work;
    private final String id;
    private final String subject;
    private final Runnable allowRetry;
    private State state = State.IN_PROGRESS;
    private boolean step;

    private enum State {
        IN_PROGRESS,
        APPLIED,
        WITHOUT_EFFECT,
        LOST
    }

    private TrackedCall(SagaContext saga, String id, String subject, Runnable allowRetry) {
        this.work = SagaWork.of(saga);
        this.id = id;
        this.subject = subject;
        this.allowRetry = allowRetry;
    }

    /**
     * Adds a call in progress to the context's tasks.
     *
     * @param id the ID of the call's doubt
     * @param subject the start of the description of a doubt, such as "its request POST /rooms"
     * @param allowRetry lets an equal call count as a retry
     */
    static TrackedCall begin(SagaContext saga, String id, String subject, Runnable allowRetry) {
        TrackedCall call = new TrackedCall(saga, id, subject, allowRetry);
        SagaTask.add(saga, call);
        return call;
    }

    /** Adds a call that has succeeded to the context's work and tasks. It resolves the doubt about earlier attempts. */
    static void addSuccess(SagaContext saga, String id, String subject, boolean step, Runnable allowRetry) {
        TrackedCall call = new TrackedCall(saga, id, subject, allowRetry);
        call.onApplied(step);
        SagaTask.add(saga, call);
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
            state = State.WITHOUT_EFFECT;
            handler.run();
        }
    }

    /**
     * Notes that the call has succeeded.
     *
     * @param step whether it has returned the receipt of a step. If not, it may have reached a participant without any.
     */
    synchronized void onApplied(boolean step) {
        this.state = State.APPLIED;
        this.step = step;
        work.onApplied(step);
    }

    synchronized Optional<Doubt> doubtIfApplied(Doubt.Kind kind, String detail) {
        return state == State.APPLIED ? Optional.of(kind.of(subject, detail, step)) : Optional.empty();
    }

    /** Notes that the application does not receive the result. A call in progress keeps the doubt of its start. */
    synchronized void onResultLost(Doubt.Kind kind, String detail) {
        doubtIfApplied(kind, detail).ifPresent(doubt -> work.addDoubt(id, doubt));
        if (state == State.APPLIED || state == State.IN_PROGRESS) {
            state = State.LOST;
            allowRetry.run();
        }
    }

    Doubt describe(Doubt.Kind kind) {
        return kind.of(subject, false);
    }

    void addDoubt(Doubt.Kind kind, Object detail, boolean certain) {
        work.addDoubt(id, kind.of(subject, detail, certain));
    }
}
