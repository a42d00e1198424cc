package io.assent.protocol.simulation;

import io.assent.protocol.cluster.ClusterRequests;
import io.assent.protocol.cluster.NodeReport;
import io.assent.protocol.cluster.Planner;
import io.assent.protocol.cluster.Survey;
import io.assent.protocol.cluster.UnsafeRequestException;
import io.assent.protocol.simulation.ChangingReplica.Entry;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/** Sends random requests to change the cluster, without waiting for earlier changes, and destroys nodes. */
final class ClusterOperator {

    private static final int MAX_GROUPS = 6;

    private final ClusterSimulation cluster;
    private final Scheduler scheduler;

    /** The nodes that have been started and that the catalog has not listed yet. */
    private final List<ClusterHost> joining = new ArrayList<>();

    ClusterOperator(ClusterSimulation cluster) {
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
    }

    void act() {
        Catalog now = cluster.catalog();
        String node = cluster.pick(now.nodes()).id();
        List<String> draining = now.nodesIn(ClusterNode.State.DRAINING);
        switch (scheduler.below(14)) {
            case 0, 1, 2 -> cluster.startNode().ifPresent(joining::add);
            case 3, 4, 5 -> request((catalog, reports) -> ClusterRequests.drain(catalog, node, survey(reports)));
            case 6, 7, 8 -> {
                String id = draining.isEmpty() ? node : cluster.pick(draining);
                request((catalog, reports) -> ClusterRequests.cancelDrain(catalog, id));
            }
            case 9 -> request((catalog, reports) -> ClusterRequests.remove(catalog, node, false, survey(reports)));
            case 10, 11 -> {
                // Slots move on from a new group only if it had received them before the next group was added.
                int added = Planner.slotsToMove(now) == 0 || scheduler.chance(0.15) ? 1 : 0;
                int groups = Math.min(MAX_GROUPS, now.groups().size() + added);
                request((catalog, reports) ->
                        ClusterRequests.resize(catalog, groups, catalog.replicas(), survey(reports)));
            }
            case 12 -> {
                int replicas = cluster.pick(List.of(1, 2, 3, 3, 5));
                request((catalog, reports) ->
                        ClusterRequests.resize(catalog, catalog.groups().size(), replicas, survey(reports)));
            }
            default -> destroy(cluster.host(node));
        }
    }

    /** Registers a new node or removes a dead one, and returns whether no such request remains. */
    boolean followUp() {
        Catalog now = cluster.catalog();
        joining.removeIf(host -> now.node(host.id).isPresent());
        List<String> dead = now.nodes().stream()
                .filter(node -> node.state() != ClusterNode.State.LOST && cluster.host(node.id()).gone)
                .map(ClusterNode::id)
                .toList();
        if (!dead.isEmpty() && scheduler.chance(0.5)) {
            request((catalog, reports) -> ClusterRequests.remove(catalog, cluster.pick(dead), true, survey(reports)));
        } else if (!joining.isEmpty()) {
            request((catalog, reports) -> ClusterRequests.register(catalog, joining.getFirst().node));
        }
        return joining.isEmpty() && dead.isEmpty();
    }

    private static Survey survey(List<NodeReport> reports) {
        return new Survey(reports);
    }

    private void request(BiFunction<Catalog, List<NodeReport>, Catalog> request) {
        ChangingGroup first = cluster.groups.getFirst();
        ChangingReplica leader = first.leaders().isEmpty() ? null : cluster.pick(first.leaders());
        if (leader == null || !ClusterHost.isInitialized(leader.state)) {
            return;
        }
        List<NodeReport> reports = cluster.hosts.stream()
                .filter(host -> cluster.connects(leader.host, host))
                .map(ClusterHost::probe)
                .toList();
        try {
            Catalog stored = leader.state.cluster().catalog();
            Catalog base = stored != null ? stored : ClusterRequests.seed(cluster.configured, 1, survey(reports));
            Catalog changed = request.apply(base, reports);
            if (!changed.equals(stored)) {
                first.append(leader, new LogRecord.CatalogChanged(changed.withNextEpoch()), leader.term);
            }
        } catch (UnsafeRequestException e) {
            cluster.reach("a request was rejected");
        }
    }

    /** Destroys a node unless that would leave a majority of some group or acceptor list dead. */
    private void destroy(ClusterHost victim) {
        Catalog catalog = cluster.catalog();
        Predicate<String> survives = node -> !node.equals(victim.id) && !cluster.host(node).gone;
        if (!victim.gone
                && catalog.nodesIn(ClusterNode.State.ACTIVE).stream().anyMatch(survives)
                && cluster.groups.stream().allMatch(group -> tolerates(group, victim, survives))) {
            cluster.reachIf(!Planner.isSettled(catalog), "a node was destroyed during a change");
            cluster.stopPermanently(victim);
        }
    }

    private boolean tolerates(ChangingGroup group, ClusterHost victim, Predicate<String> survives) {
        GroupPlacement placement = cluster.catalog().groups().get(group.number);
        GroupPlacement.Change change = placement.change();
        // A removal cannot have started before the victim has seen it, so it can still be reversed (E2).
        boolean reversible = change != null && !change.adds() && victim.catalog.epoch() < change.epoch();
        int from = Math.max(0, group.committed.size() - 1);
        return ChangingReplica.isMajority(placement.hosts(), survives)
                && (reversible || ChangingReplica.isMajority(placement.nodes(), survives))
                && group.truth.acceptors().above(group.truth.floor()).values().stream()
                        .allMatch(list -> ChangingReplica.isMajority(GroupDuties.nodesOf(list), survives))
                && group.replicas.values().stream()
                        .filter(replica -> placement.nodes().contains(replica.host.id))
                        .allMatch(replica -> replica.configuration().isQuorum(survives))
                && group.replicas.values().stream()
                        .flatMap(replica -> replica.log.stream().skip(from))
                        .allMatch(entry -> tolerates(entry, survives));
    }

    private static boolean tolerates(Entry pending, Predicate<String> survives) {
        return pending.configuration().isQuorum(survives)
                && !(pending.record() instanceof LogRecord.CatalogChanged)
                && !(pending.record() instanceof LogRecord.Acceptors acceptors
                        && !ChangingReplica.isMajority(GroupDuties.nodesOf(acceptors.acceptors()), survives));
    }
}
