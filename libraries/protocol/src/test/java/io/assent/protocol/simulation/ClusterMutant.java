package io.assent.protocol.simulation;

import io.assent.protocol.cluster.NodeReport;
import io.assent.protocol.cluster.ReplicaChange;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterState;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStates;
import io.assent.protocol.state.HomeHorizons;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The variants of the {@link ClusterSimulation} that each drop a rule, with the invariant that must then break. */
enum ClusterMutant {

    /** The production rules. */
    NONE("none", 1),

    /** Drops E2: the planner assumes that every node has applied the catalog, so a stale one reports EXPIRED. */
    UNCONFIRMED_STEP("I6", 1),

    /** Drops E3: a leader executes a change although its group has started a later one. */
    STALE_EPOCH("I25", 5),

    /** Drops E4: a voter is removed before the floor has passed its acceptor lists. */
    REMOVAL_BEFORE_SETTLEMENT("I26", 1),

    /** Drops E5: a change is complete as soon as the leader has appended its configuration. */
    UNCOMMITTED_CONFIGURATION("I25", 1),

    /** Drops E6: the source forgets the keys of the slots that it releases. */
    KEYS_DROPPED_AT_RELEASE("I23", 1),

    /** Drops E7: a page applies although its predecessor has not. */
    MISSING_PAGE("I23", 3),

    /** Drops E7: a page applies although its part has been acquired and released again. */
    LATE_IMPORT("I23", 47),

    /** Drops E8: imported keys expire by the horizon of the group that stores them. */
    WRONG_HORIZON("I23", 4),

    /** Drops E9: a returning replica starts elections under the configurations that it replays. */
    ELECTION_WHILE_COPYING("I24", 8);

    final String invariant;

    /** The seed at which the search starts. It is known to break the invariant unless the simulation has changed. */
    final long firstSeed;

    ClusterMutant(String invariant, long firstSeed) {
        this.firstSeed = firstSeed;
        this.invariant = invariant;
    }

    /** Returns the reports on which the planner acts. */
    List<NodeReport> reports(Catalog catalog, List<NodeReport> received) {
        if (this != UNCONFIRMED_STEP) {
            return received;
        }
        return catalog.nodes().stream()
                .map(node -> new NodeReport(
                        node,
                        catalog.cluster(),
                        catalog.epoch(),
                        List.of(),
                        Long.MAX_VALUE,
                        received.stream()
                                .filter(report -> report.node().id().equals(node.id()))
                                .flatMap(report -> report.led().stream())
                                .toList()))
                .toList();
    }

    /** Replaces {@link ReplicaChange#next}. */
    ReplicaChange.Action next(Catalog catalog, GroupState state, ReplicaChange.Voters voters) {
        LogRecord.Placed placed = state.cluster().placed();
        long epoch = catalog.groups().get(state.group()).change().epoch();
        if (this == UNCOMMITTED_CONFIGURATION) {
            return ReplicaChange.next(
                    catalog, state, new ReplicaChange.Voters(voters.leader(), voters.nodes(), true, List.of()));
        }
        if (placed != null
                && ((this == STALE_EPOCH && placed.epoch() > epoch)
                        || (this == REMOVAL_BEFORE_SETTLEMENT && placed.epoch() == epoch))) {
            GroupState onlyPlaced = new GroupState(state.group());
            onlyPlaced.apply(new LogRecord.Placed(epoch, placed.nodes()), 1);
            return ReplicaChange.next(catalog, onlyPlaced, voters);
        }
        return ReplicaChange.next(catalog, state, voters);
    }

    /** Replaces {@link GroupState#apply(LogRecord, long)}. */
    ApplyResult apply(GroupState state, LogRecord record, long term) {
        ClusterState before = state.cluster();
        if (record instanceof LogRecord.Imported page
                && this == (before.hasAcquired(page.part()) ? LATE_IMPORT : MISSING_PAGE)
                && state.slots().stream()
                        .noneMatch(owned -> owned.contains(page.part().slots().from()))) {
            GroupStates.setImportProgress(
                    state, null, page.after() == null ? null : new ClusterState.Cursor(page.part(), page.after()));
            ApplyResult result = state.apply(page, term);
            if (this == LATE_IMPORT || !page.last()) {
                GroupStates.setImportProgress(state, before.acquired(), before.cursor());
            }
            return result;
        }
        ApplyResult result = state.apply(record, term);
        if (this == KEYS_DROPPED_AT_RELEASE && record instanceof LogRecord.Released) {
            GroupStates.retainKeys(state, state::ownsSlotOf);
        } else if (this == WRONG_HORIZON && record instanceof LogRecord.Forgotten) {
            SortedMap<Integer, Horizon> homes = new TreeMap<>(before.homes().byGroup());
            homes.replaceAll((group, horizon) -> state.horizon());
            state.apply(new LogRecord.HomesAdvanced(new HomeHorizons(homes)), term);
        }
        return result;
    }
}
