package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.cluster.scaling.CatalogForms.LeaderMove;
import io.assent.coordinator.cluster.scaling.CatalogForms.SyncForm;
import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.ReplicaSets;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.cluster.GroupReport;
import io.assent.protocol.cluster.NodeReport;
import io.assent.protocol.cluster.ReplicaChange;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterCodec;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.HomeHorizons;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Executes the catalog's steps in the groups that this node leads, and reports on them. It acts only when the planner
 * asks it to, and never waits for a step.
 */
@Component
final class LedGroups {

    private static final Logger LOG = LoggerFactory.getLogger(LedGroups.class);

    private final ClusterLayout layout;
    private final HostedGroups groups;
    private final Logs logs;
    private final ReplicaSets replicas;
    private final CatalogFollower follower;
    private final SlotTransfer transfer;

    LedGroups(
            ClusterLayout layout,
            HostedGroups groups,
            Logs logs,
            ReplicaSets replicas,
            CatalogFollower follower,
            SlotTransfer transfer) {
        this.layout = layout;
        this.groups = groups;
        this.logs = logs;
        this.replicas = replicas;
        this.follower = follower;
        this.transfer = transfer;
    }

    /**
     * Handles a request of the planner. One at a time, so that no action outlives the state from which it was derived.
     */
    synchronized NodeReport sync(SyncForm form) {
        if (form.catalog() != null) {
            follower.offerFromPlanner(CatalogClient.decode(form.catalog()));
        }
        long epoch = follower.appliedEpoch();
        Catalog catalog = layout.catalog();
        boolean ours = catalog.isStored() && form.cluster() == catalog.cluster();
        if (ours) {
            layout.markCurrent();
        }
        List<GroupReport> reports = new ArrayList<>();
        List<Log> hosted = logs.hosted();
        for (Log log : hosted) {
            if (log.leadership().ready()) {
                if (ours) {
                    advanceHomes(log, form.horizons());
                }
                boolean acts = ours
                        && form.confirmed() == catalog.epoch()
                        && log.state().isReady();
                reports.add(acts ? advance(log, catalog, form) : report(log, 0, 0, null));
            }
        }
        return new NodeReport(
                follower.self(),
                catalog.cluster(),
                epoch,
                hosted.stream().map(log -> log.state().group()).toList(),
                replicas.roomBytes(),
                reports);
    }

    private GroupReport advance(Log log, Catalog catalog, SyncForm form) {
        int group = log.state().group();
        LeaderMove leader = form.leader();
        if (leader != null && leader.group() == group) {
            LOG.info("Transferring leadership to spread the leaders evenly: group={} node={}", group, leader.node());
            handOver(group, List.of(leader.node()));
        }
        GroupPlacement.Change change = catalog.groups().get(group).change();
        if (change != null) {
            ReplicaChange.Action action = replicas.voters(group)
                    .map(voters -> ReplicaChange.next(catalog, log.state(), voters))
                    .orElseGet(() -> new ReplicaChange.Wait("has no leader"));
            return report(
                    log, action instanceof ReplicaChange.Done ? change.epoch() : 0, 0, execute(action, log, catalog));
        }
        Catalog.SlotMove move = catalog.move();
        if (move != null && move.source() == group) {
            return transfer.advance(log, move)
                    ? report(log, 0, move.epoch(), null)
                    : report(log, 0, 0, transfer.status(log, move));
        }
        return report(log, 0, 0, null);
    }

    private static void advanceHomes(Log log, @Nullable String horizons) {
        HomeHorizons known = log.state().cluster().homes();
        if (horizons != null && !known.byGroup().isEmpty()) {
            HomeHorizons next = known.advancedTo(ClusterCodec.fromText(horizons, LogRecord.HomesAdvanced.class)
                    .homes()
                    .byGroup());
            if (!next.equals(known)) {
                ClusterLog.submit(log, new LogRecord.HomesAdvanced(next));
            }
        }
    }

    /** Starts an action, and returns a clause that describes it, or null if nothing remains to be done. */
    private @Nullable String execute(ReplicaChange.Action action, Log log, Catalog catalog) {
        int group = log.state().group();
        if (replicas.needsNewTerm(group)) {
            groups.group(group).ifPresent(Group::renewTerm);
            return "is starting a new term";
        }
        return switch (action) {
            case ReplicaChange.Append append -> {
                ClusterLog.submit(log, append.record());
                yield "is starting a replica change";
            }
            case ReplicaChange.HandOver handOver -> {
                handOver(group, handOver.nodes());
                yield "is transferring its leadership to one of " + handOver.nodes();
            }
            case ReplicaChange.Reconfigure(String node, boolean adds) -> {
                replicas.reconfigure(group, catalog.node(node).orElseThrow(), adds);
                yield (adds ? "is adding node " : "is removing node ") + node;
            }
            case ReplicaChange.Wait wait -> wait.reason();
            case ReplicaChange.Done done -> null;
        };
    }

    private void handOver(int group, List<String> nodes) {
        groups.group(group).ifPresent(led -> led.handOver(replica -> nodes.contains(ClusterNode.nodeOf(replica))));
    }

    /**
     * Returns false for a new group until each live replica has an entry. Without one, it could not vote after a
     * restart.
     */
    private boolean hasReachedItsFounders(int group) {
        List<String> lost = layout.catalog().nodesIn(ClusterNode.State.LOST);
        return layout.isInUse(group)
                || replicas.voters(group)
                        .filter(voters -> lost.containsAll(voters.behind()))
                        .isPresent();
    }

    private GroupReport report(Log log, long changed, long exported, @Nullable String obstacle) {
        GroupState state = log.state();
        return new GroupReport(
                state.group(),
                log.leadership().term(),
                state.isReady() && hasReachedItsFounders(state.group()),
                replicas.storeBytes(state.group()),
                state.horizon(),
                changed,
                exported,
                obstacle);
    }
}
