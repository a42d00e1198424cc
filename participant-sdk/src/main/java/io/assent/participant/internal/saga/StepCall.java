package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.StepCatalog.Step;
import io.assent.participant.saga.SagaContext;
import org.jspecify.annotations.Nullable;

/**
 * One call of a step's method, and its progress. {@link StepRecorder} reports the progress from inside the transaction,
 * and {@link StepRunner} reads it afterwards. Confined to the calling thread.
 *
 * <p>All calls of a step without a key have the same row. Within one request, that row cannot tell a retry from a
 * <i>second call</i>, which is meant to run the step again. The {@link SagaWork} therefore remembers such a step from
 * {@link #markRun} on, and {@link #forgetRun forgets} it if the caller does not receive the result.
 */
final class StepCall {

    final SagaContext saga;
    final Step step;
    final StepRecord row;
    final SagaWork work;

    /** The ID by which the step finds its earlier attempts in other nested sagas, or null. See {@link CallIds}. */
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

    /** Makes a later call in the same work a second call, if the step has no key. */
    void markRun() {
        if (step.key() == null) {
            work.addUnkeyedStep(step.name());
        }
    }

    /** Undoes {@link #markRun}, so that the next call counts as a retry. */
    void forgetRun() {
        work.removeUnkeyedStep(step.name());
    }

    /** Returns whether the step has no key, and this work has already run it or another request has stored its row. */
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

    /** Returns the table of the step, or null if the step has not reached its commit. */
    @Nullable
    StepTable committingIn() {
        return committingIn;
    }

    /** Returns whether the database has confirmed the commit, so that a synchronous standby has it (rule P14). */
    boolean isCommitConfirmed() {
        return commitConfirmed;
    }

    /** Notes that this call or an earlier one has committed the step, and that the caller will receive its result. */
    void onSuccess(StepTable table) {
        receipt = StepReceipts.ofSuccess(table, row);
    }

    /** Returns the receipt of the success after {@link #onSuccess}, and until then that of a failure. */
    String receipt() {
        return receipt;
    }

    /** Lets the next call of the step count as a retry, because the caller has seen no success. */
    void allowRetry() {
        // A call that fails before its method starts must keep the mark of an earlier, successful call.
        if (methodStarted) {
            forgetRun();
        }
        if (lastingId != null) {
            lastingId.release();
        }
    }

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
