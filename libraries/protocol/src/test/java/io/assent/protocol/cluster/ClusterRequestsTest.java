package io.assent.protocol.cluster;

import static io.assent.protocol.cluster.Catalogs.cluster;
import static io.assent.protocol.cluster.Catalogs.complete;
import static io.assent.protocol.cluster.Catalogs.join;
import static io.assent.protocol.cluster.Catalogs.node;
import static io.assent.protocol.cluster.Catalogs.settle;
import static io.assent.protocol.cluster.Catalogs.survey;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterNode.State;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupPlacement.Change;
import java.util.List;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/**
 * Tests how join, drain, remove and resize requests change the catalog of nodes and replicas, and that unsafe requests
 * are rejected.
 */
class ClusterRequestsTest {

    private static final Catalog THREE = cluster(3, 2, 3);
    private static final Catalog FOUR = complete(join(THREE, node("n4")));
    private static final Catalog DRAINING = drain(FOUR, "n1");
    private static final Catalog LOST = force(FOUR, "n1");

    private static Catalog drain(Catalog catalog, String id) {
        return ClusterRequests.drain(catalog, id, survey(catalog));
    }

    private static Catalog remove(Catalog catalog, String id) {
        return ClusterRequests.remove(catalog, id, false, survey(catalog));
    }

    private static Catalog force(Catalog catalog, String id) {
        return ClusterRequests.remove(catalog, id, true, survey(catalog, id));
    }

    private static Catalog resize(Catalog catalog, int groups, int replicas) {
        return ClusterRequests.resize(catalog, groups, replicas, survey(catalog));
    }

    private static Catalog with(Catalog catalog, List<String> nodes, List<String> target, Change change) {
        return catalog.withGroups(List.of(new GroupPlacement(nodes, target, change, false)));
    }

    private static void assertRejected(ThrowingCallable request, String reason) {
        assertThatExceptionOfType(UnsafeRequestException.class)
                .isThrownBy(request)
                .withMessageContaining(reason);
    }

    private static void assertIdempotent(Catalog before, UnaryOperator<Catalog> request) {
        Catalog after = request.apply(before);

        assertThat(after).isNotEqualTo(before);
        assertThat(Catalogs.steps(after.withNextEpoch()))
                .allSatisfy(step -> assertThat(request.apply(step)).isEqualTo(step));
    }

    @Test
    void configuredNodeStoresTheFirstCatalogOnlyOnceAllOthersRespond() {
        Catalog configured = Placement.initial(THREE.nodes(), 2, 1);

        assertRejected(() -> ClusterRequests.requireFounders(configured, "n1", survey(configured, "n3")), "[n3]");
        ClusterRequests.requireFounders(configured, "n1", survey(configured));
        ClusterRequests.requireFounders(configured, "n4", survey(configured, "n3"));
        ClusterRequests.requireFounders(FOUR, "n1", survey(FOUR, "n3"));
    }

    @Test
    void everyRequestIsIdempotentAtEveryStepOfTheResultingChange() {
        assertIdempotent(THREE, catalog -> ClusterRequests.register(catalog, node("n4")));
        assertIdempotent(FOUR, catalog -> drain(catalog, "n1"));
        assertIdempotent(settle(DRAINING), catalog -> ClusterRequests.cancelDrain(catalog, "n1"));
        assertIdempotent(settle(DRAINING), catalog -> remove(catalog, "n1"));
        assertIdempotent(FOUR, catalog -> force(catalog, "n1"));
        assertIdempotent(FOUR, catalog -> resize(catalog, 5, 1));
    }

    @Test
    void theFirstCatalogHasTheReplicaIdsAndZonesThatTheNodesReport() {
        Catalog configured = Placement.initial(THREE.nodes(), 2, 3);
        ClusterNode replaced = new ClusterNode("n2", "n2~1", "http://n2", "n2:1", "z", State.ACTIVE);

        Catalog seeded = ClusterRequests.seed(configured, 9, hosting(replaced, List.of(0, 1)));

        assertThat(seeded).isEqualTo(configured.ofCluster(9).withNode(replaced));
        assertRejected(
                () -> ClusterRequests.seed(configured, 9, hosting(replaced, List.of(0))), "hosts the groups [0]");
    }

    private static Survey hosting(ClusterNode node, List<Integer> groups) {
        return new Survey(List.of(new NodeReport(node, 0, 0, groups, 1, List.of())));
    }

    @Test
    void drainingNodeThatRegistersAgainUpdatesItsUrlAndKeepsDraining() {
        ClusterNode moved = new ClusterNode("n1", "n1", "http://other", "n1:1", null, State.ACTIVE);

        assertThat(ClusterRequests.register(DRAINING, moved))
                .isEqualTo(DRAINING.withNode(moved.withState(State.DRAINING)));
    }

    @Test
    void raftAddressCanChangeOnlyInASingleNodeCluster() {
        ClusterNode moved = new ClusterNode("n1", "n1", "http://n1", "other:1", null, State.ACTIVE);

        assertThat(join(cluster(1, 1, 3), moved).nodes()).containsExactly(moved);
        assertRejected(() -> join(THREE, moved), "which cannot change");
    }

