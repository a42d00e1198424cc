package io.assent.coordinator.engine;

import io.assent.coordinator.leader.GroupRuntime;
import io.assent.coordinator.leader.Worker;
import io.assent.coordinator.node.PeriodicCheck;
import io.assent.coordinator.routing.HostedGroups;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/**
 * Fails the liveness probe and transfers a group's leadership while one of the group's {@link Worker}s is stuck.
 *
 * <p>The watchdog counts its own checks instead of measuring time. A pause of the whole process also pauses the checks,
 * and so counts as a single one. A slow worker is not stuck, because any progress restarts the count.
 */
final class GroupWatchdog {

    /** The number of consecutive checks, a second apart, after which a busy worker without progress is stuck. */
    static final int PATIENCE = 15;

    /** The number of checks between two transfers. One can fail, and the node can be elected again. */
    static final int TRANSFER_INTERVAL = 5;

    private static final Logger LOG = LoggerFactory.getLogger(GroupWatchdog.class);

    private final HostedGroups groups;
    private final ApplicationEventPublisher events;
    private final PeriodicCheck periodic = new PeriodicCheck("assent-watchdog");

    /** The busy workers of the latest check, each with the number of earlier checks that found it unchanged. */
    private Map<Sample, Integer> unchanged = Map.of();

    private volatile Set<GroupRuntime> stuck = Set.of();

    private record Sample(GroupRuntime group, Worker worker) {}

    GroupWatchdog(HostedGroups groups, ApplicationEventPublisher events, MeterRegistry meters) {
        this.groups = groups;
        this.events = events;
        Gauge.builder("assent.groups.stuck", () -> stuck.size())
                .description("Groups that have work on this node and have made no progress for 15 seconds")
                .register(meters);
    }

    @EventListener(ApplicationStartedEvent.class)
    void start() {
        periodic.start(Duration.ofSeconds(1), this::check);
    }

    @EventListener(ContextClosedEvent.class)
    void stop() {
        periodic.stop();
    }

    void check() {
        unchanged = sample();
        Set<GroupRuntime> before = stuck;
        stuck = unchanged.entrySet().stream()
                .filter(entry -> entry.getValue() >= PATIENCE)
                .map(entry -> entry.getKey().group())
                .collect(Collectors.toUnmodifiableSet());
        if (stuck.isEmpty() != before.isEmpty()) {
            AvailabilityChangeEvent.publish(
                    events, this, stuck.isEmpty() ? LivenessState.CORRECT : LivenessState.BROKEN);
        }
        before.stream()
                .filter(group -> !stuck.contains(group))
                .forEach(group -> LOG.info("A group is no longer stuck: group={}", group.number()));
        unchanged.forEach(this::react);
    }

    private Map<Sample, Integer> sample() {
        Map<Sample, Integer> samples = new HashMap<>();
        List<GroupRuntime> runtimes =
                groups.all().stream().map(GroupRuntime.class::cast).toList();
        for (GroupRuntime group : runtimes) {
            group.workers().stream()
                    .filter(Worker::busy)
                    .map(worker -> new Sample(group, worker))
                    .forEach(sample -> samples.put(sample, unchanged.getOrDefault(sample, -1) + 1));
        }
        return samples;
    }

    private void react(Sample sample, int checks) {
        if (checks == PATIENCE) {
            LOG.error(
                    "A group is stuck on this node. Check the disk, take a thread dump, and restart the node: group={}"
                            + " worker=\"{}\"",
                    sample.group().number(),
                    sample.worker().name());
        }
        if (checks >= PATIENCE && (checks - PATIENCE) % TRANSFER_INTERVAL == 0) {
            sample.group().abdicate();
        }
    }
}
