package io.assent.coordinator.leader;

import java.util.function.Supplier;

/** Who keeps what has ended when the leader forgets it. Called by the loop: returns at once, and never fails. */
@FunctionalInterface
public interface Archive {

    /**
     * Takes a transaction that has left the leader's table; once more when an operator resolves a branch of it later.
     *
     * @param timeline reads what happened to it, on any thread
     */
    void add(Transaction transaction, Supplier<Timeline> timeline);
}
