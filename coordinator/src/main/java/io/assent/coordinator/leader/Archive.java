package io.assent.coordinator.leader;

import java.util.function.Supplier;

/**
 * Stores finished transactions so that they can be queried after the leader has evicted them from memory.
 *
 * <p>Called on the group's event loop. Implementations must not block or throw.
 */
@FunctionalInterface
public interface Archive {

    /**
     * Stores a transaction that has left the leader's table. Called again for the same transaction if an operator later
     * resolves one of its branches.
     *
     * @param timeline supplies the transaction's timeline; may be called on any thread
     */
    void add(Transaction transaction, Supplier<Timeline> timeline);
}
