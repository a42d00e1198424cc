package io.assent.benchmarks.scaling;

import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.report.Report;
import io.assent.launcher.Polling;
import io.assent.protocol.api.LayoutView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.springframework.util.Assert;

/** Changes a cluster, and records when each change happened. */
final class PlannedChanges {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration CHANGE_TIMEOUT = Duration.ofHours(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /**
     * A part of the run. The times are {@link System#nanoTime} values.
     *
     * @param change whether the cluster changes in this period, so that the targets apply
     * @param completed when the change was complete
     * @param to when the observation ended
     * @param cores the mean number of cores used by the coordinators that still ran at the end
     */
    record Period(String name, boolean change, long from, long completed, long to, double cores) {}

    private final CoordinatorCluster cluster;
    private final Control control;
    private final Report report;
    private final List<Period> periods = new ArrayList<>();

    PlannedChanges(CoordinatorCluster cluster, Control control, Report report) {
        this.cluster = cluster;
        this.control = control;
        this.report = report;
    }

    /**
     * Adds a node, doubles the groups, and drains and removes a node.
     *
     * @param groups the number of groups afterwards
     * @param baseline the length of the period without a change
     * @param settling how long to keep observing after each change, because leaders are only balanced then
     */
    void run(int groups, Duration baseline, Duration settling) {
        observe("no change", false, Duration.ZERO, () -> Polling.pause(baseline));

        // A node registers only when it is ready, so its start can be observed apart from the change.
        observe("no change, a JVM starts", false, Duration.ZERO, this::addNode);
        observe("add a node", true, settling, this::awaitSettled);
        observe("double the groups", true, settling, () -> resize(groups));
        CoordinatorNode leaving = cluster.leader();
        observe("drain and remove the leader of group 0", true, settling, () -> retire(leaving));
    }

    /** Grows a single node with one group to three nodes and two groups. */
    void grow(Duration baseline, Duration settling) {
        observe("no change", false, Duration.ZERO, () -> Polling.pause(baseline));
        observe("no change, two JVMs start", false, Duration.ZERO, () -> {
            addNode();
            addNode();
        });
        observe("copy the store to two nodes", true, settling, this::awaitSettled);
        observe("move half of the keys to a second group", true, settling, () -> resize(2));
    }

    private void addNode() {
        cluster.addNode();
        await(
                "The new node is listed",
                layout -> layout.nodes().size() == cluster.nodes().size());
    }

    private void resize(int groups) {
        request("PATCH", "/v1/cluster", Map.of("groups", groups));
        awaitSettled();
    }

    private void retire(CoordinatorNode node) {
        request("POST", "/v1/cluster/nodes/" + node.id() + "/drain", Map.of());
        awaitSettled();
        request("DELETE", "/v1/cluster/nodes/" + node.id(), Map.of());
        Polling.until("The removed node has exited", TIMEOUT, () -> !node.isRunning());
    }

    private void observe(String name, boolean change, Duration settling, Runnable action) {
        report.progress(name);
        long from = System.nanoTime();
        Map<String, Duration> cpuBefore = cpuByNode();
        action.run();
        long completed = System.nanoTime();
        Polling.pause(settling);
        long to = System.nanoTime();
        double cpu = cpuByNode().entrySet().stream()
                .mapToLong(node -> node.getValue()
                        .minus(cpuBefore.getOrDefault(node.getKey(), Duration.ZERO))
                        .toNanos())
                .sum();
        periods.add(new Period(name, change, from, completed, to, cpu / (to - from)));
    }

    private Map<String, Duration> cpuByNode() {
        return cluster.nodes().stream()
                .filter(CoordinatorNode::isRunning)
                .collect(Collectors.toMap(CoordinatorNode::id, CoordinatorNode::cpu));
    }

    private void request(String method, String path, Object body) {
        Polling.untilPresent(
                "The cluster accepts " + method + " " + path,
                TIMEOUT,
                () -> control.exchange(cluster.runningUrls().getFirst().resolve(path), method, body));
    }

    private void awaitSettled() {
        await("The change is complete", LayoutView::settled);
    }

    private void await(String description, Predicate<LayoutView> condition) {
        Polling.untilPresent(description, CHANGE_TIMEOUT, POLL_INTERVAL, () -> {
            for (CoordinatorNode node : cluster.nodes()) {
                Assert.state(node.isRunning(), () -> node.id() + " has exited. See " + node.log());
            }
            return control.get(cluster.urls().getFirst().resolve("/v1/cluster/layout"), LayoutView.class)
                    .filter(condition);
        });
    }

    List<Period> periods() {
        return List.copyOf(periods);
    }
}
