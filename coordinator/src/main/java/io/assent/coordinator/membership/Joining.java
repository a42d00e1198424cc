package io.assent.coordinator.membership;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.membership.MembersController.MembersForm;
import io.assent.coordinator.membership.MembersController.ReplicaForm;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.paxos.network.NodeClient;
import io.assent.coordinator.routing.ClusterLayout;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.retry.RetryException;
import org.springframework.core.retry.RetryPolicy;
import org.springframework.core.retry.RetryTemplate;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/**
 * Rejoins a node that has lost its data to its groups as a new replica (Q1). Under its old identity, the node could
 * vote a second time in the same term.
 *
 * <p>The old replica is removed from the groups before the logs start, and the new one is added once they are running.
 * Each step is idempotent, so a node that stops in between resumes at its next start.
 */
@Component
public final class Joining {

    private static final Logger LOG = LoggerFactory.getLogger(Joining.class);
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    /** The timeout for each step, long enough for a large snapshot. The node then exits, and resumes when restarted. */
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(10);

    private static final String RETRY_ACTION =
            "Check GET /v1/cluster on another node. The group needs a leader, which requires a majority of its"
                    + " replicas without this one. Then restart this node to resume joining.";

    private static final String REJOIN_ACTION =
            "If a volume is not mounted, mount it. If the data is lost, set assent.cluster.join to the URL of another"
                    + " node and restart this node. It then joins as a new replica.";

    private final ClusterLayout layout;
    private final Logs logs;
    private final NodeClient client;

    /** A lenient mapper, because a node of a later version may return additional fields. */
    private final JsonMapper json = JsonMapper.shared();

    Joining(ClusterLayout layout, Logs logs, NodeClient client) {
        this.layout = layout;
        this.logs = logs;
        this.client = client;
    }

    /**
     * Checks that a node without data has never had any, according to the other nodes that respond within a short
     * timeout. Otherwise it could vote twice in the same term, and acknowledged entries could be lost.
     *
     * @throws StartupRefusedException if another node knows that one of this node's replicas has had data
     */
    public void refuseWhatIsLost() {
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
     * Checks, with a short timeout, that no other node is running before this node restores the groups from backups. A
     * restore next to a live cluster would create a second cluster with older state.
     *
     * @throws StartupRefusedException if another node reports that it hosts groups
     */
    public void refuseBesideOthers() {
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
        LOG.info("This node has no data and is joining its groups as a new replica. Removing its previous replica"
                + " first");
        logs.hosted().forEach(log -> changeMembership(log, null));
    }

    /**
     * Adds this node's replica to the given groups.
     *
     * @throws StartupRefusedException if this does not succeed within the timeout
     */
    public void enter(Collection<Log> outside) {
        outside.forEach(log -> changeMembership(log, log.replica()));
    }

    private void changeMembership(Log log, @Nullable String replica) {
        MembersRequest request = new MembersRequest(log.state().group(), replica);
        RetryTemplate retryTemplate = new RetryTemplate(RetryPolicy.builder()
                .maxRetries(Long.MAX_VALUE)
                .timeout(STEP_TIMEOUT)
                .delay(RETRY_DELAY)
                .build());
        try {
            MembersForm result = retryTemplate.execute(request::send);
            LOG.info(
                    "Membership confirmed: group={} replicas={}",
                    request.group,
                    result == null ? List.of() : result.members());
        } catch (RetryException e) {
            throw new StartupRefusedException(
                    "This node could not " + (replica == null ? "remove its previous replica from" : "join") + " group "
                            + request.group + ": " + request.blocker + ".",
                    RETRY_ACTION,
                    e);
        }
    }

    /** A membership change request. Each attempt is sent to the next of the other nodes. */
    private final class MembersRequest {
        private final int group;
        private final byte[] body;
        private Iterator<String> urls = List.<String>of().iterator();
        private String blocker = "no request has been sent";

        MembersRequest(int group, @Nullable String replica) {
            this.group = group;
            this.body =
                    json.writeValueAsBytes(new ReplicaForm(group, layout.self().id(), replica));
        }

        MembersForm send() throws IOException {
            if (!urls.hasNext()) {
                urls = otherNodeUrls().iterator();
            }
            String url = urls.next();
            try {
                MembersForm response = json.readValue(
                        client.post(url, MembersController.PATH, body).join(), MembersForm.class);
                if (response.obstacle() == null) {
                    return response;
                }
                recordBlocker(response.obstacle());
            } catch (CompletionException e) {
                recordBlocker(url + " did not respond successfully: "
                        + Optional.ofNullable(e.getCause()).orElse(e));
            }
            throw new IOException(blocker);
        }

        private void recordBlocker(String current) {
            if (!current.equals(blocker)) {
                blocker = current;
                LOG.info("Waiting for a membership change: group={} reason={}", group, blocker);
            }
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
