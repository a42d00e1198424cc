package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.api.ClusterView;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import io.assent.system.failure.FaultyHosts.Stall;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;

/** Injects several faults at once, and then repairs the cluster as the runbook describes. */
final class RandomFaults {

    enum Fault {
        KILL,
        PAUSE,
        PARTITION,
        ONE_WAY_PARTITION,
        HELD_LINKS,
        BROKEN_CONNECTIONS,
        DELAY,
        STALLED_DISK,
        LEADERSHIP_TRANSFER,
        WRONG_CLOCK,
        FULL_DISK,
        DAMAGED_FILE,
        MEMBERSHIP_CHANGE,
        ROLLING_RESTART
    }

    /** A round has at most one of these, so that only one node lacks its data and the operator does one thing at a time. */
    private static final Set<Fault> EXCLUSIVE =
            EnumSet.of(Fault.DAMAGED_FILE, Fault.MEMBERSHIP_CHANGE, Fault.ROLLING_RESTART);

    /** The faults of the first round and their victims. They are fixed, because CI runs only that round. */
    private static final Map<Fault, String> FIRST_ROUND =
            Map.of(Fault.KILL, "n1", Fault.PAUSE, "n2", Fault.PARTITION, "bank-b");

    private static final int FAULTS_PER_ROUND = 3;
    private static final int MAX_GROUPS = 4;
    private static final int MAX_RESTARTS_PER_REPAIR = 12;

