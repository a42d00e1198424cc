package io.assent.coordinator.leader;

import java.util.List;

/**
 * Receives transaction events as they happen, for live streaming.
 *
 * <p>Called on the group's event loop. Implementations must not block or throw.
 */
public interface LiveEvents {

    /** Returns whether there are any subscribers. While there are none, {@link #add} is not called. */
    boolean isHeard();

    /** Publishes one or more new events of a transaction. */
    void add(Transaction transaction, List<Timeline.Event> events);
}
