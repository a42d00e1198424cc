package io.assent.protocol.coordinator;

/**
 * Determines when an undecided transaction is first written to the log ({@code assent.log.intent}). The property has no
 * effect on PAXOS_COMMIT, where the acceptors store the votes.
 */
public enum IntentLog {
    /**
     * No intent record is written, which saves a record per transaction. A leader change aborts undecided transactions.
     */
    OFF,
    /** The record is written when PREPARE is sent, so a new leader can finish transactions that were preparing. */
    PREPARE,
    /** The record is written at begin, so active transactions also survive a leader change. */
    BEGIN
}