    private final Random random;
    private final FaultyHosts hosts;
    private final ChangingCluster nodes;
    private final LocalCluster cluster;
    private final RunHistory history;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(2));
    private final Set<Server> paused = new HashSet<>();

    /** The servers that may exit in this round. Any other exit is a failure. */
    private final Set<String> mayExit = new HashSet<>();

    private Optional<String> damaged = Optional.empty();
    private Optional<String> drained = Optional.empty();
    private Optional<Server> corrected = Optional.empty();
    private int groups = 2;
    private int restarts;
    private volatile boolean clockWasWrong;

    RandomFaults(long seed, FaultyHosts hosts, ChangingCluster nodes, LocalCluster cluster, RunHistory history) {
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.hosts = hosts;
        this.nodes = nodes;
        this.cluster = cluster;
        this.history = history;
        nodes.whileWaiting(this::restartStopped);
    }

    /** Injects a kill, a pause and a partition in a random order, and leaves them in place for some seconds. */
    void injectFirstRound() throws IOException {
        List<Fault> faults = new ArrayList<>(EnumSet.copyOf(FIRST_ROUND.keySet()));
        Collections.shuffle(faults, random);
        injectAll(faults, fault -> server(FIRST_ROUND.get(fault)));
    }

    /** Injects random faults into random servers, and leaves them in place for some seconds. */
    void injectRandomRound() throws IOException {
        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        Collections.shuffle(faults, random);
        faults.removeAll(faults.stream().filter(EXCLUSIVE::contains).skip(1).toList());
        // A change is requested first, because a cluster with a fault would reject it.
        injectAll(
                faults.stream()
                        .limit(FAULTS_PER_ROUND)
                        .sorted(Comparator.comparing(each -> each != Fault.MEMBERSHIP_CHANGE))
                        .toList(),
                fault -> choose(cluster.all()));
    }

    /** Kills the leader of a random group, and a bank once the next leader has had some seconds. */
    void killLeaderAndBank() {
        int group = random.nextInt(groups);
        Server leader = server(Polling.untilPresent(
                "group " + group + " has a leader",
                Timeouts.CONDITION,
                () -> client.get(nodes.members().getFirst(), "/v1/cluster", ClusterView.class)
                        .map(view -> view.groups().get(group).leader())));
        for (Server victim : List.of(leader, choose(cluster.banks()))) {
            Polling.pause(Duration.ofMillis(5_000 + random.nextInt(5_000)));
            kill(victim);
            history.announce(Fault.KILL + " " + victim.name() + (victim.equals(leader) ? " group=" + group : ""));
        }
    }

    /** Returns which of a kill, a pause and a partition are in effect. */
    Set<Fault> inEffect() {
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        if (cluster.all().stream().anyMatch(server -> !server.isAlive())) {
            faults.add(Fault.KILL);
        }
        if (paused.stream().anyMatch(Server::isAlive)) {
            faults.add(Fault.PAUSE);
        }
        if (hosts.network().isPartitioned()) {
            faults.add(Fault.PARTITION);
        }
        return faults;
    }

    private void injectAll(List<Fault> faults, Function<Fault, Server> victims) throws IOException {
        for (Fault fault : faults) {
            history.announce(fault + " " + inject(fault, victims.apply(fault)));
            Polling.pause(Duration.ofMillis(random.nextInt(3_000)));
        }
        Polling.pause(Duration.ofSeconds(5 + random.nextInt(15)));
    }

    /** Injects a fault into the given server or, if the fault applies only to coordinators, into a random one. */
    private String inject(Fault fault, Server any) throws IOException {
        Server node = choose(nodes.members());
        List<String> others = cluster.all().stream()
                .map(Server::name)
                .filter(name -> !name.equals(any.name()))
                .sorted()
                .toList();
        switch (fault) {
            case KILL -> kill(any);
            case PAUSE -> pause(any);
            case PARTITION -> hosts.network().cut(List.of(any.name()), others);
            case ONE_WAY_PARTITION ->
                others.stream()
                        .filter(other -> random.nextBoolean())
                        .forEach(other -> hosts.network().cutOneWay(other, any.name()));
            case HELD_LINKS ->
                others.stream()
                        .filter(other -> random.nextBoolean())
                        .forEach(other -> hosts.network().hold(any.name(), other));
            case BROKEN_CONNECTIONS -> others.forEach(other -> hosts.network().breakConnections(any.name(), other));
            case DELAY -> hosts.network().delay(any.name());
            case STALLED_DISK -> {
                hosts.stallDisk(node.name(), random.nextBoolean() ? Stall.LOGS : Stall.ALL);
                return node.name();
            }
            case LEADERSHIP_TRANSFER -> {
                nodes.requestLeader(random.nextInt(groups), node.name());
                return node.name();
            }
            case WRONG_CLOCK -> {
                int days = random.nextBoolean() ? 2 : -2;
                kill(node);
                clockWasWrong = true;
                hosts.setClock(node.name(), days);
                corrected = Optional.of(node);
                node.start();
                // The node must read the clock before the repair corrects it.
                Polling.within(
                        Duration.ofMinutes(2),
                        () -> !node.isAlive()
                                || Ports.isOpen(node.url().getHost(), node.url().getPort()));
                return node.name() + " days=" + days;
            }
            case FULL_DISK -> {
                mayExit.add(node.name());
                hosts.fillDisk(node.name());
                return node.name();
            }
            case DAMAGED_FILE -> {
                kill(node);
                damaged = Optional.of(node.name());
                Optional<Path> file = hosts.damageFile(node.name(), new Random(random.nextLong()));
                node.start();
                return node.name() + " " + file;
            }
            case MEMBERSHIP_CHANGE -> {
                return changeMembership(node);
            }
            case ROLLING_RESTART -> {
                List.copyOf(nodes.members()).forEach(this::restart);
                return "all";
            }
        }
        return any.name();
    }

    /** Returns whether a node has started with a wrong clock. It keeps that time until its next start. */
    boolean clockWasWrong() {
        return clockWasWrong;
    }

    private Server server(String name) {
        return cluster.all().stream()
                .filter(server -> server.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private Server choose(List<Server> servers) {
        return servers.stream()
                .sorted(Comparator.comparing(Server::name))
                .toList()
                .get(random.nextInt(servers.size()));
    }

    private void kill(Server server) {
        mayExit.add(server.name());
        paused.remove(server);
        server.kill();
    }

    private void pause(Server server) {
        if (!mayExit.contains(server.name())) {
            server.signal("STOP");
            paused.add(server);
        }
    }

    private void restart(Server node) {
        if (!paused.contains(node)) {
            node.close();
            node.start();
            Polling.within(Duration.ofSeconds(30), () -> client.isReady(node));
        }
    }

    private String changeMembership(Server node) {
        if (nodes.members().size() < FaultyHosts.NODES.size()) {
            return "join " + nodes.startJoining(FaultyHosts.NODES.getLast()).name();
        }
        if (groups < MAX_GROUPS && random.nextBoolean()) {
            groups++;
            nodes.request("PATCH", "/v1/cluster", "{\"groups\":" + groups + "}");
            return "groups=" + groups;
        }
        String method = drained.isPresent() ? "DELETE" : "POST";
        String path = "/v1/cluster/nodes/" + drained.orElse(node.name()) + "/drain";
        nodes.request(method, path, "");
        drained = drained.isPresent() ? Optional.empty() : Optional.of(node.name());
        return method + " " + path;
    }

    /** Ends all faults, replaces damaged data, and waits until every server is ready and no change is running. */
    void repair() throws IOException {
        history.announce("repair");
        hosts.heal();
        paused.forEach(server -> server.signal("CONT"));
        paused.clear();
        if (damaged.isPresent()) {
            Server node = nodes.member(damaged.orElseThrow());
            node.kill();
            hosts.wipe(node.name());
            Server other = nodes.members().get(nodes.members().getFirst().equals(node) ? 1 : 0);
            // The last node has joined before, and still has the property.
            node.start(
                    node.name().equals(FaultyHosts.NODES.getLast())
                            ? new String[0]
                            : new String[] {"--assent.cluster.join=" + other.url()});
            damaged = Optional.empty();
        }
        nodes.awaitReady();
        nodes.awaitSettled();
        cluster.banks().forEach(client::awaitReady);
        mayExit.clear();
        restarts = 0;
    }

    /**
     * Offers the leadership to the node whose clock the last repair has corrected, and returns whether there is one.
     */
    boolean promoteCorrectedNode() throws IOException {
        Server node = corrected.orElse(null);
        corrected = Optional.empty();
        for (int group = 0; node != null && group < groups; group++) {
            int status = PlainHttp.post(
                            node.url() + "/v1/cluster/groups/" + group + "/leader",
                            "{\"node\":\"" + node.name() + "\"}")
                    .statusCode();
            history.announce("LEAD " + node.name() + " group=" + group + " status=" + status);
        }
        return node != null;
    }

    private void restartStopped() {
        for (Server server : cluster.all()) {
            if (!server.isAlive()) {
                assertThat(mayExit).as(server::exitReport).contains(server.name());
                assertThat(++restarts).as(server::exitReport).isLessThan(MAX_RESTARTS_PER_REPAIR);
                server.start();
            }
        }
    }
}
