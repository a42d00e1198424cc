package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.Delivery.Outbound;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Publishes the delivery metrics: the number of queued messages, and the duration and result of requests. */
final class DeliveryMetrics {

    private static final String REQUESTS = "assent.delivery.requests";
    private static final String QUEUE = "assent.delivery.queue";

    /**
     * The limit on distinct participant tags. Further participants share one, so that clients cannot exhaust memory.
     */
    private static final int MAX_PARTICIPANTS = 1_000;

    private static final String OTHERS = "(others)";

    private final MeterRegistry registry;
    private final Map<String, Map<DeliveryResult.Result, Timer>> timers = new ConcurrentHashMap<>();

    DeliveryMetrics(MeterRegistry registry) {
        this.registry = registry;
    }

    /** Registers the gauge for the number of messages queued in all queues. */
    void registerQueueGauge(Supplier<Number> waiting) {
        Gauge.builder(QUEUE, waiting)
                .description("Messages queued for delivery to participants")
                .register(registry);
    }

    /**
     * Records a request once for each participant that had messages in it.
     *
     * @param millis the duration of the request
     */
    void recordRequest(List<Outbound> messages, DeliveryResult.Result result, long millis) {
        messages.stream()
                .map(outbound -> outbound.to().participant())
                .distinct()
                .forEach(participant -> timer(participant, result).record(millis, TimeUnit.MILLISECONDS));
    }

    private Timer timer(String participant, DeliveryResult.Result result) {
        boolean ownTag = timers.containsKey(participant) || timers.size() < MAX_PARTICIPANTS;
        String name = ownTag ? participant : OTHERS;
        return timers.computeIfAbsent(name, key -> new ConcurrentHashMap<>())
                .computeIfAbsent(
                        result,
                        key -> Timer.builder(REQUESTS)
                                .description("Requests to participants, recorded once for each participant in them")
                                .tag("participant", name)
                                .tag("result", key.name().toLowerCase(Locale.ROOT))
                                .register(registry));
    }
}
