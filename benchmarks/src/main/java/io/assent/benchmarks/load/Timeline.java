package io.assent.benchmarks.load;

import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A thread-safe collection of event times, as {@link System#nanoTime} values. */
public final class Timeline {

    private final Queue<Long> moments = new ConcurrentLinkedQueue<>();

    /** Records an event. */
    public void add(long nanoTime) {
        moments.add(nanoTime);
    }

    /** Returns the number of events in the window. */
    public long countBetween(long from, long to) {
        return moments.stream()
                .filter(moment -> moment - from >= 0 && moment - to < 0)
                .count();
    }

    /** Returns the nanoseconds from the start of the window to its last event, or zero if it has none. */
    public long lastBetween(long from, long to) {
        return moments.stream()
                .filter(moment -> moment - from >= 0 && moment - to < 0)
                .mapToLong(moment -> moment - from)
                .max()
                .orElse(0);
    }

    /** Returns the longest gap between events, in nanoseconds. The window's edges count as events. */
    public long longestGap(long from, long to) {
        long[] inside = moments.stream()
                .mapToLong(moment -> moment - from)
                .filter(moment -> moment >= 0 && moment <= to - from)
                .sorted()
                .toArray();
        long[] all = Arrays.copyOf(inside, inside.length + 1);
        all[inside.length] = to - from;
        long longest = 0;
        long previous = 0;
        for (long moment : all) {
            longest = Math.max(longest, moment - previous);
            previous = moment;
        }
        return longest;
    }
}
