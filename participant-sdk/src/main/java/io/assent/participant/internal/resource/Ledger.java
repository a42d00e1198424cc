package io.assent.participant.internal.resource;

import io.assent.protocol.TransactionId;
import java.util.List;

/**
 * The durable state of a participant apart from its branches. It holds the group incarnations that the
 * participant's own coordinators have confirmed, the horizons up to which transactions are forgotten, and
 * the late commits that it has yet to report.
 *
 * <p>Implementations must be thread-safe.
 */
public interface Ledger {

    /** Returns eight characters that distinguish the participant's database from others, or else the empty string. */
    default String databaseId() {
        return "";
    }

    /** Returns whether the participant's own coordinators have confirmed the incarnation that began the transaction. */
    boolean knows(TransactionId transaction);

    /**
     * Persists an incarnation that one of the participant's own coordinators has confirmed.
     *
     * @param incarnation the first 16 characters of the incarnation's transaction ids
     * @return whether the incarnation is now known; false if it could not be persisted
     */
    boolean learn(String incarnation);

    /** Returns whether the transaction is at or below a horizon, and thus finished everywhere and forgotten. */
    boolean isForgotten(TransactionId transaction);

    /**
     * Persists a horizon if it is well formed and higher than the previous one.
     *
     * @param horizon the upper bound of forgotten ids, 40 characters long
     * @return whether the horizon advanced
     */
    boolean advance(String horizon);

    /** Remembers a late commit (rule P17), and persists it if the resource can be written. */
    void addLateCommit(TransactionId transaction);

    /** Returns the late commits that have been added or reloaded, and not removed. */
    List<TransactionId> lateCommits();

    /** Adds the late commits that other instances have stored, which may never restart. Never throws. */
    void reloadLateCommits();

    /** Forgets a late commit. If that cannot be persisted, a reload lists it again. */
    void removeLateCommit(TransactionId transaction);
}
