package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.api.ClusterView;
import io.assent.system.Timeouts;
import io.assent.system.failure.FaultyHosts.Stall;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts and ends single faults in a cluster with one group, three replicas and a spare node. */
final class FaultInjector {

    private final FaultyHosts hosts;
    private final ChangingCluster nodes;
    private final RunHistory history;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(5));
    private final List<Fault> active = new ArrayList<>();
    private final Set<String> killed = new HashSet<>();
    private @Nullable String drained;

    /** A fault that lasts until it is {@linkplain #end ended}, with the nodes that it affects. */
    record Fault(String description, List<String> nodes, Runnable remedy) {}

    FaultInjector(FaultyHosts hosts, ChangingCluster nodes, RunHistory history) {
        this.hosts = hosts;
        this.nodes = nodes;
        this.history = history;
        nodes.whileWaiting(this::assertNoExit);
    }

    /** Returns the nodes of the group's replicas: the leader, and then the followers in the order of their names. */
    List<String> replicas() {
        ClusterView.Group group = Polling.untilPresent(
                "the group has a leader",
                Timeouts.CONDITION,
                () -> client.get(nodes.members().getFirst(), "/v1/cluster", ClusterView.class)
                        .map(view -> view.groups().getFirst())
                        .filter(view -> view.replicas().stream()
                                .anyMatch(each -> each.node().equals(view.leader()))));
        Stream<String> all =
                group.replicas().stream().map(ClusterView.Replica::node).sorted();
        return Stream.concat(Stream.ofNullable(group.leader()), all).distinct().toList();
    }

    /** Returns the term that a replica has persisted. Unlike a request, this works whatever has happened to its node. */
    long term(String node) {
        try (Stream<Path> groups = Files.list(nodes.dataOf(node).resolve("raft"))) {
            Properties vote = new Properties();
            vote.load(new StringReader(
                    Files.readString(groups.findAny().orElseThrow().resolve("current/raft-meta"))));
            return Long.parseLong(vote.getProperty("term"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Fault stall(String node, Stall stall) {
        return begin(
                "stall " + stall + " of " + node,
                List.of(node),
                () -> hosts.stallDisk(node, stall),
                () -> hosts.resumeDisk(node));
    }

    Fault hold(String from, String to) {
        return begin(
                "hold " + from + " to " + to,
                List.of(from, to),
                () -> hosts.network().hold(from, to),
                () -> hosts.network().release(from, to));
    }

    Fault freeze(String node) {
        return begin("freeze " + node, List.of(node), () -> signal(node, "STOP"), () -> signal(node, "CONT"));
    }

    private void signal(String node, String signal) {
        Optional.of(nodes.member(node)).filter(Server::isAlive).ifPresent(server -> server.signal(signal));
    }

    Fault kill(String node) {
        assertNoExit();
        Server server = nodes.member(node);
        killed.add(node);
        return begin("kill " + node, List.of(node), server::kill, () -> {
            if (killed.remove(node)) {
                server.start();
            }
        });
    }

    void breakConnections(String one, String other) {
        history.announce("break " + one + " and " + other);
        hosts.network().breakConnections(one, other);
    }

    void transferLeadership(String to) {
        history.announce("transfer to " + to);
        nodes.requestLeader(0, to);
    }

    /** Starts to move a node's replica to the spare node. The cluster must be healthy. */
    void moveReplica(String from) {
        history.announce("drain " + from);
        if (drained != null) {
            nodes.request("DELETE", "/v1/cluster/nodes/" + drained + "/drain", "");
            nodes.awaitSettled();
        }
        nodes.request("POST", "/v1/cluster/nodes/" + from + "/drain", "");
        drained = from;
    }

    private Fault begin(String description, List<String> affected, Runnable action, Runnable remedy) {
        history.announce(description);
        action.run();
        active.add(new Fault(description, affected, remedy));
        return active.getLast();
    }

    List<Fault> active() {
        return List.copyOf(active);
    }

    void end(Fault fault) {
        history.announce("end " + fault.description());
        active.remove(fault);
        fault.remedy().run();
    }

    /** Ends the faults that do not affect the given node, and waits until the restarted nodes listen. */
    void healAllBut(String node) {
        history.announce("heal all but " + node);
        endAll(fault -> !fault.nodes().contains(node));
        Polling.until(
                "the restarted nodes listen",
                Timeouts.CONDITION,
                () -> nodes.members().stream().noneMatch(each -> !each.name().equals(node) && each.isStarting()));
    }

    /** Ends all faults, and waits until every node is ready and no replica is being moved. */
    void healAll() {
        endAll(fault -> true);
        nodes.awaitReady();
        nodes.awaitSettled();
    }

    private void endAll(Predicate<Fault> selected) {
        active().stream().filter(selected).forEach(this::end);
    }

    /** Asserts that no node has exited by itself. */
    void assertNoExit() {
        for (Server node : nodes.members()) {
            assertThat(node.isAlive() || killed.contains(node.name()))
                    .as(node::exitReport)
                    .isTrue();
        }
    }
}
