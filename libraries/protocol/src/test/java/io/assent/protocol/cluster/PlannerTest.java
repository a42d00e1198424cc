package io.assent.protocol.cluster;

import static io.assent.protocol.cluster.Catalogs.cluster;
import static io.assent.protocol.cluster.Catalogs.join;
import static io.assent.protocol.cluster.Catalogs.node;
import static io.assent.protocol.cluster.Catalogs.settle;
import static io.assent.protocol.cluster.Catalogs.survey;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterNode.State;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupPlacement.Change;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.SlotRange;
import io.assent.protocol.state.SlotTable;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the order and preconditions of the steps that move replicas, hash slots and leaders between nodes. */
class PlannerTest {

    private static final Catalog GROWING = join(join(cluster(1, 2, 3), node("n2")), node("n3"));

    private static List<String> changesOfFirstGroup(Catalog catalog, String... silent) {
        return Catalogs.steps(catalog, silent).stream()
                .map(step -> step.groups().getFirst().change())
                .filter(Objects::nonNull)
                .distinct()
                .map(change -> (change.adds() ? "+" : "-") + change.node())
                .toList();
    }

    @Test
    @Tag("E1")
    void movingAReplicaAddsTheNewOneBeforeRemovingTheOldOne() {
        Catalog catalog = cluster(5, 1, 3)
                .withGroups(
                        List.of(new GroupPlacement(List.of("n1", "n2", "n3"), List.of("n3", "n4", "n5"), null, false)));

        assertThat(changesOfFirstGroup(catalog)).containsExactly("+n4", "-n1", "+n5", "-n2");
        assertThat(Planner.replicaChangesLeft(catalog)).isEqualTo(4);
    }

    @Test
    @Tag("E1")
    void removesALostReplicaBeforeAddingItsReplacementAndThenRemovesTheNode() {
        Catalog four = cluster(4, 1, 3).withGroups(List.of(GroupPlacement.on(List.of("n1", "n2", "n3"))));
        Catalog lost =
                ClusterRequests.remove(four, "n2", true, survey(four, "n2")).withNextEpoch();

        assertThat(changesOfFirstGroup(lost, "n2")).containsExactly("-n2", "+n4");
        assertThat(settle(lost, "n2").nodes()).map(ClusterNode::id).containsExactly("n1", "n3", "n4");
    }

    @Test
    void aNodeReceivesOneReplicaAtATime() {
        assertThat(Catalogs.steps(GROWING))
                .allSatisfy(step -> assertThat(step.groups().stream()
                                .map(GroupPlacement::change)
                                .filter(Objects::nonNull)
                                .map(Change::node))
                        .doesNotHaveDuplicates());
        assertThat(settle(GROWING).groups()).containsOnly(GroupPlacement.on(List.of("n1", "n2", "n3")));
    }

    @Test
    void aDrainedNodeGivesUpOneReplicaAtATime() {
        Catalog draining = movingTwoGroupsOffFirstNode(State.DRAINING);

        assertThat(Catalogs.steps(draining)).map(PlannerTest::changesInProgress).containsOnly(0L, 1L);
        assertThat(settle(draining).groupsOn("n1")).isEmpty();
    }

    @Test
    void theGroupsOfALostNodeAreRepairedInParallel() {
        assertThat(Catalogs.steps(movingTwoGroupsOffFirstNode(State.LOST), "n1"))
                .map(PlannerTest::changesInProgress)
                .containsOnly(0L, 2L);
    }

    private static Catalog movingTwoGroupsOffFirstNode(State state) {
        GroupPlacement group = GroupPlacement.on(List.of("n1", "n2", "n3"));
        return cluster(5, 2, 3)
                .withNode(node("n1").withState(state))
                .withGroups(List.of(
                        group.withTarget(List.of("n2", "n3", "n4")), group.withTarget(List.of("n2", "n3", "n5"))));
    }

    private static long changesInProgress(Catalog catalog) {
        return catalog.groups().stream().filter(group -> group.change() != null).count();
    }

    @Test
    @Tag("E2")
    void nothingIsPlannedUntilEveryNodeHasAppliedTheCatalog() {
        Catalog later = GROWING.withNextEpoch();
        Catalog replaced = GROWING.withNode(new ClusterNode("n3", "n3~1", "http://n3", "n3:1", null, State.ACTIVE));

        assertThat(Planner.next(GROWING, survey(GROWING))).isPresent();
        assertThat(Planner.next(GROWING, survey(GROWING, "n3"))).isEmpty();
        assertThat(Planner.next(later, survey(GROWING))).isEmpty();
        assertThat(Planner.next(GROWING.ofCluster(8), survey(GROWING))).isEmpty();
        assertThat(Planner.next(replaced, survey(GROWING))).isEmpty();
        assertThat(Planner.obstacle(GROWING, survey(GROWING, "n3"))).contains("the nodes [n3] do not respond");
        assertThat(Planner.obstacle(later, survey(GROWING)))
                .contains("the nodes [n1, n2, n3] have not applied the latest change");
    }

    @Test
    void addsNoReplicaToANodeWithoutEnoughDiskSpace() {
        Survey full = new Survey(Catalogs.reports(GROWING, 100));

        assertThat(Planner.next(GROWING, full)).isEmpty();
        assertThat(Planner.obstacle(GROWING, full))
                .contains("group 0 needs 100 bytes of free disk space above the reserve on node n2");
    }

