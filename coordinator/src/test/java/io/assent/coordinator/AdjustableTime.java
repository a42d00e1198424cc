package io.assent.coordinator;

import io.assent.coordinator.leader.SteadyClock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.springframework.beans.BeanUtils;

/** A time source that follows real time, and that a test can pause and move forward. */
final class AdjustableTime {

    private boolean paused;
    private long offsetNanos;

    /** Creates a coordinator clock that reads this time source. */
    SteadyClock newClock() throws NoSuchMethodException {
        LongSupplier source = this::nanos;
        return BeanUtils.instantiateClass(
                SteadyClock.class.getDeclaredConstructor(long.class, LongSupplier.class),
                System.currentTimeMillis(),
                source);
    }

    synchronized void pause() {
        offsetNanos = nanos();
        paused = true;
    }

    synchronized void resume() {
        offsetNanos = nanos() - System.nanoTime();
        paused = false;
    }

    synchronized void advanceMillis(long millis) {
        offsetNanos += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private synchronized long nanos() {
        return paused ? offsetNanos : System.nanoTime() + offsetNanos;
    }
}
