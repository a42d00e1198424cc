package io.assent.coordinator.leader;

import java.util.List;
import java.util.Optional;

/** Provides access to the replicated logs hosted on this node. */
public interface Logs {

    /**
     * Returns the logs of the hosted groups, ordered by group number. A group keeps its instance for as long as this node
     * hosts it.
     */
    List<Log> hosted();

    /** Returns the hosted logs except those that a change of the cluster is creating, adding or removing. */
    default List<Log> established() {
        return hosted();
    }

    /** Returns whether this node is new and the cluster has not accepted it yet. */
    default boolean awaitsAdmission() {
        return false;
    }

    /** Returns whether this node is a member, has caught up since startup, and has no lost acceptor still in use. */
    default boolean isReady() {
        return !awaitsAdmission()
                && established().stream().allMatch(log -> log.status().caughtUp() && !log.awaitsAcceptorReplacement());
    }

    /** Returns the log of a group, or an empty result if this node does not host that group. */
    default Optional<Log> of(int group) {
        return hosted().stream().filter(log -> log.state().group() == group).findFirst();
    }
}
