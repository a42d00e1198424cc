package io.assent.coordinator.cluster.failover;

import io.assent.coordinator.cluster.failover.FailoverAssessor.Voter;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.PeerProbes;
import io.assent.coordinator.node.PeriodicCheck;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeClient;
import io.assent.coordinator.routing.NodeIdentity;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.ClusterView.Failover;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.springframework.stereotype.Component;

/**
 * Runs this node's probes, and assesses the groups that it leads.
 *
 * <p>Every node probes the other voters of its groups. In each round, a leader fetches their results over HTTP, which
 * does not depend on the connections under test, and passes them to each group's {@link FailoverAssessor}.
 */
@Component
public final class FailoverWatch {

    private static final Duration ROUND = Duration.ofSeconds(5);

    private final ClusterLayout layout;
    private final Logs logs;
    private final PeerProbes probes;
    private final NodeClient client;
    private final FailoverReporter reporter;
    private final PeriodicCheck periodic = new PeriodicCheck("assent-failover");

    /** Confined to the thread of the rounds. */
    private final Map<Integer, FailoverAssessor> assessors = new HashMap<>();

    private volatile Map<Integer, Failover> byGroup = Map.of();

    FailoverWatch(ClusterLayout layout, Logs logs, PeerProbes probes, NodeClient client, MeterRegistry meters) {
        this.layout = layout;
        this.logs = logs;
        this.probes = probes;
        this.client = client;
        this.reporter = new FailoverReporter(meters);
    }

    /** Starts the rounds. The logs must be running. */
    public void start() {
        periodic.start(ROUND, this::runRound);
    }

    public void stop() {
        periodic.stop();
    }

    /** Returns this node's view, with the latest assessment of each group that it still leads. */
    public ClusterView addTo(ClusterView view) {
        Map<Integer, Failover> current = byGroup;
        List<ClusterView.Group> groups = view.groups().stream()
                .map(group ->
                        layout.self().id().equals(group.leader()) ? group.withFailover(current.get(group.id())) : group)
                .toList();
        return new ClusterView(view.nodes(), groups, view.handedOverVotes());
    }

    private void runRound() {
        probes.startDue();
        Map<Integer, List<Log.Replica>> led = new HashMap<>();
        for (Log log : logs.hosted()) {
            if (log.leadership().ready()) {
                led.put(
                        log.state().group(),
                        log.status().replicas().stream()
                                .filter(replica -> replica.id() != null)
                                .toList());
            }
        }
        Map<String, NodeIdentity> identities = fetchIdentities(led.values().stream()
                .flatMap(List::stream)
                .map(Log.Replica::node)
                .toList());
        assessors.keySet().retainAll(led.keySet());
        Map<Integer, Failover> assessed = new HashMap<>();
        led.forEach((group, replicas) -> {
            List<Voter> voters =
                    replicas.stream().map(each -> voter(each, identities)).toList();
            FailoverAssessor assessor = assessors.computeIfAbsent(group, any -> new FailoverAssessor());
            assessed.put(group, assessor.assess(layout.self().id(), voters));
        });
        byGroup = assessed;
        reporter.report(assessed);
    }

    /** Queries the nodes in parallel, and omits those that do not respond in time. */
    private Map<String, NodeIdentity> fetchIdentities(List<String> nodes) {
        Map<String, CompletableFuture<Optional<NodeIdentity>>> pending = new HashMap<>();
        for (ClusterLayout.Node node : layout.nodes()) {
            String url = node.url();
            if (url != null && !node.equals(layout.self()) && nodes.contains(node.id())) {
                pending.put(node.id(), client.identity(url));
            }
        }
        Map<String, NodeIdentity> identities = new HashMap<>();
        pending.forEach((node, response) -> response.join()
                .filter(identity -> node.equals(identity.node()))
                .ifPresent(identity -> identities.put(node, identity)));
        return identities;
    }

    private Voter voter(Log.Replica replica, Map<String, NodeIdentity> identities) {
        String node = replica.node();
        if (node.equals(layout.self().id())) {
            return new Voter(node, true, probes.results());
        }
        NodeIdentity identity = identities.get(node);
        return identity == null
                ? new Voter(node, replica.role() == Log.Role.FOLLOWER, Map.of())
                : new Voter(node, true, Objects.requireNonNullElse(identity.probes(), Map.of()));
    }
}
