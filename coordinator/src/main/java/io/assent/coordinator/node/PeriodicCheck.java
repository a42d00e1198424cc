package io.assent.coordinator.node;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a check on a platform thread of its own, so that it runs even while other tasks or the virtual threads are
 * stuck. A check that fails is logged and repeated.
 */
public final class PeriodicCheck {

    private static final Logger LOG = LoggerFactory.getLogger(PeriodicCheck.class);

    private final ScheduledExecutorService scheduler;

    public PeriodicCheck(String threadName) {
        scheduler = Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().name(threadName).daemon().factory());
    }

    /** Runs the check now, and again after each interval. */
    public void start(Duration interval, Runnable check) {
        var _ = scheduler.scheduleWithFixedDelay(() -> run(check), 0, interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static void run(Runnable check) {
        try {
            check.run();
        } catch (RuntimeException e) {
            LOG.warn(
                    "A periodic check has failed: thread={}",
                    Thread.currentThread().getName(),
                    e);
        }
    }

    /** Starts no further check. */
    public void stop() {
        scheduler.shutdown();
    }
}
