package io.assent.benchmarks.load;

import java.util.Arrays;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;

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

    /** Returns the first event at or after the given moment. */
    public OptionalLong firstFrom(long from) {
        return moments.stream()
                .mapToLong(moment -> moment - from)
                .filter(offset -> offset >= 0)
                .sorted()
                .map(offset -> from + offset)
                .findFirst();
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

    /**
     * Returns the longest gap that overlaps the window, in nanoseconds and including its parts outside the window. The
     * time before the first event is no gap. The time after the last one counts up to the end of the window.
     *
     * @return the gap, or empty if there is no event up to the end of the window
     */
    public OptionalLong longestGapTouching(long from, long to) {
        long length = to - from;
        long[] all =
                moments.stream().mapToLong(moment -> moment - from).sorted().toArray();
        return IntStream.range(0, all.length)
                .filter(i -> all[i] <= length && (i + 1 == all.length || all[i + 1] > 0))
                .mapToLong(i -> (i + 1 == all.length ? length : all[i + 1]) - all[i])
                .max();
    }
}
