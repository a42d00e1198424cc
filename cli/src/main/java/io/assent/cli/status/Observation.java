package io.assent.cli.status;

import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.LayoutView;
import io.assent.protocol.api.MeasurementsView;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Joins the three responses that describe a cluster into one row for each node and group. */
record Observation(ClusterView cluster, @Nullable LayoutView layout, Measurements measurements) {

    StatusReport report(HealthRules rules, List<String> endpointProblems) {
        List<StatusReport.Group> groups =
                cluster.groups().stream().map(this::group).toList();
        List<StatusReport.Node> nodes =
                cluster.nodes().stream().map(node -> node(node, groups)).toList();
        List<String> problems = Stream.concat(endpointProblems.stream(), rules.problems(nodes, groups).stream())
                .toList();
        return new StatusReport(problems.isEmpty(), cluster.version(), nodes, groups, layout, problems, List.of());
    }

    private StatusReport.Group group(ClusterView.Group group) {
        // The survivors may still name a dead leader.
        boolean led =
                nodesOf(group, role -> role.equals("LEADER")).stream().anyMatch(node -> node.equals(group.leader()));
        return new StatusReport.Group(
                group.id(),
                led ? group.leader() : null,
                group.term(),
                nodesOf(group, role -> true),
                nodesOf(group, role -> !role.equals("UNKNOWN")),
                measurements.bytes(group.id()).orElse(null),
                group.failover(),
                group.commits());
    }

    private static List<String> nodesOf(ClusterView.Group group, Predicate<String> role) {
        return group.replicas().stream()
                .filter(replica -> role.test(replica.role()))
                .map(ClusterView.Replica::node)
                .toList();
    }

    private StatusReport.Node node(ClusterView.Node node, List<StatusReport.Group> groups) {
        String id = node.id();
        Optional<LayoutView.Node> placed = layout == null
                ? Optional.empty()
                : layout.nodes().stream().filter(each -> each.id().equals(id)).findFirst();
        Optional<MeasurementsView.Node> measured = measurements.of(id);
        return new StatusReport.Node(
                id,
                node.url(),
                measurements.rejectsCredentials(id) ? StatusReport.DENIED : node.state(),
                measured.flatMap(each -> Optional.ofNullable(each.ready())).orElse(null),
                placed.map(LayoutView.Node::state).orElse(null),
                placed.map(LayoutView.Node::zone).orElse(null),
                node.version(),
                numbersOf(groups, group -> group.nodes().contains(id)),
                numbersOf(groups, group -> id.equals(group.leader())),
                lagOf(id),
                measured.map(measurements::skewOf).orElse(null),
                measured.map(MeasurementsView.Node::roomBytes).orElse(null));
    }

    private static List<Integer> numbersOf(List<StatusReport.Group> groups, Predicate<StatusReport.Group> filter) {
        return groups.stream().filter(filter).map(StatusReport.Group::id).toList();
    }

    private @Nullable Long lagOf(String node) {
        return cluster.groups().stream()
                .flatMap(group -> group.replicas().stream())
                .filter(replica -> replica.node().equals(node))
                .flatMap(replica -> Stream.ofNullable(replica.lag()))
                .max(Long::compare)
                .orElse(null);
    }
}
