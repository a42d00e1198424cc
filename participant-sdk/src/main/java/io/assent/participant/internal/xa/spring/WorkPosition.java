package io.assent.participant.internal.xa.spring;

/**
 * The position of a thread relative to its distributed transaction, which determines where its database work goes.
 *
 * @see UnitOfWorkTracker#position
 */
public enum WorkPosition {

    /** The thread has no distributed transaction. Its work behaves as it does without the SDK. */
    NO_TRANSACTION,

    /** A unit of work is running. Statements use the branch's connection, and commit with the branch. */
    IN_UNIT,

    /**
     * Spring has suspended the thread's unit, either for {@code REQUIRES_NEW} or {@code NOT_SUPPORTED}, or for a
     * read-only transaction of another database. Only the former is {@linkplain
     * UnitOfWorkTracker#isDeclaredIndependent declared independent} and may write.
     */
    SUSPENDED_UNIT,

    /**
     * The SDK has {@linkplain UnitOfWorkTracker#enterIndependentScope marked} the work as independent, usually because
     * Spring had no unit to suspend. Statements use the pool, and commit regardless of the outcome.
     */
    INDEPENDENT,

    /**
     * A {@code @DistributedTransactional} method is running outside any unit. Its next local transaction becomes one.
     * Until then, queries see the branch and writes are rejected.
     */
    BETWEEN_UNITS,

    /**
     * A received request is running outside its {@code @Branch} methods. Queries see the branch and writes are
     * rejected, even in a local transaction.
     */
    IN_REQUEST,

    /** The transaction was propagated from another thread. Queries see only committed data and writes are rejected. */
    OTHER_THREAD;

    /** Returns whether the work has left the thread's distributed transaction, usually by its propagation. */
    boolean isSeparate() {
        return this == SUSPENDED_UNIT || this == INDEPENDENT;
    }

    /** Returns whether the work belongs to a distributed transaction, but to none of its units. */
    boolean isOutsideUnits() {
        return this == BETWEEN_UNITS || this == IN_REQUEST || this == OTHER_THREAD;
    }
}
