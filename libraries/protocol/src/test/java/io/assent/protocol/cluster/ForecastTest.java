package io.assent.protocol.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.SlotTable;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the predicted steps and obstacles of changes to a cluster of four nodes with one group on the first three. */
class ForecastTest {

    private static final Catalog CATALOG = new Catalog(
            1,
            1,
            3,
            Stream.of("n1", "n2", "n3", "n4")
                    .map(id -> new ClusterNode(id, id, "http://" + id, id + ":1", null, ClusterNode.State.ACTIVE))
                    .toList(),
            List.of(GroupPlacement.on(List.of("n1", "n2", "n3"))),
            SlotTable.even(1),
            null);

    @Test
    void drainAddsTheNewReplicaFirst() {
        assertThat(changes(ClusterRequests.drain(CATALOG, "n3", survey(100)))).containsExactly("+n4", "-n3");
    }

    @Test
    void forcedRemovalDropsTheDeadReplicaFirst() {
        Catalog requested = ClusterRequests.remove(CATALOG, "n3", true, survey(100, "n3"));

        assertThat(changes(requested)).containsExactly("-n3", "+n4");
        assertThat(Forecast.of(requested).result().node("n3")).isEmpty();
    }

    @Test
    void newGroupsEndWithEqualShares() {
        Catalog requested = ClusterRequests.resize(CATALOG, 64, 3, survey(100));
        Forecast forecast = Forecast.of(requested);

        assertThat(forecast.steps()).hasSize(63).doesNotHaveDuplicates();
        assertThat(forecast.result().slots().counts(64)).containsOnly(256);
        assertThat(Forecast.obstacle(requested, survey(100))).isEmpty();
    }

    @Test
    void predictsThatAFullDiskOrASilentNodeHaltsTheChange() {
        Catalog requested = ClusterRequests.drain(CATALOG, "n3", survey(100)).withNextEpoch();

        assertThat(Forecast.obstacle(requested, survey(10)).orElseThrow()).contains("needs 50 bytes", "n4");
        assertThat(Forecast.obstacle(requested, survey(100, "n2"))).contains("the nodes [n2] do not respond");
    }

    private static List<String> changes(Catalog requested) {
        return Forecast.of(requested.withNextEpoch()).steps().stream()
                .map(step -> ((Forecast.ReplicaStep) step).change())
                .map(change -> (change.adds() ? "+" : "-") + change.node())
                .toList();
    }

    private static Survey survey(long room, String... silent) {
        List<GroupReport> led = List.of(new GroupReport(0, 1, true, 50, Horizon.NONE, 0, 0, null));
        return new Survey(CATALOG.nodes().stream()
                .filter(node -> !List.of(silent).contains(node.id()))
                .map(node -> new NodeReport(node, 1, 1, CATALOG.groupsOn(node.id()), room, led))
                .toList());
    }
}
