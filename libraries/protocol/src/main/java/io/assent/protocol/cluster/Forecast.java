package io.assent.protocol.cluster;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.Horizon;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Predicts the course of a change by running the {@link Planner} against nodes that complete every step at once.
 *
 * @param steps the replica changes and slot moves, in the order in which they start
 * @param result the catalog after the last step
 */
public record Forecast(List<Step> steps, Catalog result) {

    /** A step that the planner orders. */
    public sealed interface Step {}

    /** The addition or removal of a replica. */
    public record ReplicaStep(int group, GroupPlacement.Change change) implements Step {}

    /** The move of a range of slots. */
    public record SlotStep(Catalog.SlotMove move) implements Step {}

    /** Returns the steps from a catalog to its target, including those that are in progress. */
    public static Forecast of(Catalog start) {
        List<Step> steps = new ArrayList<>();
        Catalog catalog = start;
        // Each round completes all steps of the previous one, so no step is listed twice.
        while (true) {
            steps.addAll(stepsInProgress(catalog));
            Optional<Catalog> next = Planner.next(catalog, allCompleted(catalog));
            if (next.isEmpty()) {
                return new Forecast(List.copyOf(steps), catalog);
            }
            catalog = next.get();
        }
    }

    /** Returns the obstacle that the surveyed nodes would meet once they have applied a catalog, if any. */
    public static Optional<String> obstacle(Catalog catalog, Survey actual) {
        List<GroupReport> groups = IntStream.range(0, catalog.groups().size())
                .filter(group -> actual.group(group).isPresent()
                        || catalog.groups().get(group).founding())
                .mapToObj(group -> completed(
                        catalog,
                        group,
                        actual.group(group).map(GroupReport::bytes).orElse(0L)))
                .toList();
        return Planner.obstacle(
                catalog, applied(catalog, groups, node -> actual.node(node).map(NodeReport::room)));
    }

    private static List<Step> stepsInProgress(Catalog catalog) {
        List<Step> steps = new ArrayList<>();
        for (int group = 0; group < catalog.groups().size(); group++) {
            GroupPlacement.Change change = catalog.groups().get(group).change();
            if (change != null) {
                steps.add(new ReplicaStep(group, change));
            }
        }
        Catalog.SlotMove move = catalog.move();
        if (move != null) {
            steps.add(new SlotStep(move));
        }
        return steps;
    }

    private static Survey allCompleted(Catalog catalog) {
        List<GroupReport> groups = IntStream.range(0, catalog.groups().size())
                .mapToObj(group -> completed(catalog, group, 0))
                .toList();
        return applied(catalog, groups, node -> Optional.of(Long.MAX_VALUE));
    }

    private static GroupReport completed(Catalog catalog, int group, long bytes) {
        GroupPlacement.Change change = catalog.groups().get(group).change();
        Catalog.SlotMove move = catalog.move();
        return new GroupReport(
                group,
                1,
                true,
                bytes,
                Horizon.NONE,
                change == null ? 0 : change.epoch(),
                move == null ? 0 : move.epoch(),
                null);
    }

    /** Returns a survey in which each node with a known room has applied the catalog, and the first leads all groups. */
    private static Survey applied(Catalog catalog, List<GroupReport> groups, Function<String, Optional<Long>> room) {
        List<NodeReport> reports = new ArrayList<>();
        for (ClusterNode node : catalog.nodes()) {
            List<GroupReport> led = reports.isEmpty() ? groups : List.of();
            room.apply(node.id())
                    .ifPresent(bytes -> reports.add(
                            new NodeReport(node, catalog.cluster(), catalog.epoch(), List.of(), bytes, led)));
        }
        return new Survey(reports);
    }
}
