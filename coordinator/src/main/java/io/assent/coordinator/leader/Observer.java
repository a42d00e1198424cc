package io.assent.coordinator.leader;

import io.assent.protocol.coordinator.Phase;

/** Who counts what happens, for metrics; called by the loop, must return at once. */
public interface Observer {

    /** A transaction left the leader's table with this outcome. */
    void ended(Transaction transaction);

    /** A transaction was in this phase for so long. */
    void left(Phase phase, long nanos);

    /** This leader took over a transaction that another one began. */
    void adopted(Transaction transaction);
}
