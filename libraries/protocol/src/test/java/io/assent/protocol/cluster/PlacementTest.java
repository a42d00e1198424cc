package io.assent.protocol.cluster;

import static io.assent.protocol.cluster.Catalogs.cluster;
import static io.assent.protocol.cluster.Catalogs.complete;
import static io.assent.protocol.cluster.Catalogs.join;
import static io.assent.protocol.cluster.Catalogs.node;
import static io.assent.protocol.cluster.Catalogs.survey;
import static io.assent.protocol.cluster.Catalogs.targets;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterNode.State;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the replicas of Raft groups are assigned to nodes and zones as nodes join and drain. */
class PlacementTest {

    /** The expected values were computed independently, with the formula of the releases. */
    @Test
    void initialPlacementMatchesEarlierReleases() {
        assertThat(targets(cluster(5, 8, 3)))
                .map(nodes -> String.join("", nodes))
                .containsExactly("n2n3n4", "n3n4n5", "n2n3n4", "n2n3n5", "n1n2n3", "n1n2n3", "n2n3n5", "n1n3n5");
    }

    @Test
    void initialPlacementIgnoresZones() {
        List<ClusterNode> nodes = IntStream.rangeClosed(1, 5)
                .mapToObj(i -> node("n" + i, "z" + i % 2))
                .toList();

        assertThat(targets(Placement.initial(nodes, 8, 3))).isEqualTo(targets(cluster(5, 8, 3)));
    }

    @Test
    void theFirstCatalogSpreadsTheReplicasOverZonesSoThatAJoinMovesOnlyItsShare() {
        List<ClusterNode> nodes = IntStream.rangeClosed(1, 30)
                .mapToObj(i -> node("n" + i, "z" + i % 3))
                .toList();

        Catalog seeded = ClusterRequests.seed(Placement.initial(nodes, 256, 3), 7, new Survey(List.of()));

        assertThat(zoneCounts(seeded)).containsOnly(3L);
        assertJoinMovesOnlyTheShare(complete(seeded), node("new", "z1"));
    }

    @ParameterizedTest
    @CsvSource({"3, 4", "3, 16", "4, 64", "9, 100", "99, 256"})
    void joiningNodeGetsItsShareOfReplicasAndNoOtherReplicaMoves(int nodes, int groups) {
        Catalog before = cluster(nodes, groups, 3);

        assertJoinMovesOnlyTheShare(before, node("new"));
    }

    @Test
    @FullTierTest
    void thousandthNodeGetsItsShareOfReplicasAndNoOtherReplicaMoves() {
        assertJoinMovesOnlyTheShare(cluster(999, 1024, 3), node("new"));
    }

    @Test
    void randomJoinsAndDrainsMoveOnlyNecessaryReplicasAndKeepOneReplicaPerZone() {
        for (int seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            boolean zoned = seed % 2 == 0;
            List<ClusterNode> first = IntStream.range(0, 3)
                    .mapToObj(i -> node("first" + i, zoned ? "z" + i : null))
                    .toList();
            Catalog catalog = Placement.initial(first, 1 + random.nextInt(40), 3);
            List<String> joined = new ArrayList<>();
            for (int step = 0; step < 12; step++) {
                if (joined.isEmpty() || random.nextInt(3) > 0) {
                    joined.add("n" + seed + "-" + step);
                    catalog = assertJoinMovesOnlyTheShare(
                            catalog, node(joined.getLast(), zoned ? "z" + random.nextInt(3) : null));
                } else {
                    catalog = assertDrainMovesOnlyItsReplicas(catalog, joined.remove(random.nextInt(joined.size())));
                }
                assertThat(zoneCounts(catalog)).as("seed %d", seed).containsOnly(zoned ? 3L : 1L);
            }
        }
    }

    private static Catalog assertJoinMovesOnlyTheShare(Catalog before, ClusterNode node) {
        Catalog after = join(before, node);
        double share =
                3.0 * before.groups().size() / after.nodesIn(State.ACTIVE).size();
        List<String> gained = gained(before, after);

        assertThat(gained).isSubsetOf(node.id()).hasSizeLessThanOrEqualTo((int) (1.2 * share));
        if (node.zone() == null) {
            assertThat(gained).hasSize((int) share);
        }
        assertThat(targets(after))
                .allSatisfy(target -> assertThat(target).hasSize(3).doesNotHaveDuplicates());
        return complete(after);
    }

    private static Catalog assertDrainMovesOnlyItsReplicas(Catalog before, String id) {
        Catalog after = ClusterRequests.drain(before, id, survey(before));

        assertThat(gained(after, before))
                .isEqualTo(Collections.nCopies(before.groupsOn(id).size(), id));
        assertThat(gained(before, after)).hasSameSizeAs(before.groupsOn(id));
        return complete(after);
    }

    /** Returns the node of each replica that only the second catalog has. */
    private static List<String> gained(Catalog before, Catalog after) {
        return IntStream.range(0, before.groups().size())
                .boxed()
                .flatMap(group -> after.groups().get(group).target().stream()
                        .filter(node -> !before.groups().get(group).target().contains(node)))
                .toList();
    }

    private static List<Long> zoneCounts(Catalog catalog) {
        return targets(catalog).stream()
                .map(target -> target.stream()
                        .map(id -> catalog.node(id).orElseThrow().zone())
                        .distinct()
                        .count())
                .toList();
    }

    @Test
    void theFirstNodeOfAMissingZoneGetsAReplicaOfEveryGroup() {
        List<ClusterNode> nodes = List.of(node("a1", "a"), node("a2", "a"), node("b1", "b"));

        Catalog after = join(Placement.initial(nodes, 8, 3), node("c1", "c"));

        assertThat(zoneCounts(after)).containsOnly(3L);
    }

    @Test
    void aDrainSpreadsTheReplicasEvenly() {
        Catalog before = complete(join(cluster(3, 12, 3), node("n4")));
        before = complete(join(before, node("n5")));

        Catalog after = assertDrainMovesOnlyItsReplicas(before, "n1");

        assertThat(after.nodesIn(State.ACTIVE))
                .allSatisfy(id -> assertThat(after.groupsOn(id)).hasSizeBetween(8, 10));
    }

    @Test
    void replicaCountStaysOddWhileJoiningNodesRaiseItToTheConfiguredCount() {
        Catalog catalog = cluster(1, 2, 5);
        List<Integer> sizes = new ArrayList<>();
        for (int i = 2; i <= 6; i++) {
            catalog = complete(join(catalog, node("n" + i)));
            sizes.add(targets(catalog).getFirst().size());
        }

        assertThat(sizes).containsExactly(1, 3, 3, 5, 5);
    }
}
