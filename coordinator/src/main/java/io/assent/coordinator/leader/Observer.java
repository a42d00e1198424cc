package io.assent.coordinator.leader;

import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.pause.PauseQueue;

/** Receives transaction lifecycle events for metrics. Called on the group's event loop, so it must not block. */
public interface Observer {

    /** Called when a transaction leaves the leader's table with an outcome. */
    void ended(Transaction transaction);

    /** Called when a transaction leaves a phase, with the time that it spent there. */
    void left(Phase phase, long nanos);

    /** Called when a commit completes, with the time since the commit request or since this leader adopted it. */
    void committed(long nanos);

    /** Called when this leader adopts a transaction that an earlier leader began. */
    void adopted(Transaction transaction);

    /** Called when a commit pause ends, with the time for which it has held commits. */
    void paused(PauseQueue.Ending ending, long millis);
}
