package io.assent.cli;

import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.LayoutView;
import io.assent.protocol.api.MeasurementsView;
import java.util.ArrayList;
import java.util.List;

/** Builds the responses of a cluster whose nodes are named n1, n2 and so on. */
final class Responses {

    static final String CLUSTER = "GET /v1/cluster";
    static final String LAYOUT = CLUSTER + "/layout";
    static final String MEASUREMENTS = CLUSTER + "/measurements";

    private Responses() {}

    /** Returns one group that names n1 as its leader. A node with the role UNKNOWN is down, and followers lag by 7. */
    static ClusterView cluster(String url, String... roles) {
        List<ClusterView.Node> nodes = new ArrayList<>();
        List<ClusterView.Replica> replicas = new ArrayList<>();
        for (String role : roles) {
            String id = "n" + (nodes.size() + 1);
            nodes.add(new ClusterView.Node(id, url, role.equals("UNKNOWN") ? "DOWN" : "UP", "1"));
            replicas.add(new ClusterView.Replica(id, role, 10L, role.equals("LEADER") ? 0L : 7L));
        }
        return new ClusterView(nodes, List.of(new ClusterView.Group(0, null, "n1", 1, replicas, 1)), "accept");
    }

    /** Returns a layout with n1 in a state. While that is DRAINING, group 0 is being copied to n2. */
    static LayoutView layout(String state) {
        boolean moving = state.equals("DRAINING");
        LayoutView.Group group =
                new LayoutView.Group(0, List.of("n1", "n2"), List.of("n2"), moving ? "n2" : null, null, 16_384);
        return new LayoutView(
                1,
                1,
                !moving,
                moving ? 2 : 0,
                0,
                moving ? "group 0 is adding node n2" : null,
                List.of(new LayoutView.Node("n1", null, null, state, List.of(0))),
                List.of(group),
                null);
    }

    static MeasurementsView measurements(MeasurementsView.Node... nodes) {
        return new MeasurementsView(List.of(nodes), List.of());
    }

    static MeasurementsView.Node measured(String id, long offset, long error, long bytes) {
        return new MeasurementsView.Node(
                id, 0, offset, error, 1, List.of(new MeasurementsView.Replica(0, bytes)), true);
    }
}
