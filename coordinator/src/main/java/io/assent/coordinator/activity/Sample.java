package io.assent.coordinator.activity;

import io.assent.coordinator.operations.TransactionMetrics;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The transaction counts and commit durations of a period. Nodes send samples to each other as JSON.
 *
 * @param aborted the number of aborts by the value of the meter's {@code reason} tag
 * @param causes the number of aborts by cause, or null in the sample of a node that does not count them
 */
record Sample(
        long committed,
        Map<String, Long> aborted,
        @Nullable Map<String, Long> causes,
        Histogram commit,
        Histogram voting,
        Histogram decision,
        Histogram acknowledgement) {

    static final Sample EMPTY =
            new Sample(0, Map.of(), Map.of(), Histogram.EMPTY, Histogram.EMPTY, Histogram.EMPTY, Histogram.EMPTY);

    /** Reads this node's totals since it started, without causes. */
    static Sample read(MeterRegistry meters) {
        long committed = meters.find(TransactionMetrics.TRANSACTIONS).tag("outcome", "committed").counters().stream()
                .mapToLong(counter -> (long) counter.count())
                .sum();
        Map<String, Long> aborted = new HashMap<>();
        for (Counter counter : meters.find(TransactionMetrics.TRANSACTIONS)
                .tag("outcome", "aborted")
                .counters()) {
            String reason = Objects.requireNonNullElse(counter.getId().getTag("reason"), TransactionMetrics.NONE);
            aborted.merge(reason, (long) counter.count(), Long::sum);
        }
        return new Sample(
                committed,
                aborted,
                Map.of(),
                sum(meters.find(TransactionMetrics.COMMIT_LATENCY).timers().stream()),
                readPhases(meters, "preparing", "delegated"),
                readPhases(meters, "deciding", "delegating", "recording"),
                readPhases(meters, "pre_committing", "committing"));
    }

    private static Histogram readPhases(MeterRegistry meters, String... phases) {
        return sum(Stream.of(phases)
                .flatMap(phase -> meters.find(TransactionMetrics.PHASE).tag("phase", phase).timers().stream()));
    }

    private static Histogram sum(Stream<Timer> timers) {
        return timers.map(timer -> toHistogram(timer.takeSnapshot())).reduce(Histogram.EMPTY, Histogram::plus);
    }

    /** Converts the cumulative buckets of the Prometheus registry. Without that registry, a timer has no buckets. */
    private static Histogram toHistogram(HistogramSnapshot snapshot) {
        Map<Long, Long> counts = new HashMap<>();
        long counted = 0;
        long bound = 0;
        for (CountAtBucket bucket : snapshot.histogramCounts()) {
            bound = (long) bucket.bucket(TimeUnit.MICROSECONDS);
            counts.merge(bound, (long) bucket.count() - counted, Long::sum);
            counted = (long) bucket.count();
        }
        // Longer durations count towards the last bucket. A snapshot is not atomic, so its count alone does not prove
        // that there were any.
        if (bound > 0 && snapshot.max(TimeUnit.MICROSECONDS) > bound) {
            counts.merge(bound, Math.max(0, snapshot.count() - counted), Long::sum);
        }
        return new Histogram(counts);
    }

    Sample plus(Sample other) {
        return new Sample(
                committed + other.committed,
                Counts.sum(aborted, other.aborted),
                Counts.sum(knownCauses(), other.knownCauses()),
                commit.plus(other.commit),
                voting.plus(other.voting),
                decision.plus(other.decision),
                acknowledgement.plus(other.acknowledgement));
    }

    Map<String, Long> knownCauses() {
        return causes == null ? Map.of() : causes;
    }

    /** Returns the sample of the period since the earlier totals, in which the given causes were counted. */
    Sample since(Sample earlier, Map<String, Long> causesOfPeriod) {
        return new Sample(
                committed - earlier.committed,
                Counts.increase(earlier.aborted, aborted),
                causesOfPeriod,
                commit.minus(earlier.commit),
                voting.minus(earlier.voting),
                decision.minus(earlier.decision),
                acknowledgement.minus(earlier.acknowledgement));
    }
}
