package io.assent.cli.status;

import io.assent.cli.output.Text;
import io.assent.protocol.api.ClusterView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Determines the problems of a cluster, each with its remedy. */
record HealthRules(long maxLag, Duration maxSkew) {

    List<String> problems(List<StatusReport.Node> nodes, List<StatusReport.Group> groups) {
        List<String> problems = new ArrayList<>();
        List<String> denied = nodes.stream()
                .filter(node -> node.state().equals(StatusReport.DENIED))
                .map(StatusReport.Node::id)
                .toList();
        groups.forEach(
                group -> problemOf(group, denied).ifPresent(text -> problems.add("Group " + group.id() + " " + text)));
        for (StatusReport.Node node : nodes) {
            problemsOf(node, groups).forEach(text -> problems.add("Node " + node.id() + " " + text));
        }
        groups.stream()
                .flatMap(group -> Stream.ofNullable(group.failover()))
                .flatMap(failover -> failover.failedConnections().stream())
                .map(HealthRules::problemOf)
                .distinct()
                .forEach(problems::add);
        return problems;
    }

    private static String problemOf(ClusterView.FailedConnection failed) {
        String remedy = switch (failed.cause()) {
            case "TLS" -> "Check the certificates and trusted authorities in assent.raft.ssl-bundle on both nodes.";
            case "REJECTED" -> "See \"A node rejects Raft requests\" in the runbook.";
            case "UNRESOLVED" -> "Check the name service on " + failed.from() + ".";
            default -> "Check the address, and the firewalls between the two nodes.";
        };
        return "Node " + failed.from() + " cannot open Raft connections to " + failed.to() + ". " + failed.detail()
                + ". " + remedy;
    }

    private static boolean lacksQuorum(StatusReport.Group group) {
        return 2 * group.responding().size() <= group.nodes().size();
    }

    private static Optional<String> problemOf(StatusReport.Group group, List<String> denied) {
        if ((lacksQuorum(group) || group.leader() == null) && !Collections.disjoint(group.nodes(), denied)) {
            return Optional.of("cannot be checked while one of its nodes rejects the credentials.");
        }
        if (lacksQuorum(group)) {
            return Optional.of("has no quorum. Start its nodes. If their data is lost, run \"assent backup"
                    + " create --allow-local\" and restore.");
        }
        if (Boolean.FALSE.equals(group.commits())) {
            return Optional.of("has a leader, but commits nothing. If this lasts, check the disks and the network.");
        }
        ClusterView.Failover failover = group.failover();
        if (failover != null && failover.state().equals(ClusterView.Failover.BLOCKED)) {
            return Optional.of(
                    "could not elect a successor if its leader failed. Repair the Raft connections before you stop a node.");
        }
        return group.leader() == null
                ? Optional.of("has no leader. If this lasts, check the connections between the Raft addresses.")
                : Optional.empty();
    }

    private List<String> problemsOf(StatusReport.Node node, List<StatusReport.Group> groups) {
        if (node.state().equals(StatusReport.DENIED)) {
            return List.of("rejects the credentials. Give all nodes the same secrets and clients.");
        }
        if (!node.state().equals("UP")) {
            // A removal needs a quorum.
            return groups.stream().anyMatch(HealthRules::lacksQuorum)
                    ? List.of("does not respond. Start it, or check the network.")
                    : List.of("does not respond. Start it, with assent.cluster.join if it has lost its data, or run"
                            + " \"assent remove " + node.id() + " --force\" if it will never return.");
        }
        List<String> problems = new ArrayList<>();
        if (Boolean.FALSE.equals(node.ready())) {
            problems.add("is not ready. If this lasts, read its log, and check its Raft connections and certificate.");
        }
        for (StatusReport.Group group : groups) {
            if (group.nodes().contains(node.id()) && !group.responding().contains(node.id())) {
                problems.add("does not serve its replica of group " + group.id() + ". If this lasts, read its log.");
            }
        }
        if (node.lag() != null && node.lag() > maxLag) {
            problems.add("lags by " + node.lag() + " entries. If this lasts, check its disk and its network.");
        }
        StatusReport.Skew skew = node.clockSkew();
        if (skew != null && Math.abs(skew.millis()) - skew.errorMillis() > maxSkew.toMillis()) {
            problems.add("has a clock skew of " + Text.duration(Duration.ofMillis(skew.millis()))
                    + ". Correct the wrong clock, and restart its node.");
        }
        if (node.roomBytes() != null && node.roomBytes() <= 0) {
            problems.add("is short of disk space. Enlarge its volume.");
        }
        return List.copyOf(problems);
    }
}
