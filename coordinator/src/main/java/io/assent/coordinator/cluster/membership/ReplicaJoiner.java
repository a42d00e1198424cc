package io.assent.coordinator.cluster.membership;

import io.assent.coordinator.backup.RestoreGrants;
import io.assent.coordinator.cluster.membership.MembersController.MembersForm;
import io.assent.coordinator.cluster.membership.MembersController.ReplicaForm;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.StoredVersion;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.LocalClusterView;
import io.assent.coordinator.routing.NodeClient;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.wire.ApiPaths;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.retry.RetryException;
import org.springframework.core.retry.RetryPolicy;
import org.springframework.core.retry.RetryTemplate;
import org.springframework.stereotype.Component;
import org.springframework.web.util.UriComponentsBuilder;
import tools.jackson.databind.json.JsonMapper;

/**
 * Rejoins a node that has lost its data to its groups as a new replica (Q1). Under its old identity, the node could
 * vote a second time in the same term.
 *
 * <p>The old replica is removed from the groups before the logs start, and the new one is added once they are running.
 * Each step is idempotent, so a node that stops in between resumes at its next start.
 *
 * <p>A node that restores a cluster is joined in the same way. The requests of the joining nodes carry the
 * {@linkplain RestoreGrants grants} that it waits for.
 */
