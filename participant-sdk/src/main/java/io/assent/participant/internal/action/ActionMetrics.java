package io.assent.participant.internal.action;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Publishes {@code assent.participant.actions} by state, and {@code assent.participant.actions.age}. */
public record ActionMetrics(List<ActionWorker> workers) implements MeterBinder {

    @Override
    public void bindTo(MeterRegistry registry) {
        workers.forEach(worker -> bind(worker, registry));
    }

    private static void bind(ActionWorker worker, MeterRegistry registry) {
        Tags tags = Tags.of("participant", worker.participant());
        Gauge.builder("assent.participant.actions", worker, w -> w.status().pending())
                .description("Actions in the journal that all instances of the participant share")
                .tags(tags.and("state", "pending"))
                .register(registry);
        Gauge.builder("assent.participant.actions", worker, w -> w.status().failed())
                .description("Actions in the journal that all instances of the participant share")
                .tags(tags.and("state", "failed"))
                .register(registry);
        TimeGauge.builder(
                        "assent.participant.actions.age",
                        worker,
                        TimeUnit.MILLISECONDS,
                        w -> w.status().oldestAge().toMillis())
                .description("Age of the oldest pending or failed action")
                .tags(tags)
                .register(registry);
    }
}
