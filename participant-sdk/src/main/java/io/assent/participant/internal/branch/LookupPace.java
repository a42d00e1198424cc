package io.assent.participant.internal.branch;

import io.assent.participant.Deadline;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Schedules the outcome lookups of a prepared branch, with an initial delay and backoff. Thread-safe. */
final class LookupPace {

    private final Duration first;
    private final Duration longest;
    private long inDoubtSince;
    private Duration pause;
    private @Nullable Deadline next;

    LookupPace(Duration first, Duration longest) {
        this.first = first;
        this.longest = longest;
        this.pause = first;
    }

    /** Starts the schedule when the branch becomes prepared. */
    synchronized void start() {
        inDoubtSince = System.nanoTime();
        next = Deadline.in(first);
    }

    /** Makes a lookup due immediately, for a prepared branch that this process has just discovered. */
    synchronized void hurry() {
        next = Deadline.in(Duration.ZERO);
    }

    /** Returns how long the branch has been prepared, as far as this process knows. */
    synchronized Duration age() {
        return next == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - inDoubtSince);
    }

    /** Returns whether a lookup is due, and if so schedules the next one. */
    synchronized boolean isDue() {
        if (next == null || !next.isOver()) {
            return false;
        }
        next = Deadline.in(pause.plusMillis(ThreadLocalRandom.current().nextLong(pause.toMillis() / 4 + 1)));
        pause = pause.multipliedBy(2).compareTo(longest) < 0 ? pause.multipliedBy(2) : longest;
        return true;
    }
}
