package io.assent.benchmarks.process;

import io.assent.launcher.Coordinators;
import io.assent.launcher.Coordinators.Node;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.protocol.api.ClusterView;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** Coordinator processes that form one cluster. The methods about the leader and the log refer to group 0. */
public final class CoordinatorCluster implements AutoCloseable {

    private static final Duration ELECTION = Duration.ofMinutes(1);

    private final ClusterSettings settings;
    private final Control control;
    private final Path directory;
    private final List<CoordinatorNode> nodes = new CopyOnWriteArrayList<>();

    private CoordinatorCluster(ClusterSettings settings, Control control, Path directory) {
        this.settings = settings;
        this.control = control;
        this.directory = directory;
        List<Node> first = IntStream.rangeClosed(1, settings.nodes())
                .mapToObj(n -> new Node("n" + n, Ports.freeUrl()))
                .toList();
        List<String> listing = first.size() > 1 ? Coordinators.listing(first) : List.of();
        first.forEach(node -> nodes.add(new CoordinatorNode(node, settings, directory, listing)));
    }

    /**
     * Starts a cluster and waits until it is ready and has a leader.
     *
     * @param directory an existing directory for data and logs
     */
    public static CoordinatorCluster start(ClusterSettings settings, Control control, Path directory) {
        CoordinatorCluster cluster = new CoordinatorCluster(settings, control, directory);
        boolean ready = false;
        try {
            cluster.nodes.forEach(CoordinatorNode::start);
            cluster.nodes.forEach(node -> node.awaitReady(control));
            cluster.leader();
            ready = true;
            return cluster;
        } finally {
            if (!ready) {
                cluster.close();
            }
        }
    }

    /** Starts the only node, which has stopped, with the addresses that other nodes need to join it. */
    public void restartForGrowth() {
        CoordinatorNode node = nodes.getFirst();
        node.configureWithAddresses();
        node.start();
        node.awaitReady(control);
    }

    /** Starts a node that joins the cluster, without waiting for it. */
    public void addNode() {
        Node node = new Node("n" + (nodes.size() + 1), Ports.freeUrl());
        nodes.add(new CoordinatorNode(
                node, settings, directory, node.joining(runningUrls().getFirst())));
        nodes.getLast().start();
    }

    /** All nodes, in the order of their ids. */
    public List<CoordinatorNode> nodes() {
        return List.copyOf(nodes);
    }

    /** Base URLs of all nodes. */
    public List<URI> urls() {
        return nodes.stream().map(CoordinatorNode::url).toList();
    }

    /** Base URLs of the nodes whose process is running. */
    public List<URI> runningUrls() {
        return nodes.stream()
                .filter(CoordinatorNode::isRunning)
                .map(CoordinatorNode::url)
                .toList();
    }

    /** Waits until a node reports that it is the leader, and returns that node. */
    public CoordinatorNode leader() {
        return Polling.untilPresent(
                "A leader",
                ELECTION,
                Duration.ofMillis(100),
                () -> nodes.stream()
                        .filter(CoordinatorNode::isRunning)
                        .filter(node -> group(node)
                                .filter(group -> node.id().equals(group.leader()))
                                .isPresent())
                        .findFirst());
    }

    /** Waits until every running replica has nearly caught up with the leader. */
    public void awaitCaughtUp() {
        Polling.untilPresent(
                "All replicas having caught up",
                ELECTION,
                Duration.ofMillis(300),
                () -> group(leader()).filter(group -> group.replicas().stream().allMatch(CoordinatorCluster::isNear)));
    }

    private static boolean isNear(ClusterView.Replica replica) {
        Long lag = replica.lag();
        return lag != null && lag < 100;
    }

    private Optional<ClusterView.Group> group(CoordinatorNode node) {
        return control.get(node.url().resolve("/v1/cluster"), ClusterView.class).stream()
                .flatMap(view -> view.groups().stream())
                .findFirst();
    }

    /** Returns the combined CPU time of all nodes. */
    public Duration cpu() {
        return nodes.stream().map(CoordinatorNode::cpu).reduce(Duration.ZERO, Duration::plus);
    }

    /** Returns the HTTP requests that all nodes have counted. The counts are NaN if a node does not respond. */
    public HttpExchanges exchanges() {
        StringBuilder all = new StringBuilder();
        for (URI url : urls()) {
            Optional<String> metrics = control.get(url.resolve("/actuator/prometheus"));
            if (metrics.isEmpty()) {
                return new HttpExchanges(Double.NaN, Double.NaN);
            }
            all.append(metrics.get());
        }
        return HttpExchanges.parse(all.toString());
    }

    public Pinning pinning() {
        return settings.pinning();
    }

    /** Pins all nodes to the given cores. */
    public void moveTo(String cores) {
        nodes.stream()
                .filter(CoordinatorNode::isRunning)
                .forEach(node -> settings.pinning().move(node.pid(), cores));
    }

    @Override
    public void close() {
        nodes.forEach(CoordinatorNode::close);
    }
}
