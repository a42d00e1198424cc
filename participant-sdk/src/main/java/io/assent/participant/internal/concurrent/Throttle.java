package io.assent.participant.internal.concurrent;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Permits an action, such as a warning, at most once in each interval. This class is thread-safe. */
public final class Throttle {

    private final Duration interval;

    /** The value of {@link System#nanoTime} from which the action is permitted again. */
    private final AtomicLong next = new AtomicLong(System.nanoTime());

    /** Creates a throttle that permits the first action at once. */
    public Throttle(Duration interval) {
        this.interval = interval;
    }

    /** Returns whether the action is due, and if so begins the next interval. */
    public boolean tryAcquire() {
        long due = next.get();
        long now = System.nanoTime();
        return now - due >= 0 && next.compareAndSet(due, now + interval.toNanos());
    }
}
