package io.assent.protocol.cluster;

import io.assent.protocol.state.Horizon;
import org.jspecify.annotations.Nullable;

/**
 * What the leader of a group reports to the {@link Planner}.
 *
 * @param ready whether the group is initialized and its cluster version permits changes
 * @param bytes the size of the group's store on disk
 * @param changed the epoch of the replica change that the leader has found complete, or 0
 * @param exported the epoch of the slot move that the group has completed as its source, or 0
 * @param obstacle a clause that explains what the group's change or move is waiting for, or null
 */
public record GroupReport(
        int group,
        long term,
        boolean ready,
        long bytes,
        Horizon horizon,
        long changed,
        long exported,
        @Nullable String obstacle) {}
