package io.assent.coordinator.leader;

import java.util.List;

/** Who hears what happens to transactions as it happens. Called by the loop: returns at once, and never fails. */
public interface LiveEvents {

    /** Whether anybody listens; while nobody does, {@link #add} is not called. */
    boolean isHeard();

    /** Takes what has just happened to a transaction, at least one thing. */
    void add(Transaction transaction, List<Timeline.Event> events);
}
