package io.assent.coordinator.capacity;

import io.assent.coordinator.leader.GroupOpened;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.RetentionCheck;
import io.assent.coordinator.leader.RuntimeLimits;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.TransactionLogProperties;
import io.assent.coordinator.raft.RaftNode;
import io.assent.protocol.state.GroupState;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Publishes how far each group's retention horizon is overdue. While the horizon stands still, the store only grows. */
@Component
final class HorizonMetrics {

    private final RuntimeLimits limits;
    private final SteadyClock clock;
    private final MeterRegistry meters;

    HorizonMetrics(RaftNode node, TransactionLogProperties properties, SteadyClock clock, MeterRegistry meters) {
        this.limits = properties.limits();
        this.clock = clock;
        this.meters = meters;
        node.hosted().forEach(this::register);
    }

    @EventListener
    void onGroupOpened(GroupOpened event) {
        register(event.log());
    }

    private void register(Log log) {
        Gauge.builder("assent.horizon.lag", () -> lagMillis(log.state(), limits, clock.millis()) / 1000.0)
                .description("Time since the oldest retained outcomes should have been discarded. It grows while"
                        + " an unfinished transaction holds back the horizon")
                .baseUnit("seconds")
                .tag("group", Integer.toString(log.state().group()))
                .register(meters);
    }

    /** Returns the time since the horizon should have passed the oldest birth mark above it, or 0. */
    static long lagMillis(GroupState state, RuntimeLimits limits, long now) {
        long dueAfter = limits.retention().plus(limits.retentionCheckInterval()).toMillis();
        return state.marks().stream()
                .filter(mark -> mark.born().compareTo(state.horizon()) > 0)
                .findFirst()
                .filter(oldest -> RetentionCheck.isProvenExpired(oldest.born(), state, limits))
                .map(oldest -> Math.max(0, now - oldest.at() - dueAfter))
                .orElse(0L);
    }
}
