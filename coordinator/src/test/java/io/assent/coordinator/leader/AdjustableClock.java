package io.assent.coordinator.leader;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Provides a {@link SteadyClock} that runs in real time, and that a test can advance instead of waiting. */
public final class AdjustableClock {

    private final AtomicLong offsetNanos = new AtomicLong();
    private final SteadyClock clock =
            new SteadyClock(System.currentTimeMillis(), () -> System.nanoTime() + offsetNanos.get());

    public SteadyClock steadyClock() {
        return clock;
    }

    public long millis() {
        return clock.millis();
    }

    public void advance(Duration time) {
        offsetNanos.addAndGet(time.toNanos());
    }
}
