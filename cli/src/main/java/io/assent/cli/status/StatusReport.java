package io.assent.cli.status;

import io.assent.cli.output.Table;
import io.assent.cli.output.Text;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.LayoutView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code assent status}. A null value is unknown.
 *
 * @param problems the reasons why the cluster is not healthy, each with its remedy
 * @param attention the findings that need an operator but are no fault of a node, and the checks that have failed
 */
record StatusReport(
        boolean healthy,
        @Nullable Integer version,
        List<Node> nodes,
        List<Group> groups,
        @Nullable LayoutView layout,
        List<String> problems,
        List<String> attention) {

    /** The state of a node that runs, but rejects the credentials. */
    static final String DENIED = "DENIED";

    /**
     * One node.
     *
     * @param lag the largest number of entries by which one of its replicas trails the leader
     */
    record Node(
            String id,
            String url,
            String state,
            @Nullable Boolean ready,
            @Nullable String membership,
            @Nullable String zone,
            @Nullable String release,
            List<Integer> groups,
            List<Integer> leads,
            @Nullable Long lag,
            @Nullable Skew clockSkew,
            @Nullable Long roomBytes) {}

    /** How far a clock is ahead of the median of all clocks, and the maximum error of that figure. */
    record Skew(long millis, long errorMillis) {}

    /** One group. Its leader is null unless that node itself confirms the role. */
    record Group(
            int id,
            @Nullable String leader,
            long term,
            List<String> nodes,
            List<String> responding,
            @Nullable Long bytes,
            ClusterView.@Nullable Failover failover,
            @Nullable Boolean commits) {

        /** Returns whether the group could elect a successor, as a cell of the table. */
        @Nullable
        String failoverText() {
            return switch (failover == null ? ClusterView.Failover.UNKNOWN : failover.state()) {
                case ClusterView.Failover.POSSIBLE -> "yes";
                case ClusterView.Failover.BLOCKED, ClusterView.Failover.TOO_FEW_REPLICAS -> "no";
                default -> null;
            };
        }
    }

    boolean isUp(String node) {
        return nodes.stream()
                .anyMatch(each -> each.id().equals(node) && each.state().equals("UP"));
    }

    StatusReport withAttention(List<String> findings) {
        return new StatusReport(healthy, version, nodes, groups, layout, problems, findings);
    }

    List<String> lines() {
        Table nodeTable = new Table(
                "NODE",
                "STATE",
                "READY",
                "MEMBERSHIP",
                "REPLICAS",
                "LEADS",
                "LAG",
                "SKEW",
                "ROOM",
                "ZONE",
                "RELEASE",
                "URL");
        for (Node node : nodes) {
            Skew skew = node.clockSkew();
            Boolean ready = node.ready();
            nodeTable.row(
                    node.id(),
                    node.state(),
                    ready == null ? null : ready ? "yes" : "no",
                    node.membership(),
                    node.groups().size(),
                    node.leads().size(),
                    node.lag(),
                    skew == null ? null : Text.duration(Duration.ofMillis(skew.millis())),
                    Text.bytes(node.roomBytes()),
                    node.zone(),
                    node.release(),
                    node.url());
        }
        Table groupTable = new Table("GROUP", "LEADER", "TERM", "UP", "SIZE", "NODES", "FAILOVER");
        for (Group group : groups) {
            groupTable.row(
                    group.id(),
                    group.leader(),
                    group.term(),
                    group.responding().size() + "/" + group.nodes().size(),
                    Text.bytes(group.bytes()),
                    group.nodes(),
                    group.failoverText());
        }
        List<String> lines = new ArrayList<>(nodeTable.lines());
        lines.add("");
        lines.addAll(groupTable.lines());
        lines.add("");
        lines.add("Cluster version: " + Objects.toString(version, "unknown"));
        if (layout != null && !layout.settled()) {
            lines.add("The layout is not settled. " + RemainingWork.of(layout));
        }
        if (healthy) {
            lines.add(attention.isEmpty() ? "The cluster is healthy." : "The coordinators have no problems, but:");
        }
        lines.addAll(problems);
        lines.addAll(attention);
        return lines;
    }
}
