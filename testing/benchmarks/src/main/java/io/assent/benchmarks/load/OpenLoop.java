package io.assent.benchmarks.load;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Starts attempts at a fixed rate, regardless of earlier ones. Latency is measured from the scheduled start time, which
 * avoids coordinated omission.
 */
public final class OpenLoop {

    /** The result label of an attempt that was dropped because the in-flight limit was reached. */
    public static final String NOT_SENT = "not sent: too many in flight";

    private static final long TO_END_SECONDS = 90;

    private final Workload workload;
    private final double rate;
    private final int maxInFlight;

    /**
     * Creates a loop.
     *
     * @param rate the number of arrivals per second
     * @param maxInFlight the in-flight limit; further arrivals are counted but not sent
     */
    public OpenLoop(Workload workload, double rate, int maxInFlight) {
        this.workload = workload;
        this.rate = rate;
        this.maxInFlight = maxInFlight;
    }

    /**
     * The results of a run.
     *
     * @param window the measurements of the attempts that arrived after the warm-up
     * @param finished the commit times
     * @param from the start of the window, as a {@link System#nanoTime} value
     * @param to the end of the window
     */
    public record Result(Measured window, Timeline finished, long from, long to) {

        /** Returns the commits per second during the window, regardless of arrival time. */
        public double goodput() {
            return finished.countBetween(from, to) / window.seconds();
        }
    }

    /** Runs the loop and waits for the attempts in flight. */
    public Result run(Duration warmUp, Duration time) {
        Run run = new Run();
        long begin = System.nanoTime();
        long from = begin + warmUp.toNanos();
        long to = from + time.toNanos();
        for (long number = 0; ; number++) {
            long intended = begin + (long) (number * 1e9 / rate);
            if (intended - to >= 0) {
                break;
            }
            sleepUntil(intended);
            run.arrive(number, intended, intended - from >= 0);
        }
        sleepUntil(to);
        run.awaitEnd();
        return new Result(new Measured(run.tally, (to - from) / 1e9, Map.of()), run.finished, from, to);
    }

    private static void sleepUntil(long moment) {
        long left = moment - System.nanoTime();
        while (left > 0) {
            LockSupport.parkNanos(left);
            left = moment - System.nanoTime();
        }
    }

    private final class Run {

        private final Tally tally = new Tally();
        private final Timeline finished = new Timeline();
        private final Semaphore places = new Semaphore(maxInFlight);
        private final ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor();

        void arrive(long number, long intended, boolean counted) {
            if (!places.tryAcquire()) {
                if (counted) {
                    tally.increment(NOT_SENT);
                }
                return;
            }
            callers.execute(() -> {
                try {
                    attempt(number, intended, counted);
                } finally {
                    places.release();
                }
            });
        }

        private void attempt(long number, long intended, boolean counted) {
            Attempt attempt = workload.attempt(number);
            long ended = System.nanoTime();
            if (attempt.isCommitted()) {
                finished.add(ended);
            }
            if (counted) {
                tally.add(attempt, ended - intended);
            }
        }

        void awaitEnd() {
            try {
                if (!places.tryAcquire(maxInFlight, TO_END_SECONDS, TimeUnit.SECONDS)) {
                    tally.increment("not ended after " + TO_END_SECONDS + " s");
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            callers.shutdownNow();
        }
    }
}
