package io.assent.participant.internal.xa.branch;

import io.assent.protocol.participant.Notice;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Publishes a participant's metrics: {@code assent.participant.branches} by state, {@code assent.indoubt.age} for the
 * oldest in-doubt branch, and {@code assent.participant.notices} by kind.
 */
public record BranchMetrics(BranchRegistry branches, NoticeCounters notices) implements MeterBinder {

    @Override
    public void bindTo(MeterRegistry registry) {
        Tags tags = Tags.of("participant", branches.participant());
        Gauge.builder("assent.participant.branches", branches, BranchRegistry::countWorking)
                .description("Branches that this instance currently holds")
                .tags(tags.and("state", "working"))
                .register(registry);
        Gauge.builder("assent.participant.branches", branches, BranchRegistry::countPrepared)
                .description("Branches that this instance currently holds")
                .tags(tags.and("state", "prepared"))
                .register(registry);
        TimeGauge.builder(
                        "assent.indoubt.age",
                        branches,
                        TimeUnit.MILLISECONDS,
                        b -> b.longestInDoubt().toMillis())
                .description("Time that the oldest prepared branch has been waiting for its outcome")
                .tags(tags)
                .register(registry);
        for (Notice notice : Notice.values()) {
            FunctionCounter.builder("assent.participant.notices", notices, counters -> counters.count(notice))
                    .description("Unexpected protocol messages and branch outcomes")
                    .tags(tags.and("kind", notice.name().toLowerCase(Locale.ROOT), "alert", "" + notice.isAlert()))
                    .register(registry);
        }
    }
}
