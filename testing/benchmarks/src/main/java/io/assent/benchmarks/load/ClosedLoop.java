package io.assent.benchmarks.load;

import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A fixed number of callers, each of which starts an attempt when its previous one ends. The loop runs until it is
 * closed. Measurement windows are taken while it runs, so in-flight attempts at their edges cancel out.
 */
public final class ClosedLoop implements AutoCloseable {

    private static final Duration TO_END = Duration.ofSeconds(90);

    private final Workload workload;
    private final Observer observer;
    private final ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicLong running = new AtomicLong();
    private volatile Tally tally;
    private volatile boolean stopped;

    /** A listener for completed attempts. */
    public interface Observer {

        /** Does nothing. */
        Observer NONE = (attempt, ended) -> {};

        /** Called concurrently when an attempt ends, with the {@link System#nanoTime} of its end. */
        void ended(Attempt attempt, long ended);
    }

    /** Starts the callers. */
    public ClosedLoop(Workload workload, int callerCount, Observer observer) {
        this(workload, callerCount, observer, new Tally());
    }

    private ClosedLoop(Workload workload, int callerCount, Observer observer, Tally tally) {
        this.tally = tally;
        this.workload = workload;
        this.observer = observer;
        running.set(callerCount);
        for (int i = 0; i < callerCount; i++) {
            callers.execute(this::call);
        }
    }

    private void call() {
        try {
            while (!stopped) {
                long begun = System.nanoTime();
                Attempt attempt = workload.attempt(numbers.getAndIncrement());
                long ended = System.nanoTime();
                tally.add(attempt, ended - begun);
                observer.ended(attempt, ended);
            }
        } finally {
            running.decrementAndGet();
        }
    }

    /** Lets the callers run for the given duration. */
    public void runFor(Duration time) {
        Polling.pause(time);
    }

    /** Measures a window that starts now. */
    public Measured window(Duration time, Probe probe) {
        return measureDuring(() -> Polling.pause(time), probe);
    }

    /** Measures a window that starts now and ends when the given action returns. */
    public Measured measureDuring(Runnable awaitEnd, Probe probe) {
        Map<String, Double> before = probe.read();
        tally = new Tally();
        long begin = System.nanoTime();
        awaitEnd.run();
        Tally counted = tally;
        tally = new Tally();
        long nanos = System.nanoTime() - begin;
        return Measured.between(counted, nanos, before, probe.read());
    }

    /** Runs a loop for the given duration without measuring it. */
    public static void warmUp(Workload workload, int callerCount, Duration time) {
        burst(workload, callerCount, time, new Tally());
    }

    /** Runs a loop for the given duration, and adds all of its attempts to the tally. */
    public static void burst(Workload workload, int callerCount, Duration time, Tally tally) {
        try (ClosedLoop loop = new ClosedLoop(workload, callerCount, Observer.NONE, tally)) {
            loop.runFor(time);
        }
    }

    /** Starts a loop, measures one window and closes the loop. */
    public static Measured run(Workload workload, int callerCount, Duration warmUp, Duration time, Probe probe) {
        try (ClosedLoop loop = new ClosedLoop(workload, callerCount, Observer.NONE)) {
            loop.runFor(warmUp);
            return loop.window(time, probe);
        }
    }

    /** Waits for every caller to finish its current attempt. */
    @Override
    public void close() {
        stopped = true;
        Polling.untilPresent(
                "Completion of the last attempts",
                TO_END,
                Duration.ofMillis(2),
                () -> running.get() == 0 ? Optional.of(true) : Optional.empty());
        callers.close();
    }
}
