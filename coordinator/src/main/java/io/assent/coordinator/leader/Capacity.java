package io.assent.coordinator.leader;

import java.util.Optional;

/**
 * Tells a group's leader whether there is enough heap and disk space for new transactions. Called on the group's event
 * loop, so it must not block.
 */
public interface Capacity {

    /** Returns the shortage for which a new transaction must be rejected, if any, and counts that rejection. */
    Optional<LeaderResponse.Shortage> admit(int group);

    /** Returns whether this node is short of heap, in which case the leader discards its caches. */
    boolean isHeapShort();
}
