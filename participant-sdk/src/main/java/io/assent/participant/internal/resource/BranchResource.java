package io.assent.participant.internal.resource;

import io.assent.protocol.TransactionId;
import java.util.Set;

/**
 * A resource, such as a database, a file store or a cache, that takes part in distributed transactions.
 *
 * <p>A resource has one participant id and at most one branch per transaction. Implementations must be thread-safe.
 */
public interface BranchResource {

    /** Returns the participant id of this resource. */
    String participant();

    /**
     * Returns whether a commit and the row that proves it are written atomically, which makes a one-phase commit
     * verifiable.
     */
    boolean onePhase();

    /** Returns the maximum number of concurrent live branches. */
    int capacity();

    /** Returns a handle for the branch of the given transaction, without opening or reading anything. */
    ResourceBranch branch(TransactionId transaction);

    /**
     * Returns the transactions whose branches the resource lists as prepared.
     *
     * @throws org.springframework.dao.DataAccessException if the resource cannot be queried at the moment
     */
    Set<TransactionId> prepared();

    /**
     * Deletes the records of transactions at or below the given horizon, except those whose branch is still prepared.
     *
     * @param horizon the upper bound of forgotten ids, 40 characters long
     * @throws org.springframework.dao.DataAccessException if the records cannot be deleted at the moment
     */
    void forget(String horizon);
}
