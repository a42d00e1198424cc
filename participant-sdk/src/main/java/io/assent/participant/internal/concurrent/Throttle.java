package io.assent.participant.internal.concurrent;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Permits an action, such as a warning, at most once in each interval. This class is thread-safe. */
public record Throttle(Duration interval, AtomicLong next) {

    public Throttle(Duration interval) {
        this(interval, new AtomicLong(System.nanoTime()));
    }

    /** Returns whether the action is due, and if so begins the next interval. */
    public boolean tryAcquire() {
        long due = next.get();
        long now = System.nanoTime();
        return now - due >= 0 && next.compareAndSet(due, now + interval.toNanos());
    }
}
