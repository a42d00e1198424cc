package io.assent.protocol.participant;

import io.assent.protocol.message.Message;

/**
 * The operation that a branch is executing for one message or request, from its arrival until the response.
 *
 * @param stage the step whose completion the operation is waiting for
 * @param cause the message or request that started the operation
 * @param attempts the number of commit or rollback attempts so far
 * @param emptyScans the number of reads of the facts that found nothing during this operation (rule P4)
 */
public record PendingOperation(Stage stage, Cause cause, int attempts, int emptyScans) {

    /** The step whose completion a pending operation is waiting for. */
    public enum Stage {
        CONSIDERED,
        OPENING,
        /** A unit of work is running and may succeed. The operation resumes when the unit ends. */
        AWAITING_WORK,
        /** The running unit of work was cancelled. The branch is rolled back when the unit ends. */
        AWAITING_UNIT_END,
        READING_FACTS,
        PREPARING,
        COMMITTING,
        COMMITTING_ONE_PHASE,
        WRITING_KNOWN,
        ROLLING_BACK,
        WRITING_TOMBSTONE
    }

    /** The trigger of an operation, which determines who receives the response. */
    public sealed interface Cause {}

    /** A protocol message that expects a reply. */
    public record IncomingMessage(Message message) implements Cause {}

    /** A unit of work that is waiting for permission to run. */
    public record WorkRequest(boolean newCall, boolean writing) implements Cause {}

    /** A request for the vote, to be returned in the response to a business call. */
    public record VoteRequest() implements Cause {}

    /** An outcome that was learned from a lookup or a peer. No response is needed. */
    public record Learned(boolean committed) implements Cause {}

    /**
     * A lookup in which no coordinator supplied the outcome. The branch may still complete based on its own state or a
     * peer's. No response is needed.
     */
    public record FailedLookup(boolean coordinatorReachable) implements Cause {}

    /** The branch's own decision to abort unprepared work. No response is needed. */
    public record LocalAbort() implements Cause {}

    /**
     * The expiry of the outcome, which prompts a check of whether the branch is still prepared or another instance has
     * completed it.
     */
    public record Expired() implements Cause {}

    static PendingOperation of(Cause cause) {
        return new PendingOperation(Stage.CONSIDERED, cause, 0, 0);
    }

    PendingOperation at(Stage newStage) {
        return new PendingOperation(newStage, cause, attempts, emptyScans);
    }

    PendingOperation nextAttempt() {
        return new PendingOperation(stage, cause, attempts + 1, emptyScans);
    }

    PendingOperation withEmptyRead() {
        return new PendingOperation(stage, cause, attempts, emptyScans + 1);
    }

    /** Returns whether the operation is waiting for the running unit of work. Messages are accepted in the meantime. */
    public boolean awaitsUnit() {
        return stage == Stage.AWAITING_WORK || stage == Stage.AWAITING_UNIT_END;
    }

    /** Returns whether the operation was started by a COMMIT message. */
    boolean isCommitRequest() {
        return cause instanceof IncomingMessage incoming && incoming.message() instanceof Message.Commit;
    }

    /**
     * Returns whether the operation executes an abort decision. If so, a prepared branch is rolled back too,
     * regardless of which instance prepared it.
     */
    boolean executesAbortDecision() {
        return (cause instanceof IncomingMessage incoming && incoming.message() instanceof Message.Abort)
                || (cause instanceof Learned learned && !learned.committed());
    }
}
