package io.assent.coordinator.leader;

import java.time.Duration;

/** Provides a {@link SteadyClock} that runs in real time, and that a test can pause and advance. */
public final class AdjustableClock {

    private boolean paused;
    private long offsetNanos;
    private final SteadyClock clock = new SteadyClock(System.currentTimeMillis(), this::nanos);

    public SteadyClock steadyClock() {
        return clock;
    }

    public long millis() {
        return clock.millis();
    }

    public synchronized void advance(Duration time) {
        offsetNanos += time.toNanos();
    }

    public synchronized void pause() {
        offsetNanos = nanos();
        paused = true;
    }

    public synchronized void resume() {
        offsetNanos = nanos() - System.nanoTime();
        paused = false;
    }

    private synchronized long nanos() {
        return paused ? offsetNanos : System.nanoTime() + offsetNanos;
    }
}
