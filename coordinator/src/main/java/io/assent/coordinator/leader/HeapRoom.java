package io.assent.coordinator.leader;

/**
 * Tells how much more this node's heap can hold. Garbage does not count, so a method may block for a garbage collection
 * before it returns false.
 */
public interface HeapRoom {

    /** Returns whether the given number of bytes fits beside the live data. */
    boolean fits(long bytes);

    /** Returns whether live data takes at most the given percentage of the heap's capacity for long-lived data. */
    boolean isAtMost(int percent);

    /** Makes a shortage known to the {@link Capacity} now, because a burst can fill the heap between two checks. */
    void detectShortage();
}
