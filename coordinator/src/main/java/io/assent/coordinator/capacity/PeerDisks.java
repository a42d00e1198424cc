package io.assent.coordinator.capacity;

import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeClient;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Component;

/** Tracks which of the nodes that share a group with this node are low on disk space. */
@Component
final class PeerDisks {

    /** How long a report of low space remains valid while the node does not respond. */
    private static final long EXPIRY_MILLIS = 30_000;

    private final String self;
    private final ClusterLayout layout;
    private final NodeClient client;
    private final SteadyClock clock;
    private final Map<String, Long> reportedLowAt = new ConcurrentHashMap<>();

    PeerDisks(ClusterLayout layout, NodeClient client, SteadyClock clock) {
        this.self = layout.self().id();
        this.layout = layout;
        this.client = client;
        this.clock = clock;
    }

    /** Returns the ID of this node. */
    String self() {
        return self;
    }

    /** Queries every peer, without waiting for the responses. */
    void refresh() {
        List<ClusterLayout.Node> peers = layout.groups().stream()
                .filter(group -> group.replicas().contains(layout.self()))
                .flatMap(group -> group.replicas().stream())
                .filter(node -> !node.equals(layout.self()))
                .distinct()
                .toList();
        for (ClusterLayout.Node peer : peers) {
            var _ = client.hasLowDisk(String.valueOf(peer.url()))
                    .thenAccept(response -> response.ifPresent(low -> record(peer.id(), low)));
        }
    }

    private void record(String node, boolean low) {
        if (low) {
            reportedLowAt.put(node, clock.millis());
        } else {
            reportedLowAt.remove(node);
        }
    }

    /** Returns the IDs of the peers that are low on disk space. */
    Set<String> low() {
        long now = clock.millis();
        reportedLowAt.values().removeIf(at -> now - at > EXPIRY_MILLIS);
        return Set.copyOf(reportedLowAt.keySet());
    }
}
