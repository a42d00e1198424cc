package io.assent.protocol.simulation;

import io.assent.protocol.cluster.GroupReport;
import io.assent.protocol.cluster.NodeReport;
import io.assent.protocol.cluster.Planner;
import io.assent.protocol.cluster.ReplicaChange;
import io.assent.protocol.cluster.Survey;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.HomeHorizons;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;

/**
 * A node in the {@link ClusterSimulation}. It follows the catalog, executes its steps in the groups that it leads, and
 * runs the planner while it leads group 0, as the coordinator's {@code catalog} package does.
 */
final class ClusterHost {

    private static final long REPORT_LIFETIME = 1_000;

    final String id;
    final int place;
    final ClusterNode node;
    boolean up = true;

    /** Whether the node has been destroyed or removed, and never runs again. */
    boolean gone;

    /** The persisted catalog. */
    Catalog catalog;

    private final ClusterSimulation cluster;
    private final Scheduler scheduler;
    private final SortedMap<String, Received> reports = new TreeMap<>();
    private SlotCopy slotCopy;
    private Catalog offered;
    private long appliedEpoch = -1;
    private long nextLeaderMoveAt;
    private long pausedUntil;
    private int crashes;

    /** A request of the planner. */
    private record Sync(
            Catalog catalog,
            boolean confirmed,
            SortedMap<Integer, Horizon> horizons,
            Optional<Map.Entry<Integer, String>> leaderMove) {}

    private record Received(NodeReport report, long at) {}

    ClusterHost(ClusterSimulation cluster, int place, ClusterNode node, Catalog catalog) {
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
        this.place = place;
        this.node = node;
        this.id = node.id();
        this.catalog = catalog;
        offered = catalog;
        slotCopy = new SlotCopy(cluster, this);
    }

    void crash() {
        up = false;
        crashes++;
        reports.clear();
        slotCopy = new SlotCopy(cluster, this);
        offered = catalog;
        appliedEpoch = -1;
        cluster.groups.stream()
                .flatMap(group -> replicaOf(group).stream())
                .forEach(replica -> replica.leadership = null);
    }

    void restart() {
        if (!up && !gone) {
            up = true;
            cluster.groups.forEach(group -> replicaOf(group).ifPresent(group::restart));
            openAndDeleteReplicas();
        }
    }

    Optional<ChangingReplica> replicaOf(ChangingGroup group) {
        return Optional.ofNullable(group.replicas.get(id));
    }

    boolean isListed() {
        return catalog.node(id).isPresent();
    }

    // Following the catalog

    /** Persists a newer catalog, or applies the persisted one. A crash can separate the two steps. */
    void follow() {
        replicaOf(cluster.groups.getFirst())
                .map(replica -> replica.state.cluster().catalog())
                .ifPresent(this::offer);
        if (scheduler.now() < pausedUntil) {
            return;
        }
        if (offered.groups().size() > catalog.groups().size() && cluster.fault(0.2)) {
            pausedUntil = scheduler.now() + scheduler.below(1_500);
        } else if (offered.epoch() > catalog.epoch()) {
            catalog = offered;
        } else if (appliedEpoch < catalog.epoch()) {
            openAndDeleteReplicas();
        }
    }

    private void offer(Catalog next) {
        offered = next.epoch() > offered.epoch() ? next : offered;
    }

    private void openAndDeleteReplicas() {
        List<Integer> placed = catalog.groupsOn(id);
        for (ChangingGroup group : cluster.groups) {
            if (!placed.contains(group.number)) {
                replicaOf(group).ifPresent(replica -> replica.leadership = null);
                group.delete(this);
            } else if (replicaOf(group).isEmpty()) {
                GroupPlacement placement = catalog.groups().get(group.number);
                group.open(this, placement.founding() || !catalog.isStored() ? placement.nodes() : List.of());
            }
        }
        appliedEpoch = catalog.epoch();
    }

    // The planner

    /** Runs a round of the planner if this node believes that it leads group 0. */
    void plan() {
        ChangingGroup first = cluster.groups.getFirst();
        ChangingReplica leader =
                replicaOf(first).filter(ChangingReplica::isReady).orElse(null);
        Catalog latest = leader == null ? null : leader.state.cluster().catalog();
        if (latest == null) {
            return;
        }
        reports.values().removeIf(received -> scheduler.now() - received.at() > REPORT_LIFETIME);
        var survey = new Survey(cluster.mutant.reports(
                latest, reports.values().stream().map(Received::report).toList()));
        Planner.next(latest, survey).ifPresent(next -> first.submit(leader, new LogRecord.CatalogChanged(next)));
        Optional<Map.Entry<Integer, String>> move = Optional.empty();
        if (scheduler.now() >= nextLeaderMoveAt) {
            nextLeaderMoveAt = scheduler.now() + 1_000;
            move = Planner.nextLeader(latest, survey, group -> true);
        }
        Sync sync = new Sync(latest, survey.confirms(latest), survey.horizons(), move);
        for (ClusterNode listed : latest.nodes()) {
            ClusterHost other = cluster.host(listed.id());
            cluster.send(this, other, () -> other.receive(sync, this));
        }
    }

