package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.StepCatalog.Step;
import io.assent.participant.saga.SagaContext;
import org.jspecify.annotations.Nullable;

/**
 * One call of a step's method, and its progress. {@link StepRecorder} reports the progress from inside the transaction,
 * and {@link StepRunner} reads it afterwards. Confined to the calling thread.
 *
 * <p>A repeated call of a step is either a <i>retry</i>, which receives the stored result, or a <i>second call</i>,
 * which is meant to run the step again and is rejected. In one saga, all calls of a step without a key have the same
 * row, so within one request the row cannot tell the two apart. The {@link SagaWork} therefore remembers that such a
 * step {@linkplain #recordRun has run}, and {@linkplain #forgetRun forgets} that if the caller does not receive the
 * result.
 */
final class StepCall {

    final SagaContext saga;
    final Step step;
    final StepRecord row;

    /** The record of what the enclosing request, saga method or {@code Sagas.run} has done in the saga. */
    final SagaWork work;

    /**
     * The ID by which the step finds its earlier attempts in other nested sagas. It is null unless the work has
     * <i>lasting</i> IDs, which stay the same when a retried request starts a new nested saga. See {@link CallIds}.
     */
    final CallIdAllocator.@Nullable AssignedId lastingId;

    private boolean methodStarted;
    private @Nullable StepTable committingIn;
    private boolean commitConfirmed;
    private String receipt = StepReceipts.newToken();

    StepCall(SagaContext saga, Step step, String key, String arguments) {
        this.saga = saga;
        this.step = step;
        this.row = StepRecord.of(saga, step.name(), key, arguments);
        this.work = SagaWork.of(saga);
        this.lastingId =
                work.outgoingIds().areLasting() ? work.outgoingIds().acquire("step " + step.name() + " " + key) : null;
    }

    /** Notes that the step has joined the saga, and that its method is about to run. */
    void beforeMethod() {
        methodStarted = true;
    }

    /** Notes that a step without a key has run, so that a later call in the same {@link #work} is a second call. */
    void recordRun() {
        if (step.key() == null) {
            work.addUnkeyedStep(step.name());
        }
    }

    /** Undoes {@link #recordRun}, so that the next call counts as a retry. */
    void forgetRun() {
        work.removeUnkeyedStep(step.name());
    }

    /**
     * Returns whether this is a second call of a step without a key. That is so if this {@link #work} has already run
     * the step, or if the stored row comes from another request.
     */
    boolean isSecondCall(StepRecord stored) {
        return step.key() == null
                && (work.hasRunUnkeyedStep(step.name()) || !stored.callId().equals(row.callId()));
    }

    boolean hasMethodStarted() {
        return methodStarted;
    }

    /** Notes that the result is stored, so that only the commit remains. */
    void beforeCommit(StepTable table) {
        committingIn = table;
        commitConfirmed = false;
        table.onConfirmedCommit(() -> commitConfirmed = true);
    }

    /** Returns the table that has the step's row, or null until {@link #beforeCommit} has run. */
    @Nullable
    StepTable committingIn() {
        return committingIn;
    }

    /**
     * Returns whether the database has confirmed the commit, which implies that any synchronous standby has the step's
     * row (rule P14).
     */
    boolean isCommitConfirmed() {
        return commitConfirmed;
    }

    /** Notes that this call or an earlier one has committed the step, and that the caller will receive its result. */
    void onSuccess(StepTable table) {
        receipt = StepReceipts.ofSuccess(table, row);
    }

    /**
     * Returns the {@linkplain StepReceipts receipt} by which the initiator shows that this call's outcome has reached
     * it. That is the receipt for a failure until {@link #onSuccess} replaces it with the one for a success.
     */
    String receipt() {
        return receipt;
    }

    /** Lets the next call of the step count as a retry, because the caller has seen no success. */
    void allowRetry() {
        // A call that fails before its method starts must not undo the recordRun of an earlier, successful call.
        if (methodStarted) {
            forgetRun();
        }
        if (lastingId != null) {
            lastingId.release();
        }
    }

    /** Records that the step's effect may differ from the result that its caller has seen. */
    void addOrReplaceDoubt(Doubt doubt) {
        work.addOrReplaceDoubt(row.id(), doubt);
    }

    Doubt.Subject subjectOfDoubt() {
        return Doubt.Subject.step(step.name());
    }

    /** Returns the subject of an error message. */
    @Override
    public String toString() {
        return "The step \"" + step.name() + "\" of the saga " + saga;
    }
}
