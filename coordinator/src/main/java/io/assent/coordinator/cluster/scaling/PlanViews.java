package io.assent.coordinator.cluster.scaling;

import io.assent.protocol.api.PlanView;
import io.assent.protocol.cluster.Forecast;
import io.assent.protocol.cluster.Survey;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import java.util.ArrayList;
import java.util.List;

/** Converts the {@link Forecast} of a request to the response of {@code POST /v1/cluster/plan}. */
final class PlanViews {

    private PlanViews() {}

    /** Returns the plan of a request that turns the current catalog into the requested one. */
    static PlanView of(Catalog current, Catalog requested, Survey survey) {
        Forecast forecast = Forecast.of(requested);
        List<PlanView.Step> steps = new ArrayList<>(immediateSteps(current, requested));
        forecast.steps().forEach(step -> steps.add(describe(step)));
        for (ClusterNode node : current.nodes()) {
            if (forecast.result().node(node.id()).isEmpty()) {
                steps.add(new PlanView.Step("REMOVE_NODE", null, node.id(), "Remove node " + node.id()));
            }
        }
        return new PlanView(
                steps, Forecast.obstacle(requested, survey).orElse(null), LayoutViews.of(forecast.result(), null));
    }

    /** Returns the effects of the request itself, which need no round of the planner. */
    private static List<PlanView.Step> immediateSteps(Catalog current, Catalog requested) {
        List<PlanView.Step> steps = new ArrayList<>();
        if (requested.replicas() != current.replicas()) {
            steps.add(new PlanView.Step(
                    "SET_REPLICAS", null, null, "Set the number of replicas to " + requested.replicas()));
        }
        for (String node : entering(ClusterNode.State.DRAINING, current, requested)) {
            steps.add(new PlanView.Step("DRAIN_NODE", null, node, "Stop placing replicas on node " + node));
        }
        for (String node : entering(ClusterNode.State.ACTIVE, current, requested)) {
            steps.add(new PlanView.Step("ACTIVATE_NODE", null, node, "Resume placing replicas on node " + node));
        }
        for (int group = 0; group < requested.groups().size(); group++) {
            GroupPlacement placement = requested.groups().get(group);
            if (placement.founding()) {
                for (String node : placement.nodes()) {
                    steps.add(new PlanView.Step(
                            "CREATE_REPLICA", group, node, "Create group " + group + " on node " + node));
                }
            }
        }
        return steps;
    }

    private static List<String> entering(ClusterNode.State state, Catalog current, Catalog requested) {
        List<String> before = current.nodesIn(state);
        return requested.nodesIn(state).stream()
                .filter(node -> !before.contains(node))
                .toList();
    }

    private static PlanView.Step describe(Forecast.Step step) {
        return switch (step) {
            case Forecast.ReplicaStep(int group, GroupPlacement.Change change) -> describe(group, change);
            case Forecast.SlotStep(Catalog.SlotMove move) ->
                new PlanView.Step(
                        "MOVE_SLOTS",
                        move.source(),
                        null,
                        "Move %s slots from group %s to group %s"
                                .formatted(move.slots().size(), move.source(), move.target()));
        };
    }

    private static PlanView.Step describe(int group, GroupPlacement.Change change) {
        String node = change.node();
        return change.adds()
                ? new PlanView.Step("COPY_REPLICA", group, node, "Copy group " + group + " to node " + node)
                : new PlanView.Step("REMOVE_REPLICA", group, node, "Remove group " + group + " from node " + node);
    }
}
