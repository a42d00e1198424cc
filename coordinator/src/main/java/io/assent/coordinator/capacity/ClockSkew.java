package io.assent.coordinator.capacity;

import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeClient;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Measures how far this node's clock is from the median of the system clocks of the cluster's hosts. Its own host is one
 * of them, because a node reads the system clock only at startup.
 */
@Component
final class ClockSkew implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(ClockSkew.class);

    /** Well above the error of a measurement, which uses whole seconds and may take two. */
    private static final long LIMIT_MILLIS = 10_000;

    private final ClusterLayout layout;
    private final NodeClient client;
    private final SteadyClock clock;
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(
            Thread.ofVirtual().name("assent-clock").factory());
    private volatile long skewMillis;

    ClockSkew(ClusterLayout layout, NodeClient client, SteadyClock clock, MeterRegistry meters) {
        this.layout = layout;
        this.client = client;
        this.clock = clock;
        Gauge.builder("assent.clock.skew", () -> skewMillis / 1000.0)
                .description("How far this node's clock is ahead of the median of the hosts' system clocks. It is"
                        + " measured every 30 seconds, and is accurate to a few seconds")
                .baseUnit("seconds")
                .register(meters);
    }

    @EventListener(ApplicationStartedEvent.class)
    void start() {
        var _ = scheduler.scheduleWithFixedDelay(this::measure, 0, 30, TimeUnit.SECONDS);
    }

    @Override
    public void destroy() {
        scheduler.shutdownNow();
    }

    /** Queries the other nodes, and waits for their responses or timeouts. */
    void measure() {
        List<CompletableFuture<Optional<Long>>> others = layout.others(layout.nodes()).stream()
                .map(url -> client.systemTime(url).thenApply(time -> time.map(this::offsetFrom)))
                .toList();
        List<Long> offsets = Stream.concat(
                        Stream.of(offsetFrom(Instant.now())), others.stream().flatMap(other -> other.join().stream()))
                .sorted()
                .toList();
        // With an even number, either half may be wrong.
        long lower = offsets.get((offsets.size() - 1) / 2);
        long upper = offsets.get(offsets.size() / 2);
        long skew = Math.abs(lower) > Math.abs(upper) ? lower : upper;
        if (Math.abs(skew) > LIMIT_MILLIS && Math.abs(skewMillis) <= LIMIT_MILLIS) {
            LOG.warn(
                    "This node's clock differs from the system clocks of the cluster. Synchronize the hosts'"
                            + " clocks, and restart any node that started with a wrong one: ahead={}",
                    Duration.ofSeconds(skew / 1000));
        }
        skewMillis = skew;
    }

    private long offsetFrom(Instant time) {
        return clock.millis() - time.toEpochMilli();
    }
}
