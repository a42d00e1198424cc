package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.StepCatalog.Step;
import io.assent.participant.saga.SagaContext;
import org.jspecify.annotations.Nullable;

/**
 * One call of a step's method, and its progress. {@link StepRecorder} reports the progress from inside the transaction,
 * and {@link StepRunner} reads it afterwards. Confined to the calling thread.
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
        if (step.key() == null) {
            work.unkeyedSteps().add(step.name());
        }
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
        if (methodStarted) {
            work.unkeyedSteps().remove(step.name());
        }
        if (lastingId != null) {
            lastingId.release().run();
        }
    }

    void addDoubt(Doubt doubt) {
        work.addDoubt(row.id(), doubt);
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
