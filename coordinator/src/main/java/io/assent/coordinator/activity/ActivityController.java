package io.assent.coordinator.activity;

import static io.assent.coordinator.activity.ActivityRecorder.INTERVALS;
import static io.assent.coordinator.activity.ActivityRecorder.INTERVAL_MILLIS;
import static io.assent.coordinator.activity.ActivityRecorder.INTERVAL_SECONDS;

import io.assent.coordinator.activity.ActivityRecorder.NodeActivity;
import io.assent.coordinator.operations.AbortCauseCounts;
import io.assent.coordinator.operations.TransactionMetrics;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.protocol.api.ActivityView;
import io.assent.protocol.api.ActivityView.AbortCount;
import io.assent.protocol.api.ActivityView.CauseCount;
import io.assent.protocol.api.ActivityView.Interval;
import io.assent.protocol.api.ActivityView.Latency;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.wire.ApiPaths;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Serves {@code GET /v1/activity}, which adds up the samples of all nodes. */
@RestController
final class ActivityController {

    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

    /** The time that nodes are given to sample an interval before it is reported. */
    private static final long SAMPLING_GRACE_MILLIS = 1_000;

    private final ActivityRecorder recorder;
    private final OtherNodes otherNodes;

    ActivityController(ActivityRecorder recorder, OtherNodes otherNodes) {
        this.recorder = recorder;
        this.otherNodes = otherNodes;
    }

    @GetMapping(ApiPaths.ACTIVITY)
    ActivityView getClusterActivity(HttpServletRequest request) {
        long now = System.currentTimeMillis();
        var responses = otherNodes.query(IncomingRequest.of(request), NodeActivity.class, NODE_TIMEOUT);
        return merge(responses.after(recorder.snapshot()), responses.missing(), now);
    }

    /** Returns this node's samples to the node that merges them. */
    @Hidden
    @GetMapping(path = ApiPaths.ACTIVITY, headers = Headers.FORWARDED)
    NodeActivity getNodeActivity() {
        return recorder.snapshot();
    }

    static ActivityView merge(List<NodeActivity> nodes, List<MissingNodeView> missing, long now) {
        long lastEnd = (now - SAMPLING_GRACE_MILLIS) / INTERVAL_MILLIS * INTERVAL_MILLIS;
        List<Interval> intervals = new ArrayList<>();
        Map<String, Long> aborted = Map.of();
        Map<String, Long> causes = new HashMap<>();
        for (int age = INTERVALS - 1; age >= 0; age--) {
            long end = lastEnd - age * INTERVAL_MILLIS;
            List<Sample> samples = nodes.stream()
                    .flatMap(node -> Stream.ofNullable(node.samples().get(end)))
                    .toList();
            Sample sum = samples.stream().reduce(Sample.EMPTY, Sample::plus);
            aborted = Counts.sum(aborted, sum.aborted());
            sum.knownCauses().forEach((cause, count) -> causes.merge(cause, count, Long::sum));
            intervals.add(new Interval(
                    Instant.ofEpochMilli(end).toString(),
                    samples.size(),
                    sum.committed(),
                    Counts.total(sum.aborted()),
                    toLatency(sum.commit()),
                    toLatency(sum.voting()),
                    toLatency(sum.decision()),
                    toLatency(sum.acknowledgement())));
        }
        return new ActivityView(
                INTERVAL_SECONDS,
                nodes.size() + missing.size(),
                intervals,
                rank(aborted)
                        .map(reason -> new AbortCount(toCode(reason.getKey()), reason.getValue()))
                        .toList(),
                missing,
                rank(causes)
                        .limit(AbortCauseCounts.MAX_CAUSES)
                        .map(cause -> new CauseCount(cause.getKey(), cause.getValue()))
                        .toList());
    }

    private static @Nullable Latency toLatency(Histogram histogram) {
        return histogram.counts().isEmpty()
                ? null
                : new Latency(histogram.quantileMillis(0.5), histogram.quantileMillis(0.99));
    }

    private static Stream<Map.Entry<String, Long>> rank(Map<String, Long> counts) {
        return counts.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed().thenComparing(Map.Entry::getKey));
    }

    private static @Nullable String toCode(String tag) {
        return tag.equals(TransactionMetrics.NONE) ? null : tag.toUpperCase(Locale.ROOT);
    }
}
