package io.assent.bank.demo;

import io.assent.participant.Deadline;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits until something is so. */
final class Patience {

    private static final Duration PAUSE = Duration.ofMillis(300);

    private Patience() {}

    /**
     * Waits until the condition holds.
     *
     * @param what the condition, for people
     * @throws DemoException when it does not hold in time
     */
    static void until(String what, Duration atMost, BooleanSupplier condition) {
        if (!within(atMost, condition)) {
            throw new DemoException("After " + atMost.toSeconds() + " s it is still not so: " + what);
        }
    }

    /** Waits until the condition holds, but not longer than this; whether it holds. */
    static boolean within(Duration atMost, BooleanSupplier condition) {
        Deadline until = Deadline.in(atMost);
        while (!condition.getAsBoolean()) {
            if (until.isOver() || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        return true;
    }
}
