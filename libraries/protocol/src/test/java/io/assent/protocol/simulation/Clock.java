package io.assent.protocol.simulation;

/**
 * Simulates the clocks of one process. The wall clock has an offset and can jump. The monotonic clock, which measures
 * timeouts, never jumps but can run fast or slow.
 */
final class Clock {

    private static final long START = 1_000_000_000;

    private final Scheduler scheduler;
    private final long offset;
    private long jumped;
    private double rate = 1;

    Clock(Scheduler scheduler, long offset) {
        this.scheduler = scheduler;
        this.offset = offset;
    }

    /** Returns the wall clock time. */
    long wall() {
        return START + scheduler.now() + offset + jumped;
    }

    /** Sets the error of the wall clock, and returns whether the clock jumped forwards. */
    boolean set(long wrong) {
        boolean forwards = wrong > jumped;
        jumped = wrong;
        return forwards;
    }

    void drift(double newRate) {
        rate = newRate;
    }

    /** Converts a duration on this monotonic clock to simulation time. */
    long lasts(long time) {
        return rate == 1 ? time : Math.round(time / rate);
    }

    boolean drifts() {
        return rate != 1;
    }

    /** Undoes jumps and drift. */
    void heal() {
        jumped = 0;
        rate = 1;
    }
}
