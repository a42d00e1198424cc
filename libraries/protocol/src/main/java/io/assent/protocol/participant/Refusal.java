package io.assent.protocol.participant;

/** The reason why a unit of work is rejected. The business method's caller receives the matching problem type. */
public enum Refusal {
    /** {@code branch-prepared}: the branch has voted and accepts no more work. */
    BRANCH_PREPARED,
    /**
     * {@code transaction-over}: the branch has ended or is rolling back, or the transaction has timed out or is at or
     * below a horizon.
     */
    TRANSACTION_OVER,
    /** {@code branch-elsewhere}: another instance that uses the same database holds the branch. */
    BRANCH_ELSEWHERE,
    /** {@code branch-lost}: the live branch identified by the caller's token no longer exists. */
    BRANCH_LOST,
    /** The resource is currently unable to begin the work. */
    UNAVAILABLE
}