    @Test
    void rejectsAJoinWithAMissingOrDuplicateAddressOrToAFullClusterOrDuringTheNodesRemoval() {
        Catalog alone = cluster(1, 1, 3).withNode(new ClusterNode("n1", "n1", null, null, null, State.ACTIVE));

        assertRejected(() -> join(alone, node("n2")), "Node n1 has no address");
        assertRejected(
                () -> join(THREE, new ClusterNode("n4", "n4", "http://n1", "n4:1", null, State.ACTIVE)),
                "the same URL");
        assertRejected(
                () -> join(THREE, new ClusterNode("n4", "n4", "http://n4", "n1:1", null, State.ACTIVE)),
                "the same URL");
        assertRejected(() -> join(cluster(Catalog.MAX_NODES, 1, 1), node("new")), "maximum of 1000 nodes");
        assertRejected(() -> join(LOST, node("n1")), "is being removed");
    }

    @Test
    void rejectsADrainIfANodeIsUnknownOrUnreachableOrTooFewNodesWouldRemain() {
        assertRejected(() -> drain(FOUR, "n9"), "has no node n9");
        assertRejected(() -> drain(THREE, "n1"), "would leave 2 nodes for 3 replicas");
        assertRejected(() -> drain(DRAINING, "n2"), "would leave 2 nodes for 3 replicas");
        assertRejected(() -> drain(cluster(1, 1, 3), "n1"), "Add a node first.");
        assertRejected(() -> ClusterRequests.drain(FOUR, "n1", survey(FOUR, "n2")), "[n2] do not respond");
        assertRejected(() -> ClusterRequests.cancelDrain(FOUR, "n9"), "has no node n9");
        assertRejected(() -> ClusterRequests.cancelDrain(LOST, "n1"), "cannot be cancelled");
    }

    @Test
    void rejectsRemovingAnUndrainedNodeAndForceRemovingAReachableNodeOrTheLastReplica() {
        assertRejected(() -> remove(FOUR, "n1"), "has not been drained");
        assertRejected(() -> remove(DRAINING, "n1"), "is still draining");
        assertRejected(() -> ClusterRequests.remove(FOUR, "n1", false, survey(FOUR, "n1")), "add force=true");
        assertRejected(() -> ClusterRequests.remove(FOUR, "n1", true, survey(FOUR)), "Only a node that does not");
        assertRejected(() -> force(cluster(1, 1, 1), "n1"), "is the last active node");
        Catalog unreplicated = with(THREE, List.of("n1"), List.of("n1"), null);
        assertRejected(() -> force(unreplicated, "n1"), "Group 0 has no leader");
    }

    @Test
    void rejectsAResizeWithFewerGroupsTooFewNodesOrAnUnreachableNode() {
        assertRejected(() -> resize(THREE, 1, 3), "cannot be lowered");
        assertRejected(() -> resize(THREE, 2, 5), "too few for 5 replicas");
        assertRejected(() -> ClusterRequests.resize(THREE, 4, 3, survey(THREE, "n2")), "[n2] do not respond");
    }

    @Test
    void groupAddedByAResizeStartsWithAllItsReplicasAndNoHashSlots() {
        Catalog resized = resize(THREE, 3, 3);
        List<String> all = List.of("n1", "n2", "n3");

        assertThat(resized.groups().getLast()).isEqualTo(new GroupPlacement(all, all, null, true));
        assertThat(resized.slots()).isEqualTo(THREE.slots());
    }

    @Test
    void newGroupIsCreatedOnAnotherNodeIfItsOnlyNodeIsLost() {
        Catalog resized = resize(cluster(2, 1, 1), 2, 1);
        List<String> first = resized.groups().getFirst().nodes();

        Catalog after = force(resized, resized.groups().getLast().nodes().getFirst());

        assertThat(after.groups().getLast()).isEqualTo(new GroupPlacement(first, first, null, true));
    }

    @Test
    void drainingANodeRevertsAPendingReplicaAdditionOnThatNode() {
        Catalog adding = with(FOUR, List.of("n1", "n2", "n3"), List.of("n2", "n3", "n4"), new Change(1, "n4", true));

        assertThat(drain(adding, "n4").groups().getFirst().change())
                .isEqualTo(new Change(adding.epoch() + 1, "n4", false));
    }

    @Test
    void pendingReplicaAdditionIsReissuedWithANewEpochWhenAnotherNodeIsLost() {
        Catalog adding = with(FOUR, List.of("n1", "n2", "n3"), List.of("n2", "n3", "n4"), new Change(1, "n4", true));

        assertThat(force(adding, "n2").groups().getFirst().change())
                .isEqualTo(new Change(adding.epoch() + 1, "n4", true));
    }

    @Test
    void aReplicaThatTheMajorityNeedsIsNotRemovedEvenIfItsNodeIsDrained() {
        Catalog removing = with(cluster(3, 1, 1), List.of("n1", "n2"), List.of("n2"), new Change(1, "n3", false));

        Catalog reversed = force(removing, "n1").withNextEpoch();

        assertThat(reversed.groups().getFirst().change()).isEqualTo(new Change(2, "n3", true));
        assertThat(drain(reversed, "n3").groups()).isEqualTo(reversed.groups());
    }
}
