package io.assent.coordinator.cluster.contradiction;

import io.assent.coordinator.leader.Contradictions;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.rest.Views;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ContradictionsView;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Logs and counts the contradictions that this node has met, or that have stopped another node, and keeps the latest ones
 * in memory for a day (rule L15). They are not replicated, because they show that the log cannot be trusted.
 */
@Component
final class ContradictionList implements Contradictions {

    static final Duration RETENTION = Duration.ofDays(1);
    static final int MAX_ENTRIES = 100;

    private static final Logger LOG = LoggerFactory.getLogger(ContradictionList.class);

    private final String self;
    private final SteadyClock clock;

    /** The time at which each contradiction was last recorded, oldest first. */
    private final SequencedMap<Contradiction, Long> recordedAt = new LinkedHashMap<>();

    private record Contradiction(String node, @Nullable String transaction, String message) {

        ContradictionsView.Entry toView(long at) {
            return new ContradictionsView.Entry(node, Objects.requireNonNull(Views.instant(at)), transaction, message);
        }
    }

    ContradictionList(NodeProperties node, SteadyClock clock, MeterRegistry meters) {
        this.self = node.id();
        this.clock = clock;
        Gauge.builder("assent.contradictions", this, list -> list.entries().size())
                .description("Contradictions that this node has met within the last day, or that have stopped another"
                        + " node, as listed by GET /v1/cluster/contradictions")
                .register(meters);
    }

    @Override
    public void add(TransactionId transaction, String message) {
        add(new Contradiction(self, transaction.toString(), message));
    }

    /** Records the contradiction because of which a node is stopping. */
    void addFatal(String node, String message) {
        add(new Contradiction(node, null, "The node has stopped. " + message));
    }

    private synchronized void add(Contradiction contradiction) {
        expire();
        if (recordedAt.putLast(contradiction, clock.millis()) == null) {
            LOG.error(
                    "A node has met a contradiction. See \"A coordinator has met a contradiction\" in the runbook:"
                            + " node={} transaction={} detail=\"{}\"",
                    contradiction.node(),
                    Objects.requireNonNullElse(contradiction.transaction(), "-"),
                    contradiction.message());
        }
        if (recordedAt.size() > MAX_ENTRIES) {
            recordedAt.pollFirstEntry();
        }
    }

    synchronized List<ContradictionsView.Entry> entries() {
        expire();
        return recordedAt.entrySet().stream()
                .map(entry -> entry.getKey().toView(entry.getValue()))
                .toList();
    }

    private void expire() {
        long oldest = clock.millis() - RETENTION.toMillis();
        recordedAt.values().removeIf(at -> at <= oldest);
    }
}