    // The planner's requests

    private void receive(Sync sync, ClusterHost planner) {
        offer(sync.catalog());
        Catalog seen = catalog;
        long epoch = appliedEpoch;
        int life = crashes;
        // The thread may pause after it has read the catalog.
        boolean removes = seen.groups().stream()
                .anyMatch(group -> group.change() != null && !group.change().adds());
        scheduler.after(cluster.fault(removes ? 0.25 : 0.02) ? scheduler.below(10_000) : 0, "sync", () -> {
            if (life == crashes) {
                boolean acts = sync.confirmed() && sync.catalog().epoch() == seen.epoch();
                NodeReport report = report(
                        seen,
                        epoch,
                        (group, leader) -> acts && isInitialized(leader.state)
                                ? advance(group, leader, seen, sync)
                                : reportOf(leader, 0, 0));
                cluster.send(this, planner, () -> planner.reports.put(id, new Received(report, scheduler.now())));
            }
        });
    }

    /** Returns this node's report without executing a step. */
    NodeReport probe() {
        return report(catalog, appliedEpoch, (group, leader) -> reportOf(leader, 0, 0));
    }

    private NodeReport report(Catalog seen, long epoch, BiFunction<ChangingGroup, ChangingReplica, GroupReport> step) {
        List<Integer> hosted = new ArrayList<>();
        List<GroupReport> led = new ArrayList<>();
        for (ChangingGroup group : cluster.groups) {
            ChangingReplica replica = group.replicas.get(id);
            if (replica != null && group.number < seen.groups().size()) {
                hosted.add(group.number);
                if (replica.isReady()) {
                    led.add(step.apply(group, replica));
                }
            }
        }
        return new NodeReport(node, seen.cluster(), epoch, hosted, Long.MAX_VALUE, led);
    }

    static boolean isInitialized(GroupState state) {
        return state.founded() != null && state.version() >= ClusterVersion.MINIMUM;
    }

    private static GroupReport reportOf(ChangingReplica leader, long changed, long exported) {
        GroupState state = leader.state;
        return new GroupReport(
                state.group(), leader.term, isInitialized(state), 0, state.horizon(), changed, exported, null);
    }

    private GroupReport advance(ChangingGroup group, ChangingReplica leader, Catalog seen, Sync sync) {
        HomeHorizons known = leader.state.cluster().homes();
        HomeHorizons homes = known.advancedTo(sync.horizons());
        if (!homes.equals(known)) {
            group.submit(leader, new LogRecord.HomesAdvanced(homes));
        }
        GroupPlacement.Change change = seen.groups().get(group.number).change();
        if (change != null) {
            return reportOf(leader, execute(group, leader, seen) ? change.epoch() : 0, 0);
        }
        Catalog.SlotMove move = seen.move();
        if (move != null && move.source() == group.number) {
            return reportOf(leader, 0, slotCopy.advance(leader, move) ? move.epoch() : 0);
        }
        sync.leaderMove().filter(next -> next.getKey() == group.number).ifPresent(next -> {
            cluster.reach("the planner moved a leader");
            group.handOver(leader, next.getValue()::equals);
        });
        return reportOf(leader, 0, 0);
    }

    /** Executes the next action of a replica change, and returns whether the change is complete. */
    private boolean execute(ChangingGroup group, ChangingReplica leader, Catalog seen) {
        LogRecord.Placed placed = leader.state.cluster().placed();
        cluster.reachIf(
                placed != null
                        && placed.epoch()
                                > seen.groups().get(group.number).change().epoch(),
                "a leader was asked for an outdated change");
        ReplicaChange.Action action = cluster.mutant.next(seen, leader.state, leader.voters());
        switch (action) {
            case ReplicaChange.Append append -> group.submit(leader, append.record());
            case ReplicaChange.HandOver handOver -> group.handOver(leader, handOver.nodes()::contains);
            case ReplicaChange.Reconfigure change -> group.reconfigure(leader, change.node(), change.adds());
            case ReplicaChange.Wait wait ->
                cluster.reachIf(!leader.state.areAcceptorsInPlace(), "a change waited for the floor");
            case ReplicaChange.Done done -> {}
        }
        return action instanceof ReplicaChange.Done;
    }
}
