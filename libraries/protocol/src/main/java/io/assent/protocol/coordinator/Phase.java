package io.assent.protocol.coordinator;

import io.assent.protocol.Outcome;
import org.jspecify.annotations.Nullable;

/** The phase of a transaction at its leader. */
public enum Phase {
    /** A new leader found the transaction in the log, and its ADOPT record is not applied yet. */
    ADOPTING,
    /** Branches may be enlisted. */
    ACTIVE,
    /** The member list is frozen, and votes are being collected. */
    PREPARING,
    /**
     * The decision is in progress. Only the log (L4), or a ballot under PAXOS_COMMIT (Q8), can determine the outcome.
     */
    DECIDING,
    /** The ONE_PHASE record has been submitted. From now on, the leader cannot abort on its own (L4). */
    DELEGATING,
    /** The leader is requesting a one-phase commit from the only member, or querying it for the outcome. */
    DELEGATED,
    /** The only member has reported the outcome, which is being written to the log. */
    RECORDING,
    /**
     * The commit decision is in the log, and the leader is sending PRE_COMMIT so that members persist it (THREE_PHASE).
     */
    PRE_COMMITTING,
    /** Commit is decided, by the log or by a majority of acceptors (PAXOS_COMMIT), and COMMIT is being delivered. */
    COMMITTING,
    /** The ABORTED record has been submitted. The abort is not sent or reported until the record is applied. */
    ABORT_DISPATCHED,
    /** The transaction is aborted, and ABORT is being delivered. */
    ABORTING,
    /** Every member that voted YES has acknowledged the commit. */
    COMMITTED,
    /** The transaction is aborted, and no more messages are sent. */
    ABORTED,
    /** The log has forgotten the transaction. Nothing may be concluded about its outcome. */
    EXPIRED,
    /** The transaction could not take its idempotency key and was discarded. No client has seen its id. */
    DROPPED,
    /** Another leader owns the transaction. This leader must not send or report anything about it. */
    DEPOSED;

    /**
     * Returns the outcome that may be reported in this phase (L6), or null. In RECORDING the outcome is known from the
     * only member's reply, but cannot be derived from the phase.
     */
    @Nullable
    Outcome outcome() {
        return switch (this) {
            case PRE_COMMITTING, COMMITTING, COMMITTED -> Outcome.COMMITTED;
            case ABORTING, ABORTED -> Outcome.ABORTED;
            case ADOPTING, ACTIVE, PREPARING, DECIDING, DELEGATING, DELEGATED, RECORDING -> null;
            case ABORT_DISPATCHED, EXPIRED, DROPPED, DEPOSED -> null;
        };
    }

    /** Returns the timer that should be running in this phase. */
    Timer timer() {
        return switch (this) {
            case ADOPTING, ACTIVE, PREPARING -> Timer.DEADLINE;
            case PRE_COMMITTING -> Timer.PRE_COMMIT_NOTICE;
            case ABORTING -> Timer.ABORT_NOTICE;
            default -> Timer.NONE;
        };
    }
}
