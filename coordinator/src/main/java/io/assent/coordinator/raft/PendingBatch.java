package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log.BatchId;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a batch from its submission until its result is reported.
 *
 * <p>One atomic change of stage decides the result, so a timeout, a Ratis reply and the applied entry cannot contradict
 * each other. A batch that is abandoned before Ratis appends it is never appended later.
 */
final class PendingBatch {

    private enum Stage {
        /** Waiting for the submitter thread. */
        QUEUED,
        /** Submitted to Ratis, but not appended yet. */
        SUBMITTED,
        /** Appended to the local log, which now determines the result. */
        APPENDED,
        /** The result has been reported. */
        SETTLED
    }

    /** The result to report for an abandoned batch. */
    enum Verdict {
        REJECTED,
        UNKNOWN
    }

    private final long number;
    private final BatchId id;
    private final long term;
    private final List<LogRecord> records;
    private final long createdAtNanos;
    private final AtomicReference<Stage> stage = new AtomicReference<>(Stage.QUEUED);

    /**
     * Creates a queued batch.
     *
     * @param number the batch number written to the entry; unique within the group for this run of the node
     * @param term the term of the leader that wrote the records
     * @param createdAtNanos the {@link System#nanoTime} at which the batch arrived
     */
    PendingBatch(long number, BatchId id, long term, List<LogRecord> records, long createdAtNanos) {
        this.number = number;
        this.id = id;
        this.term = term;
        this.records = List.copyOf(records);
        this.createdAtNanos = createdAtNanos;
    }

    long number() {
        return number;
    }

    BatchId id() {
        return id;
    }

    long term() {
        return term;
    }

    List<LogRecord> records() {
        return records;
    }

    long createdAtNanos() {
        return createdAtNanos;
    }

    /** Marks the batch as submitted. Returns false if it has been abandoned. */
    boolean markSubmitted() {
        return stage.compareAndSet(Stage.QUEUED, Stage.SUBMITTED);
    }

    /** Marks the batch as appended. Returns false if it has been abandoned, in which case it must not be appended. */
    boolean markAppended() {
        return stage.compareAndSet(Stage.SUBMITTED, Stage.APPENDED);
    }

    /** Settles the batch as applied. Returns false if a result has already been reported. */
    boolean markApplied() {
        return stage.getAndSet(Stage.SETTLED) != Stage.SETTLED;
    }

    /** Abandons the batch and returns the result to report, or null if a result has already been reported. */
    @Nullable
    Verdict abandon() {
        return switch (stage.getAndSet(Stage.SETTLED)) {
            case QUEUED, SUBMITTED -> Verdict.REJECTED;
            case APPENDED -> Verdict.UNKNOWN;
            case SETTLED -> null;
        };
    }
}
