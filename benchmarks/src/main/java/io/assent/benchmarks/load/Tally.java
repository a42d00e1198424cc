package io.assent.benchmarks.load;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Thread-safe counts and latencies of the attempts in one window. */
public final class Tally {

    private static final int DIGITS = 3;

    private final Map<String, LongAdder> statuses = new ConcurrentHashMap<>();
    private final Histogram committed = new ConcurrentHistogram(DIGITS);
    private final Histogram lastSteps = new ConcurrentHistogram(DIGITS);
    private final Histogram rejected = new ConcurrentHistogram(DIGITS);

    /**
     * Records an attempt.
     *
     * @param nanos its latency, measured from the scheduled start
     */
    public void add(Attempt attempt, long nanos) {
        statuses.computeIfAbsent(attempt.status(), status -> new LongAdder()).increment();
        if (attempt.isCommitted()) {
            committed.recordValue(nanos);
            lastSteps.recordValue(attempt.lastStepNanos());
        } else if (attempt.isRejected()) {
            rejected.recordValue(nanos);
        }
    }

    /** Counts a result that has no latency, such as a dropped arrival. */
    public void increment(String status) {
        statuses.computeIfAbsent(status, unused -> new LongAdder()).increment();
    }

    /** Returns the number of committed attempts. */
    public long committed() {
        return count(Attempt.COMMITTED);
    }

    /** Returns the number of attempts with the given result label. */
    public long count(String status) {
        LongAdder adder = statuses.get(status);
        return adder == null ? 0 : adder.sum();
    }

    /** Returns the number of failed attempts by result label. */
    public Map<String, Long> failures() {
        Map<String, Long> failures = new TreeMap<>();
        statuses.forEach((status, count) -> {
            if (!status.equals(Attempt.COMMITTED)) {
                failures.put(status, count.sum());
            }
        });
        return failures;
    }

    /** Returns the latency of the committed attempts. */
    public Latency latency() {
        return Latency.of(committed);
    }

    /** Returns the latency of the last request of each committed attempt. */
    public Latency lastStepLatency() {
        return Latency.of(lastSteps);
    }

    /** Returns the latency of the rejected attempts. */
    public Latency rejectionLatency() {
        return Latency.of(rejected);
    }
}
