package io.assent.benchmarks.load;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Thread-safe counts and latencies of the attempts in one window. */
public final class Tally {

    private static final int DIGITS = 3;

    private final Map<String, LongAdder> statuses = new ConcurrentHashMap<>();
    private final Histogram committed = new ConcurrentHistogram(DIGITS);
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
        } else if (attempt.isRejected()) {
            rejected.recordValue(nanos);
        }
    }

    /** Counts a result that has no latency, such as a dropped arrival. */
    public void increment(String status) {
        statuses.computeIfAbsent(status, _ -> new LongAdder()).increment();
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

    /** Formats the number of failed attempts by result label. */
    public String describeFailures() {
        return describeFailures(List.of(this));
    }

    /** Formats the total number of failed attempts by result label. */
    public static String describeFailures(List<Tally> tallies) {
        Map<String, Long> all = new TreeMap<>();
        tallies.forEach(tally -> tally.failures().forEach((label, count) -> all.merge(label, count, Long::sum)));
        return all.isEmpty()
                ? "none"
                : all.entrySet().stream()
                        .map(entry -> String.format(Locale.ROOT, "%s (%,d)", entry.getKey(), entry.getValue()))
                        .collect(Collectors.joining(", "));
    }

    /** Returns the latency of the committed attempts. */
    public Latency latency() {
        return Latency.of(committed);
    }

    /** Returns the latency of the rejected attempts. */
    public Latency rejectionLatency() {
        return Latency.of(rejected);
    }
}
