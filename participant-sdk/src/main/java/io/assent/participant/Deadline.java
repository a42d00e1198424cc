package io.assent.participant;

import java.time.Duration;

/**
 * A deadline on this process's monotonic clock. It is unaffected by wall-clock changes and has no meaning in another
 * process.
 */
public final class Deadline {

    private final long nanoTime;

    private Deadline(long nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Returns a deadline that expires after the given duration.
     *
     * @param time the duration, at most a few years
     */
    public static Deadline in(Duration time) {
        return new Deadline(System.nanoTime() + time.toNanos());
    }

    /** Returns a deadline that is later than this one by the given duration. */
    public Deadline plus(Duration time) {
        return new Deadline(nanoTime + time.toNanos());
    }

    /** Returns the remaining time, which is never negative. */
    public Duration left() {
        return Duration.ofNanos(Math.max(0, nanoTime - System.nanoTime()));
    }

    /** Returns whether the deadline has expired. */
    public boolean isOver() {
        return nanoTime - System.nanoTime() <= 0;
    }
}
