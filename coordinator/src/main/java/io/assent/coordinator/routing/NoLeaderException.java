package io.assent.coordinator.routing;

import org.jspecify.annotations.Nullable;

/** Thrown when the leader of a group could not be reached in time. The request can be retried at any node. */
public final class NoLeaderException extends RuntimeException {

    private final @Nullable String leader;

    /**
     * Creates an exception for the given group.
     *
     * @param group the group number
     * @param leader the base URL of the presumed leader, or {@code null}
     */
    public NoLeaderException(int group, @Nullable String leader) {
        super("No leader of group " + group + " is reachable from this node", null, false, false);
        this.leader = leader;
    }

    /** Returns the base URL of the presumed leader, or {@code null} if none is known. */
    public @Nullable String leader() {
        return leader;
    }
}
