package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;

/** Tells operators of a contradiction that the log cannot store as a heuristic outcome (rule L15). */
@FunctionalInterface
public interface Contradictions {

    /**
     * Records that this node has met two outcomes. Any thread may call this method, which does not block.
     *
     * @param message full sentences that name both outcomes and their sources
     */
    void add(TransactionId transaction, String message);
}
