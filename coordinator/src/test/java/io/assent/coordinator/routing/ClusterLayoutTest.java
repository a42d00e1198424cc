package io.assent.coordinator.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.state.SlotRange;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;

/** Tests how the configured nodes are validated, and how replicas and slots are distributed. */
class ClusterLayoutTest {

    private static List<ClusterProperties.Node> nodes(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> new ClusterProperties.Node(
                        "n" + i, URI.create("http://127.0.0.1:" + (8080 + i) + "/"), "127.0.0.1:" + (9080 + i)))
                .toList();
    }

    private static ClusterLayout layout(String self, List<ClusterProperties.Node> nodes, int groups) {
        return new ClusterLayout(
                new NodeProperties(self, Path.of("data")),
                new ClusterProperties(
                        nodes,
                        null,
                        null,
                        groups,
                        3,
                        Duration.ofSeconds(3),
                        10,
                        Duration.ofSeconds(1),
                        Duration.ofSeconds(1),
                        10,
                        null));
    }

    @ParameterizedTest
    @CsvSource({
        "http://node_a:8081, node-a:9081, assent.cluster.nodes[0].url names the host node_a",
        "http://node-a:8081, node_a:9081, assent.cluster.nodes[0].raft names the host node_a"
    })
    void rejectsAHostWithAnUnderscoreAndNamesTheProperty(URI url, String raft, String words) {
        assertThatThrownBy(() -> layout("a", List.of(new ClusterProperties.Node("a", url, raft)), 1))
                .hasMessageContaining(words);
    }

    @Test
    void defaultsToASingleNodeWithOneGroup() {
        ClusterLayout layout = layout("n1", List.of(), 1);

        assertThat(layout.isAlone()).isTrue();
        assertThat(layout.groups()).extracting(ClusterLayout.Group::id).containsExactly(0);
        assertThat(layout.self().url()).isNull();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 7, 100, 1024})
    void distributesAllSlotsEvenlyOverTheGroups(int groups) {
        ClusterLayout layout = layout("n1", List.of(), groups);

        int next = 0;
        for (ClusterLayout.Group group : layout.groups()) {
            SlotRange slots = layout.catalog().slots().slotsOf(group.id()).getFirst();
            assertThat(slots.from()).isEqualTo(next);
            assertThat(slots.to() - slots.from() + 1).isBetween(SlotRange.SLOTS / groups, SlotRange.SLOTS / groups + 1);
            next = slots.to() + 1;
        }
        assertThat(next).isEqualTo(SlotRange.SLOTS);
        assertThat(layout.groups()).hasSize(groups);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 7, 100, 1024})
    void idempotencyKeyMapsToTheGroupThatOwnsItsSlot_D2(int groups) {
        ClusterLayout layout = layout("n1", List.of(), groups);

        for (int i = 0; i < 1_000; i++) {
            String key = "key-" + i;
            assertThat(layout.catalog()
                            .slots()
                            .slotsOf(layout.groupOf(key))
                            .getFirst()
                            .contains(SlotRange.slotOf(key)))
                    .isTrue();
        }
    }

    @Test
    void placementIsTheSameOnEveryNodeRegardlessOfNodeOrder() {
        List<ClusterProperties.Node> shuffled = new ArrayList<>(nodes(5));
        Collections.reverse(shuffled);

        assertThat(layout("n1", nodes(5), 16).groups())
                .isEqualTo(layout("n4", shuffled, 16).groups());
    }

    @Test
    void placesEachGroupOnThreeDistinctNodesWithSimilarReplicaCountsPerNode() {
        ClusterLayout layout = layout("n1", nodes(5), 100);

        Map<String, Long> held = layout.groups().stream()
                .flatMap(group -> group.replicas().stream())
                .collect(Collectors.groupingBy(ClusterLayout.Node::id, Collectors.counting()));

        assertThat(layout.groups()).allSatisfy(group -> {
            assertThat(group.replicas()).hasSize(3);
            assertThat(new HashSet<>(group.replicas())).hasSize(3);
        });
        assertThat(held).hasSize(5);
        assertThat(held.values()).allSatisfy(count -> assertThat(count).isBetween(45L, 75L));
    }

    @Test
    void addingANodeKeepsMostReplicasInPlace() {
        ClusterLayout before = layout("n1", nodes(5), 100);
        ClusterLayout after = layout("n1", nodes(6), 100);

        long kept = IntStream.range(0, 100)
                .mapToLong(g ->
                        ids(before, g).stream().filter(ids(after, g)::contains).count())
                .sum();

        assertThat(kept).isGreaterThan(200);
    }

    private static List<String> ids(ClusterLayout layout, int group) {
        return layout.groups().get(group).replicas().stream()
                .map(ClusterLayout.Node::id)
                .toList();
    }

    @Test
    void stripsTheTrailingSlashFromNodeUrls() {
        assertThat(layout("n1", nodes(3), 1).self().url()).isEqualTo("http://127.0.0.1:8081");
    }

    @Test
    void rejectsANodeIdThatIsNotInTheNodeList() {
        assertThatThrownBy(() -> layout("n9", nodes(3), 1))
                .isInstanceOf(InvalidConfigurationPropertyValueException.class);
    }

    @Test
    void rejectsTwoNodesWithTheSameIdUrlOrAddress() {
        List<ClusterProperties.Node> twice = new ArrayList<>(nodes(2));
        twice.add(nodes(1).getFirst());

        assertThatThrownBy(() -> layout("n1", twice, 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("assent.cluster.nodes[2].id");
    }
}
