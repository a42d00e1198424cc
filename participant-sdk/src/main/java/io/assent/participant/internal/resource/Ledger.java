package io.assent.participant.internal.resource;

import io.assent.protocol.TransactionId;

/**
 * The durable state of a participant apart from its branches. It holds the group incarnations that the
 * participant's own coordinators have confirmed, and the horizons up to which transactions are forgotten.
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
}