    @Test
    void initialSlotAssignmentNeedsNoMovesForAnyNumberOfGroups() {
        Catalog catalog = cluster(1, 1, 1);
        for (int groups = 1; groups <= Catalog.MAX_GROUPS; groups++) {
            Catalog configured = catalog.withSlots(SlotTable.even(groups), null)
                    .withGroups(Collections.nCopies(groups, catalog.groups().getFirst()));

            assertThat(Planner.slotsToMove(configured)).as("%d groups", groups).isZero();
        }
    }

    @Test
    void growingFromOneGroupLeavesThatGroupAnEqualShareOfSlots() {
        Catalog catalog = cluster(1, 1, 1);
        for (int groups = 1; groups <= Catalog.MAX_GROUPS; groups++) {
            Catalog resized = catalog.withGroups(
                    Collections.nCopies(groups, catalog.groups().getFirst()));

            assertThat(SlotRange.SLOTS - Planner.slotsToMove(resized))
                    .as("%d groups", groups)
                    .isEqualTo(Math.ceilDiv(SlotRange.SLOTS, groups));
        }
    }

    @Test
    void addedGroupsGetEqualSharesAndEachSlotMovesAtMostOnce() {
        SplittableRandom random = new SplittableRandom(1);
        for (int run = 0; run < 10; run++) {
            Catalog catalog = cluster(1, 1 + random.nextInt(5), 1);
            for (int resizes = 0; resizes < 3; resizes++) {
                catalog = assertGrowsEvenly(catalog, catalog.groups().size() + 1 + random.nextInt(8));
            }
        }
    }

    @Test
    @FullTierTest
    void slotsStayEvenlySpreadUpToTheMaximumNumberOfGroups() {
        assertGrowsEvenly(assertGrowsEvenly(cluster(1, 1, 1), 1_000), Catalog.MAX_GROUPS);
    }

    private static Catalog assertGrowsEvenly(Catalog before, int groups) {
        List<Catalog> steps = Catalogs.steps(
                ClusterRequests.resize(before, groups, 1, survey(before)).withNextEpoch());
        int[] counts = steps.getLast().slots().counts(groups);
        int moved = steps.stream()
                .map(Catalog::move)
                .filter(Objects::nonNull)
                .mapToInt(move -> move.slots().size())
                .sum();

        assertThat(Arrays.stream(counts).boxed())
                .isSubsetOf(SlotRange.SLOTS / groups, Math.ceilDiv(SlotRange.SLOTS, groups));
        assertThat(moved)
                .isEqualTo(Arrays.stream(counts).skip(before.groups().size()).sum())
                .isEqualTo(Planner.slotsToMove(steps.getFirst()));
        return steps.getLast();
    }

    @Test
    void slotsMoveOnlyAfterAllReplicaChangesAreComplete() {
        Catalog both = ClusterRequests.resize(GROWING, 4, 3, survey(GROWING)).withNextEpoch();

        assertThat(Catalogs.steps(both))
                .filteredOn(step -> step.move() != null)
                .isNotEmpty()
                .allMatch(step -> step.groups().stream().allMatch(GroupPlacement::isSettled));
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "3, 4", "3, 16", "5, 16", "5, 64"})
    void movesLeadersUntilTheyAreEvenlySpreadAndThenStops(int nodes, int groups) {
        Catalog catalog = cluster(nodes, groups, 3);
        SortedMap<Integer, String> leaders = new TreeMap<>(survey(catalog).leaders());

        for (int moves = 0; moves < groups; moves++) {
            Planner.nextLeader(catalog, ledBy(catalog, leaders), group -> true)
                    .ifPresent(move -> leaders.put(move.getKey(), move.getValue()));
        }

        assertThat(Planner.nextLeader(catalog, ledBy(catalog, leaders), group -> true))
                .isEmpty();
        leaders.forEach((group, node) -> assertThat(catalog.groupsOn(node)).contains(group));
        assertThat(catalog.nodes())
                .map(node -> Collections.frequency(leaders.values(), node.id()))
                .isSubsetOf(groups / nodes, Math.ceilDiv(groups, nodes));
    }

    private static Survey ledBy(Catalog catalog, SortedMap<Integer, String> leaders) {
        return new Survey(catalog.nodes().stream()
                .map(node -> Catalogs.report(
                        catalog,
                        node,
                        1,
                        leaders.keySet().stream()
                                .filter(group -> leaders.get(group).equals(node.id()))
                                .map(group -> new GroupReport(group, 1, true, 0, Horizon.NONE, 0, 0, null))
                                .toList()))
                .toList());
    }

    @Test
    void movesNoLeaderDuringAResizeOrAPauseOrWhenNodesAreUnreachableOrOutOfDiskSpace() {
        Catalog settled = settle(GROWING);

        assertThat(Planner.nextLeader(settled, survey(settled), group -> true)).isPresent();
        assertThat(Planner.nextLeader(settled, survey(settled), group -> false)).isEmpty();
        assertThat(Planner.nextLeader(settled, survey(settled, "n3"), group -> true))
                .isEmpty();
        assertThat(Planner.nextLeader(settled, new Survey(Catalogs.reports(settled, 0)), group -> true))
                .isEmpty();
        Catalog changing = ClusterRequests.resize(settled, 3, 3, survey(settled));
        assertThat(Planner.nextLeader(changing, survey(changing), group -> true))
                .isEmpty();
    }
}
