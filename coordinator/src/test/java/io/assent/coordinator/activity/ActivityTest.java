package io.assent.coordinator.activity;

import static io.assent.coordinator.activity.ActivityRecorder.INTERVALS;
import static io.assent.coordinator.activity.ActivityRecorder.INTERVAL_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.activity.ActivityRecorder.NodeActivity;
import io.assent.coordinator.operations.AbortCauseCounts;
import io.assent.protocol.api.ActivityView;
import io.assent.protocol.api.ActivityView.AbortCount;
import io.assent.protocol.api.ActivityView.CauseCount;
import io.assent.protocol.api.ActivityView.Interval;
import io.assent.protocol.api.ActivityView.Latency;
import io.assent.protocol.api.MissingNodeView;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests how the transaction counts and latencies of each node are sampled and merged into one time series for the
 * cluster.
 */
class ActivityTest {

    private static final long START = Instant.parse("2026-01-01T12:00:00Z").toEpochMilli();

    private final Node first = new Node();
    private final Node second = new Node();

    private static final class Node {
        private final MeterRegistry meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        private final AbortCauseCounts causes = new AbortCauseCounts();
        private final ActivityRecorder recorder = new ActivityRecorder(meters, causes);

        void finish(int count, String outcome, String reason) {
            meters.counter("assent.transactions", "outcome", outcome, "reason", reason)
                    .increment(count);
        }

        void decide(int count, Duration duration) {
            Timer timer = Timer.builder("assent.phase")
                    .tag("phase", "deciding")
                    .publishPercentileHistogram()
                    .maximumExpectedValue(Duration.ofMinutes(1))
                    .register(meters);
            for (int i = 0; i < count; i++) {
                timer.record(duration);
            }
        }
    }

    private ActivityView mergeAt(long now, MissingNodeView... missing) {
        return ActivityController.merge(
                List.of(first.recorder.snapshot(), second.recorder.snapshot()), List.of(missing), now);
    }

    private Latency decisionLatencyAt(long now) {
        return Objects.requireNonNull(mergeAt(now).intervals().getLast().decision());
    }

    @Test
    void outcomesOfTheLastMinuteOmitEarlierIntervals() {
        first.finish(7, "committed", "none");
        first.causes.add("stock: 503");
        first.recorder.sampleAt(START);
        first.finish(1, "committed", "none");
        first.recorder.sampleAt(START + 5_000);

        assertThat(first.recorder.lastMinute(START + 59_999))
                .isEqualTo(new RecentOutcomes(8, Map.of("stock: 503", 1L)));
        assertThat(first.recorder.lastMinute(START + 60_000)).isEqualTo(new RecentOutcomes(1, Map.of()));
    }

    @Test
    void sumsTheCountsOfAllNodesAndRanksAbortReasons() {
        first.finish(7, "committed", "none");
        first.finish(2, "aborted", "timeout");
        first.finish(2, "aborted", "vote_no");
        second.finish(3, "committed", "none");
        second.finish(1, "aborted", "vote_no");
        second.finish(1, "aborted", "none");
        first.recorder.sampleAt(START - 3);
        second.recorder.sampleAt(START + 400);

        ActivityView view = mergeAt(START + 1_000);

        assertThat(view.intervals())
                .hasSize(INTERVALS)
                .endsWith(new Interval("2026-01-01T12:00:00Z", 2, 10, 6, null, null, null, null));
        assertThat(view.abortReasons())
                .containsExactly(new AbortCount("VOTE_NO", 3), new AbortCount("TIMEOUT", 2), new AbortCount(null, 1));
    }

    @Test
    void ranksTheCausesOfAllNodesAndIntervalsAndLimitsTheirNumber() {
        first.causes.add("stock: 409");
        first.recorder.sampleAt(START - INTERVAL_MILLIS);
        first.causes.add("stock: 409");
        for (int order = 0; order < 1_000; order++) {
            first.causes.add("shop: order " + order);
        }
        first.causes.add("stock: 409");
        second.causes.add("stock: 409");
        second.causes.add("depot: no response");
        first.recorder.sampleAt(START);
        second.recorder.sampleAt(START);

        assertThat(first.recorder.snapshot().samples().get(START).causes()).hasSize(AbortCauseCounts.MAX_CAUSES);
        assertThat(mergeAt(START + 1_000).abortCauses())
                .hasSize(AbortCauseCounts.MAX_CAUSES)
                .startsWith(new CauseCount("stock: 409", 4), new CauseCount("depot: no response", 1));
    }

    @Test
    void countsTheAbortsOfANodeThatReportsNoCauses() {
        String none = "{\"counts\":{}}";
        NodeActivity earlierRelease = JsonMapper.shared().readValue("""
                {"samples": {"%d": {"committed": 0, "aborted": {"initiator": 2},
                    "commit": %s, "voting": %<s, "decision": %<s, "acknowledgement": %<s}}}
                """.formatted(START, none), NodeActivity.class);

        ActivityView view = ActivityController.merge(List.of(earlierRelease), List.of(), START + 1_000);

        assertThat(view.abortReasons()).containsExactly(new AbortCount("INITIATOR", 2));
        assertThat(view.abortCauses()).isEmpty();
    }

    @Test
    void computesPercentilesOverAllNodesAndOnlyFromTheInterval() {
        first.decide(1_000, Duration.ofSeconds(20));
        first.recorder.sampleAt(START - INTERVAL_MILLIS);
        first.decide(95, Duration.ofMillis(10));
        second.decide(5, Duration.ofMillis(500));
        first.recorder.sampleAt(START);
        second.recorder.sampleAt(START);

        Latency latency = decisionLatencyAt(START + 1_000);

        assertThat(latency.medianMillis()).isBetween(10.0, 13.0);
        assertThat(latency.p99Millis()).isBetween(500.0, 650.0);
    }

    @Test
    void reportsALatencyAboveTheLastHistogramBucketAsThatBucketsLimit() {
        first.decide(1, Duration.ofHours(1));
        first.recorder.sampleAt(START);

        assertThat(decisionLatencyAt(START + 1_000)).isEqualTo(new Latency(60_000, 60_000));
    }

    @Test
    void reportsHowManyNodesCoverEachInterval() {
        first.recorder.sampleAt(START - INTERVAL_MILLIS);
        first.recorder.sampleAt(START);
        second.recorder.sampleAt(START);
        // The second node has not sampled this interval yet, so it must not be reported.
        first.recorder.sampleAt(START + INTERVAL_MILLIS);

        ActivityView view = mergeAt(START + INTERVAL_MILLIS + 10, new MissingNodeView("n3", "unreachable"));

        assertThat(view.nodes()).isEqualTo(3);
        assertThat(view.intervals()).extracting(Interval::nodes).endsWith(0, 1, 2);
    }

    @Test
    void discardsSamplesOlderThanTheReportedIntervals() {
        long now = START;
        for (int i = 0; i < 2 * INTERVALS; i++) {
            now += INTERVAL_MILLIS;
            first.finish(1, "aborted", "timeout");
            first.recorder.sampleAt(now);
        }

        assertThat(first.recorder.snapshot().samples()).hasSize(INTERVALS + 1);
        assertThat(mergeAt(now).abortReasons()).containsExactly(new AbortCount("TIMEOUT", INTERVALS));
    }
}
