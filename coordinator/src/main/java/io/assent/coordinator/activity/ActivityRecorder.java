package io.assent.coordinator.activity;

import io.assent.coordinator.operations.AbortCauseCounts;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.LinkedHashMap;
import java.util.Map;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Samples this node's meters at a fixed interval and keeps the most recent samples in memory. Intervals are aligned to
 * the wall clock, so that those of different nodes match.
 */
@Component
@EnableScheduling
public final class ActivityRecorder {

    static final int INTERVAL_SECONDS = 5;
    static final long INTERVAL_MILLIS = INTERVAL_SECONDS * 1000L;

    /** The number of intervals in 15 minutes. */
    static final int INTERVALS = 15 * 60 / INTERVAL_SECONDS;

    /** Includes one extra sample, because the newest is not reported immediately. */
    private static final int CAPACITY = INTERVALS + 1;

    private static final long MINUTE_MILLIS = 60_000;

    private final MeterRegistry meters;
    private final AbortCauseCounts causes;
    private final LinkedHashMap<Long, Sample> samples = new LinkedHashMap<>();
    private Sample previousTotals = Sample.EMPTY;

    /**
     * The recent activity of one node.
     *
     * @param samples the samples by the end of their interval in epoch milliseconds
     */
    record NodeActivity(Map<Long, Sample> samples) {}

    ActivityRecorder(MeterRegistry meters, AbortCauseCounts causes) {
        this.meters = meters;
        this.causes = causes;
    }

    @Scheduled(cron = "*/" + INTERVAL_SECONDS + " * * * * *")
    void sample() {
        sampleAt(System.currentTimeMillis());
    }

    /** Attributes everything since the previous call to the interval whose end is nearest to the given time. */
    synchronized void sampleAt(long epochMillis) {
        long end = (epochMillis + INTERVAL_MILLIS / 2) / INTERVAL_MILLIS * INTERVAL_MILLIS;
        Sample totals = Sample.read(meters);
        samples.merge(end, totals.since(previousTotals, causes.take()), Sample::plus);
        previousTotals = totals;
        if (samples.size() > CAPACITY) {
            samples.pollFirstEntry();
        }
    }

    /** Returns the outcomes of the intervals that have ended within the minute before the given time. */
    public synchronized RecentOutcomes lastMinute(long epochMillis) {
        return samples.entrySet().stream()
                .filter(sample -> sample.getKey() > epochMillis - MINUTE_MILLIS)
                .map(Map.Entry::getValue)
                .map(sample -> new RecentOutcomes(sample.committed(), sample.knownCauses()))
                .reduce(RecentOutcomes.NONE, RecentOutcomes::plus);
    }

    synchronized NodeActivity snapshot() {
        return new NodeActivity(Map.copyOf(samples));
    }
}
