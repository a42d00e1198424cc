package io.assent.coordinator.leader;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A clock in epoch milliseconds that never jumps or runs backwards. It reads the wall clock once and then advances with
 * the monotonic clock.
 *
 * <p>A wrong start affects timestamps and timeouts, but neither outcomes nor {@linkplain RetentionCheck retention}.
 */
public final class SteadyClock {

    private final LongSupplier nanos;
    private final long startMillis;
    private final long startNanos;

    /** Creates a clock that starts at the current wall-clock time. */
    public SteadyClock() {
        this(System.currentTimeMillis(), System::nanoTime);
    }

    /**
     * Creates a clock with an explicit start time and time source.
     *
     * @param startMillis the initial time in epoch milliseconds
     * @param nanos the monotonic time source
     */
    SteadyClock(long startMillis, LongSupplier nanos) {
        this.nanos = nanos;
        this.startMillis = startMillis;
        startNanos = nanos.getAsLong();
    }

    /** Returns nanoseconds since an arbitrary origin, for measuring durations. */
    long nanos() {
        return nanos.getAsLong();
    }

    /** Returns the current time in epoch milliseconds. */
    public long millis() {
        return startMillis + TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - startNanos);
    }
}
