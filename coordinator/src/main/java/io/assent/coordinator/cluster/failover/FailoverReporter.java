package io.assent.coordinator.cluster.failover;

import io.assent.protocol.api.ClusterView.FailedConnection;
import io.assent.protocol.api.ClusterView.Failover;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes the assessments as gauges that exist only while they hold, and logs a connection when it begins to fail. */
final class FailoverReporter {

    private static final Logger LOG = LoggerFactory.getLogger(FailoverReporter.class);

    private final MeterRegistry meters;

    /** The registered gauges by their tag values. */
    private final Map<List<Object>, Gauge> gauges = new HashMap<>();

    private Set<List<String>> logged = Set.of();

    FailoverReporter(MeterRegistry meters) {
        this.meters = meters;
    }

    /** Replaces the previous report. One thread at a time may call this method. */
    void report(Map<Integer, Failover> byGroup) {
        Set<List<Object>> current = new HashSet<>();
        Set<List<String>> failing = new HashSet<>();
        byGroup.forEach((group, failover) -> {
            List<Object> state = List.of(group, failover.state());
            current.add(state);
            gauges.computeIfAbsent(state, key -> publishState(group, failover.state()));
            for (FailedConnection connection : failover.failedConnections()) {
                List<Object> failure = List.of(group, connection.from(), connection.to(), connection.cause());
                current.add(failure);
                gauges.computeIfAbsent(failure, key -> publishFailure(group, connection));
                List<String> pair = List.of(connection.from(), connection.to());
                if (failing.add(pair) && !logged.contains(pair)) {
                    LOG.warn(
                            "A node cannot open new Raft connections to another, which an election may need:"
                                    + " from={} to={} cause={} detail=\"{}\"",
                            connection.from(),
                            connection.to(),
                            connection.cause(),
                            connection.detail());
                }
            }
        });
        List.copyOf(gauges.keySet()).stream()
                .filter(key -> !current.contains(key))
                .map(gauges::remove)
                .forEach(meters::remove);
        logged = failing;
    }

    private Gauge publishState(int group, String state) {
        return Gauge.builder("assent.failover", () -> 1)
                .description("1 at a group's leader. The state tells whether the other replicas could elect a"
                        + " successor: possible, blocked, too_few_replicas or unknown")
                .tag("group", Integer.toString(group))
                .tag("state", state.toLowerCase(Locale.ROOT))
                .register(meters);
    }

    private Gauge publishFailure(int group, FailedConnection connection) {
        return Gauge.builder("assent.raft.connection.failing", () -> 1)
                .description("1 at a group's leader while one running replica cannot open new Raft connections to"
                        + " another")
                .tag("group", Integer.toString(group))
                .tag("from", connection.from())
                .tag("to", connection.to())
                .tag("cause", connection.cause().toLowerCase(Locale.ROOT))
                .register(meters);
    }
}