@Component
public final class ReplicaJoiner {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaJoiner.class);
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    /** The timeout for each step, long enough for a large snapshot. The node then exits, and resumes when restarted. */
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(10);

    private static final String RETRY_ACTION =
            "Check the other nodes with \"assent status\", and restart this node to resume joining. "
                    + StartupRefusedException.WITHOUT_MAJORITY;

    private static final String REJOIN_ACTION =
            "If a volume is not mounted, mount it. If the data is lost, set assent.cluster.join to the URL of another"
                    + " node and restart this node. It then joins as a new replica. "
                    + StartupRefusedException.WITHOUT_MAJORITY;

    private final ClusterLayout layout;
    private final Logs logs;
    private final NodeClient client;
    private final StoredVersion storedVersion;
    private final RestoreGrants grants;

    /** A lenient mapper, because a node of a later version may return additional fields. */
    private final JsonMapper json = JsonMapper.shared();

    ReplicaJoiner(
            ClusterLayout layout, Logs logs, NodeClient client, StoredVersion storedVersion, RestoreGrants grants) {
        this.layout = layout;
        this.logs = logs;
        this.client = client;
        this.storedVersion = storedVersion;
        this.grants = grants;
    }

    /**
     * Checks that a node without data has never had any, according to the other nodes that respond within a short
     * timeout. Otherwise it could vote twice in the same term, and acknowledged entries could be lost.
     *
     * @throws StartupRefusedException if another node knows that one of this node's replicas has had data, or this
     *     node has granted the restore of another node
     */
    public void failIfDataIsLost() {
        if (grants.hasGrantedAnother()) {
            throw new StartupRefusedException(
                    "This node cannot create a new cluster, because it has granted the restore " + grants.granted()
                            + ".",
                    "Start it with assent.cluster.join, as before. " + RestoreGrants.START_OVER);
        }
        List<CompletableFuture<Map<Integer, List<String>>>> futures =
                otherNodeUrls().stream().map(client::holders).toList();
        for (Log log : logs.hosted()) {
            int group = log.state().group();
            if (futures.stream()
                    .anyMatch(future ->
                            future.join().getOrDefault(group, List.of()).contains(log.replica()))) {
                throw new StartupRefusedException(
                        "The other nodes report that replica " + log.replica() + " previously had data of group "
                                + group + ", but this node has none.",
                        REJOIN_ACTION);
            }
        }
    }

    /**
     * Begins this node's attempt to restore the groups from backups.
     *
     * @return whether the restore may proceed at once; otherwise {@link #awaitGrants} must precede it
     * @throws StartupRefusedException if another node is running, or this node has granted another restore
     */
    public boolean beginRestore() {
        failIfAnotherNodeRuns();
        grants.beginAttempt();
        return grants.missing() == 0;
    }

    /**
     * Waits until a majority has granted this node's restore, or until {@code running} returns false.
     *
     * @throws StartupRefusedException if another node is running, or the grants do not arrive within the timeout
     */
    public void awaitGrants(BooleanSupplier running) {
        LOG.info(
                "Waiting for a majority of the nodes to grant the restore. Start the other nodes with"
                        + " assent.cluster.join={}: attempt={} missingGrants={}",
                layout.self().url(),
                grants.ownAttempt(),
                grants.missing());
        long deadline = System.nanoTime() + STEP_TIMEOUT.toNanos();
        while (running.getAsBoolean()) {
            boolean granted = grants.missing() == 0;
            failIfAnotherNodeRuns();
            if (granted) {
                return;
            }
            if (System.nanoTime() - deadline > 0) {
                throw new StartupRefusedException(
                        "No majority of the nodes has granted the restore within " + STEP_TIMEOUT.toMinutes()
                                + " minutes.",
                        "Restart this node, and start the other nodes with empty data directories and"
                                + " assent.cluster.join=" + layout.self().url() + ". They must run this release.");
            }
            LockSupport.parkNanos(RETRY_DELAY.toNanos());
        }
    }

    /** Lets any running node veto a restore, which would create a second cluster with older state next to it. */
    private void failIfAnotherNodeRuns() {
        Map<String, CompletableFuture<Map<Integer, List<String>>>> futures = new TreeMap<>();
        otherNodeUrls().forEach(url -> futures.put(url, client.holders(url)));
        futures.forEach((url, response) -> {
            if (!response.join().isEmpty()) {
                throw new StartupRefusedException(
                        "Cannot restore the groups from a backup while another node is running: " + url + ".",
                        "If that node still has its data, remove assent.cluster.restore and set assent.cluster.join="
                                + url + " to join it. Otherwise stop all other nodes and restore on one node only.");
            }
        });
    }

    /**
     * Removes this node's previous replica from its groups.
     *
     * @throws StartupRefusedException if this does not succeed within the timeout
     */
    public void leave() {
        if (logs.hosted().isEmpty()) {
            return;
        }
        LOG.info("This node has no data and is joining its groups as a new replica. Removing its previous replica"
                + " first");
        logs.hosted().forEach(log -> changeMembership(new MembersRequest(log, null, () -> false)));
    }

    /**
     * Adds this node's replica to its groups, which completes its startup as a member. The logs must be running.
     *
     * @param outside supplies the logs that do not yet show a committed admission of their replica
     * @throws StartupRefusedException if this does not succeed within the timeout
     */
    public void enter(Supplier<Collection<Log>> outside) {
        for (Log log : outside.get()) {
            changeMembership(
                    new MembersRequest(log, log.replica(), () -> !outside.get().contains(log)));
        }
        grants.finish();
    }

    private void changeMembership(MembersRequest request) {
        RetryTemplate retryTemplate = new RetryTemplate(RetryPolicy.builder()
                .maxRetries(Long.MAX_VALUE)
                .timeout(STEP_TIMEOUT)
                .delay(RETRY_DELAY)
                .excludes(StartupRefusedException.class)
                .build());
        try {
            MembersForm result = retryTemplate.<@Nullable MembersForm>execute(request::send);
            if (result == null) {
                LOG.info("Membership confirmed by the local log: group={}", request.group);
            } else {
                LOG.info("Membership confirmed: group={} replicas={}", request.group, result.members());
            }
        } catch (RetryException e) {
            if (e.getCause() instanceof StartupRefusedException refusal) {
                throw refusal;
            }
            throw new StartupRefusedException(
                    "This node could not " + (request.leaving ? "remove its previous replica from" : "join") + " group "
                            + request.group + ": " + request.blockers() + ".",
                    RETRY_ACTION,
                    e);
        }
    }

    /** A membership change request. Each attempt is sent to the next of the other nodes. */
    private final class MembersRequest {
        private final int group;
        private final boolean leaving;
        private final BooleanSupplier admitted;
        private final byte[] body;
        private Iterator<String> urls = List.<String>of().iterator();

        /** Why the latest request to each node has failed, by URL. */
        private final Map<String, String> blockers = new LinkedHashMap<>();

        private boolean advisedRestore;

        MembersRequest(Log log, @Nullable String replica, BooleanSupplier admitted) {
            this.group = log.state().group();
            this.admitted = admitted;
            this.leaving = replica == null;
            this.body =
                    json.writeValueAsBytes(new ReplicaForm(group, layout.self().id(), replica));
        }

        /** Returns the leader's confirmation, or null if the local log proves the admission instead. */
        @Nullable
        MembersForm send() throws IOException {
            if (!urls.hasNext()) {
                urls = otherNodeUrls().iterator();
            }
            String url = urls.next();
            try {
                MembersForm response = post(url);
                if (persistPrecondition(url, response)) {
                    response = post(url);
                }
                if (response.obstacle() == null) {
                    return response;
                }
                recordBlocker(url, response.obstacle());
            } catch (CompletionException e) {
                // The leader may be this node, or another that is still joining. Its HTTP port is then closed.
                if (admitted.getAsBoolean()) {
                    return null;
                }
                recordFailure(url, Optional.ofNullable(e.getCause()).orElse(e));
            }
            throw new IOException(blockers());
        }

        /** A node without a leader holds the request until it times out, so its view of the group must tell why. */
        private void recordFailure(String url, Throwable failure) {
            List<ClusterView.Replica> replicas = replicasSeenBy(url);
            List<String> responding = replicas.stream()
                    .filter(replica -> !replica.role().equals(LocalClusterView.UNKNOWN))
                    .map(ClusterView.Replica::node)
                    .toList();
            if (replicas.isEmpty()
                    || replicas.stream().anyMatch(replica -> replica.role().equals(Log.Role.LEADER.name()))) {
                recordBlocker(url, url + " did not respond successfully: " + failure);
            } else if (2 * responding.size() > replicas.size()) {
                recordBlocker(url, "the group has no leader");
            } else {
                recordBlocker(
                        url,
                        "the group has no majority, because only " + responding + " of its " + replicas.size()
                                + " replicas respond");
                if (!advisedRestore) {
                    advisedRestore = true;
                    LOG.warn(
                            "Group {} has no majority. Start its other nodes. {}",
                            group,
                            StartupRefusedException.WITHOUT_MAJORITY);
                }
            }
        }

        /** Returns the group's replicas according to a node, or none if that node does not respond. */
        private List<ClusterView.Replica> replicasSeenBy(String url) {
            return client.get(url, ApiPaths.CLUSTER)
                    .thenApply(response -> json.readValue(response, ClusterView.class).groups().stream()
                            .filter(each -> each.id() == group)
                            .flatMap(each -> each.replicas().stream())
                            .toList())
                    .exceptionally(failure -> List.of())
                    .join();
        }

        /** Sends the request. What this node has persisted goes into the query. */
        private MembersForm post(String url) {
            String target = UriComponentsBuilder.fromPath(ApiPaths.CLUSTER_MEMBERS)
                    .queryParam("version", storedVersion.get())
                    .queryParamIfPresent("grant", Optional.ofNullable(grants.granted()))
                    .encode()
                    .toUriString();
            return json.readValue(client.post(url, target, body).join(), MembersForm.class);
        }

        /** Persists the cluster version or the grant that the response asks for, and returns whether it did. */
        private boolean persistPrecondition(String url, MembersForm response) throws IOException {
            Integer version = response.version();
            if (version != null) {
                persistVersion(version);
                return true;
            }
            String attempt = response.restore();
            // A node that is past leaving may have data.
            if (attempt == null || !leaving || attempt.equals(grants.granted())) {
                return false;
            }
            if (!grants.grant(attempt)) {
                recordBlocker(
                        url,
                        "this node cannot grant the restore " + attempt + ", because it has granted "
                                + grants.granted());
                throw new IOException(blockers());
            }
            LOG.info("Granted a restore: attempt={}", attempt);
            return true;
        }

        private void persistVersion(int version) {
            if (version > ClusterVersion.LATEST) {
                throw new StartupRefusedException(
                        "The cluster has version " + version + ", but this release supports only versions up to "
                                + ClusterVersion.LATEST + ".",
                        "Run the same release as the other nodes.");
            }
            try {
                storedVersion.raiseTo(version);
            } catch (IOException e) {
                throw new StartupRefusedException(
                        "This node could not persist the cluster version: " + e + ".",
                        "Check the data directory, and restart this node to resume joining.",
                        e);
            }
        }

        private void recordBlocker(String url, String reason) {
            if (!blockers.containsValue(reason)) {
                LOG.info("Waiting for a membership change: group={} reason={}", group, reason);
            }
            blockers.put(url, reason);
        }

        String blockers() {
            return blockers.values().stream().distinct().collect(Collectors.joining("; "));
        }
    }

    /** Returns the URLs of the other nodes, starting with the one in {@code assent.cluster.join}. */
    private List<String> otherNodeUrls() {
        Stream<String> joinUrl = Optional.ofNullable(layout.joinedThrough()).stream();
        return Stream.concat(joinUrl, layout.others(layout.nodes()).stream())
                .distinct()
                .toList();
    }
}
