package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Schedules the outcome lookups of a prepared branch, with an initial delay and backoff. Thread-safe. */
final class LookupBackoff {

    private final Duration initialDelay;
    private final Duration maxDelay;
    private long inDoubtSince;
    private Duration delay;
    private @Nullable Deadline nextLookup;

    LookupBackoff(Duration initialDelay, Duration maxDelay) {
        this.initialDelay = initialDelay;
        this.maxDelay = maxDelay;
        this.delay = initialDelay;
    }

    /** Starts the schedule when the branch becomes prepared. */
    synchronized void start() {
        inDoubtSince = System.nanoTime();
        nextLookup = Deadline.in(initialDelay);
    }

    /** Makes a lookup due immediately, for a prepared branch that this process has just discovered. */
    synchronized void makeDue() {
        nextLookup = Deadline.in(Duration.ZERO);
    }

    /** Returns how long the branch has been prepared, as far as this process knows. */
    synchronized Duration age() {
        return nextLookup == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - inDoubtSince);
    }

    /** Returns whether a lookup is due, and if so schedules the next one. */
    synchronized boolean isDue() {
        if (nextLookup == null || !nextLookup.isOver()) {
            return false;
        }
        nextLookup = Deadline.in(delay.plusMillis(ThreadLocalRandom.current().nextLong(delay.toMillis() / 4 + 1)));
        delay = delay.multipliedBy(2).compareTo(maxDelay) < 0 ? delay.multipliedBy(2) : maxDelay;
        return true;
    }
}
