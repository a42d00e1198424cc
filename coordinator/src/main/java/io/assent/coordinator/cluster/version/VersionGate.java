package io.assent.coordinator.cluster.version;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.StoredVersion;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.LogRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/**
 * Raises the {@linkplain ClusterVersion cluster version}, so that no node writes a format that another cannot read.
 *
 * <ol>
 *   <li>One node confirms that every node supports the version, and persists it.
 *   <li>A node whose persisted version is ahead of one of its groups asks every node to persist that version.
 *   <li>Once all have confirmed it, the node logs the version in the groups that it leads.
 * </ol>
 *
 * <p>A node that does not respond blocks steps 1 and 3. Steps 2 and 3 depend only on persisted state, so they resume
 * after a crash. An operator triggers step 1. The {@linkplain ClusterVersion#MINIMUM minimum} needs none of these steps,
 * because every release that can be in the cluster supports it.
 */
@Component
final class VersionGate {

    private static final Logger LOG = LoggerFactory.getLogger(VersionGate.class);

    private final ClusterLayout layout;
    private final Logs logs;
    private final StoredVersion stored;
    private final Peers peers;
    private final int supported;

    /** The highest version that every node is known to have persisted. Used only by {@link #advance}. */
    private int confirmed = ClusterVersion.MINIMUM;

    /** The last logged reason for waiting. Used only by {@link #advance}. */
    private String loggedObstacle = "";

    /** Counts down, because the batches of a group's event loop have positive numbers. */
    private long lastBatch;

    /** The other nodes of the cluster. */
    @FunctionalInterface
    interface Peers {
        /**
         * Asks a node to persist a version if it supports it, and returns the node's report. The version
         * {@link ClusterVersion#ORIGINAL} changes nothing. The future fails if no report arrives within a timeout.
         */
        CompletableFuture<NodeVersion> persist(ClusterLayout.Node node, int version);
    }

    @Autowired
    VersionGate(ClusterLayout layout, Logs logs, StoredVersion stored, Peers peers) {
        this(layout, logs, stored, peers, ClusterVersion.LATEST);
    }

    VersionGate(ClusterLayout layout, Logs logs, StoredVersion stored, Peers peers, int supported) {
        this.supported = supported;
        this.layout = layout;
        this.logs = logs;
        this.stored = stored;
        this.peers = peers;
    }

    /** Returns the lowest version of the hosted groups, or the persisted version if this node hosts none. */
    int versionInUse() {
        return logs.hosted().stream()
                .mapToInt(log -> log.state().version())
                .min()
                .orElseGet(stored::get);
    }

    /**
     * Starts raising the cluster to a version, which {@link #advance} completes.
     *
     * @return a clause that explains why nothing was changed, or empty if the version was accepted
     */
    Optional<String> raise(int version) throws IOException {
        boolean needed = version > versionInUse();
        Optional<String> obstacle = obstacleTo(version);
        if (needed && obstacle.isEmpty()) {
            persist(version);
        }
        return obstacle;
    }

    /** Returns a clause that explains why the cluster cannot be raised to a version, or empty. Changes nothing. */
    Optional<String> obstacleTo(int version) {
        if (version < stored.get()) {
            return Optional.of("node " + layout.self().id() + " has already persisted version " + stored.get()
                    + ", and a version cannot be lowered");
        }
        if (version <= versionInUse()) {
            return Optional.empty();
        }
        return survey(ClusterVersion.ORIGINAL).obstacle(version, NodeVersion::supported, "supports");
    }

    /** Persists a version if this release supports it, and returns this node's report. */
    NodeVersion persist(int version) throws IOException {
        if (version > stored.get() && version <= supported) {
            stored.raiseTo(version);
            LOG.info(
                    "Persisted the cluster version. Earlier releases cannot open this node's data: version={}",
                    version);
        }
        return report();
    }

    private NodeVersion report() {
        return new NodeVersion(layout.self().id(), supported, stored.get());
    }

    /** Performs the steps that are due. Must be called periodically, by one thread. */
    void advance() throws IOException {
        if (logs.awaitsAdmission()) {
            return;
        }
        for (Log log : logs.hosted()) {
            persist(log.state().version());
        }
        int version = stored.get();

        // A replica that is still replaying its log may be about to apply the version.
        List<Log> behind = logs.hosted().stream()
                .filter(log -> log.state().version() < version && log.status().caughtUp())
                .toList();
        if (confirmed < version && (!behind.isEmpty() || logs.hosted().isEmpty())) {
            confirm(version);
        }
        if (confirmed >= version) {
            behind.forEach(log -> appendIfLeader(log, version));
        }
    }

    private void confirm(int version) {
        Optional<String> obstacle = survey(version).obstacle(version, NodeVersion::persisted, "has persisted");
        if (obstacle.isEmpty()) {
            confirmed = version;
            LOG.info("Every node has persisted the cluster version: version={}", version);
        }
        obstacle.ifPresent(reason -> logObstacle(version, reason));
    }

    private void logObstacle(int version, String obstacle) {
        if (!obstacle.equals(loggedObstacle)) {
            loggedObstacle = obstacle;
            LOG.info("Waiting to raise the cluster version: version={} reason={}", version, obstacle);
        }
    }

    /** Appends the record without waiting for the result. It is idempotent, and is retried until the state shows it. */
    private void appendIfLeader(Log log, int version) {
        Log.Leadership leadership = log.leadership();
        if (leadership.ready()) {
            log.append(new Log.BatchId(--lastBatch), leadership.term(), List.of(new LogRecord.Version(version)));
        }
    }

    /** Asks the other nodes, in parallel, to persist a version, and collects the reports of all nodes. */
    private Survey survey(int version) {
        Map<ClusterLayout.Node, CompletableFuture<NodeVersion>> responses = new LinkedHashMap<>();
        for (ClusterLayout.Node node : layout.nodes()) {
            responses.put(
                    node,
                    node.equals(layout.self())
                            ? CompletableFuture.completedFuture(report())
                            : peers.persist(node, version));
        }
        Survey survey = new Survey(new ArrayList<>(), new ArrayList<>());
        responses.forEach((node, response) -> {
            try {
                NodeVersion report = response.join();
                if (node.id().equals(report.node())) {
                    survey.reports().add(report);
                } else {
                    survey.failures().add("the URL of node " + node.id() + " leads to node " + report.node());
                }
            } catch (CompletionException e) {
                survey.failures()
                        .add("node " + node.id() + " did not respond successfully at " + node.url() + " ("
                                + e.getCause() + ")");
            }
        });
        return survey;
    }

    /** The reports of the nodes that responded, and a clause for each of the others. */
    private record Survey(List<NodeVersion> reports, List<String> failures) {

        /** Names every node that has not reported at least the given version, or returns empty if there is none. */
        Optional<String> obstacle(int version, ToIntFunction<NodeVersion> reported, String verb) {
            List<String> obstacles = new ArrayList<>(failures);
            reports.stream()
                    .filter(node -> reported.applyAsInt(node) < version)
                    .forEach(node -> obstacles.add(
                            "node " + node.node() + " " + verb + " only version " + reported.applyAsInt(node)));
            return obstacles.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", obstacles));
        }
    }
}
