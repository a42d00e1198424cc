package io.assent.coordinator.cluster.scaling;

import io.assent.protocol.api.LayoutView;
import io.assent.protocol.cluster.Planner;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Converts a catalog to the response of {@code GET /v1/cluster/layout}. */
final class LayoutViews {

    private LayoutViews() {}

    /** Converts the latest catalog. */
    static LayoutView of(Catalog catalog, @Nullable String obstacle) {
        return of(catalog, Planner.isSettled(catalog), obstacle);
    }

    /** Converts a copy that the leader of group 0 has not confirmed. */
    static LayoutView unconfirmed(Catalog catalog) {
        return of(catalog, false, "the leader of group 0 has not confirmed this layout");
    }

    private static LayoutView of(Catalog catalog, boolean settled, @Nullable String obstacle) {
        int[] slots = catalog.slots().counts(catalog.groups().size());
        Catalog.SlotMove move = catalog.move();

        return new LayoutView(
                catalog.epoch(),
                catalog.replicas(),
                settled,
                Planner.replicaChangesLeft(catalog),
                Planner.slotsToMove(catalog),
                settled ? null : obstacle,
                catalog.nodes().stream()
                        .map(node -> of(node, catalog.groupsOn(node.id())))
                        .toList(),
                IntStream.range(0, slots.length)
                        .mapToObj(id -> of(id, catalog.groups().get(id), slots[id]))
                        .toList(),
                move == null
                        ? null
                        : new LayoutView.SlotMove(
                                move.slots().from(), move.slots().to(), move.source(), move.target()));
    }

    private static LayoutView.Node of(ClusterNode node, List<Integer> groups) {
        String state = switch (node.state()) {
            case ACTIVE -> "ACTIVE";
            case DRAINING -> groups.isEmpty() ? "DRAINED" : "DRAINING";
            case LOST -> "REMOVING";
        };
        return new LayoutView.Node(node.id(), node.url(), node.zone(), state, groups);
    }

    private static LayoutView.Group of(int id, GroupPlacement group, int slots) {
        GroupPlacement.Change change = group.change();
        return new LayoutView.Group(
                id,
                group.hosts(),
                group.target(),
                change != null && change.adds() ? change.node() : null,
                change != null && !change.adds() ? change.node() : null,
                slots);
    }
}
