package io.assent.protocol.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterNode.State;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.Horizon;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates catalogs, and the reports of nodes that complete every step at once. */
final class Catalogs {

    private static final int MAX_STEPS = 10_000;

    private Catalogs() {}

    static ClusterNode node(String id) {
        return node(id, null);
    }

    static ClusterNode node(String id, @Nullable String zone) {
        return new ClusterNode(id, id, "http://" + id, id + ":1", zone, State.ACTIVE);
    }

    /** Returns a stored catalog with the nodes n1, n2 and so on. */
    static Catalog cluster(int nodes, int groups, int replicas) {
        List<ClusterNode> all =
                IntStream.rangeClosed(1, nodes).mapToObj(i -> node("n" + i)).toList();
        return Placement.initial(all, groups, replicas).ofCluster(7).withNextEpoch();
    }

    static Catalog join(Catalog catalog, ClusterNode node) {
        return ClusterRequests.register(catalog, node).withNextEpoch();
    }

    /** Returns the reports of all but the silent nodes. The first responding replica of each group leads it. */
    static Survey survey(Catalog catalog, String... silent) {
        return new Survey(reports(catalog, Long.MAX_VALUE, silent));
    }

    static List<NodeReport> reports(Catalog catalog, long room, String... silent) {
        Predicate<String> responds = id -> !List.of(silent).contains(id);
        Map<String, List<GroupReport>> led = new TreeMap<>();
        long exported = catalog.move() == null ? 0 : catalog.move().epoch();
        for (int number = 0; number < catalog.groups().size(); number++) {
            GroupPlacement group = catalog.groups().get(number);
            long changed = group.change() == null ? 0 : group.change().epoch();
            GroupReport report = new GroupReport(number, 1, true, 100, Horizon.NONE, changed, exported, null);
            group.nodes().stream()
                    .filter(responds)
                    .findFirst()
                    .ifPresent(id ->
                            led.computeIfAbsent(id, any -> new ArrayList<>()).add(report));
        }
        return catalog.nodes().stream()
                .filter(node -> responds.test(node.id()))
                .map(node -> report(catalog, node, room, led.getOrDefault(node.id(), List.of())))
                .toList();
    }

    static NodeReport report(Catalog catalog, ClusterNode node, long room, List<GroupReport> led) {
        return new NodeReport(node, catalog.cluster(), catalog.epoch(), List.of(), room, led);
    }

    /** Returns the catalog and all that the planner derives from it, in order. */
    static List<Catalog> steps(Catalog catalog, String... silent) {
        return Stream.iterate(
                        catalog,
                        Objects::nonNull,
                        current ->
                                Planner.next(current, survey(current, silent)).orElse(null))
                .limit(MAX_STEPS)
                .toList();
    }

    static Catalog settle(Catalog catalog, String... silent) {
        Catalog last = steps(catalog, silent).getLast();
        assertThat(Planner.isSettled(last)).isTrue();
        return last;
    }

    /** Returns the catalog with every group on its target, without planning the steps. */
    static Catalog complete(Catalog catalog) {
        return catalog.withGroups(
                targets(catalog).stream().map(GroupPlacement::on).toList());
    }

    static List<List<String>> targets(Catalog catalog) {
        return catalog.groups().stream().map(GroupPlacement::target).toList();
    }
}
