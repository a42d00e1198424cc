package io.assent.coordinator.cluster.membership;

import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.LocalClusterView;
import io.assent.coordinator.routing.NodeClient;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.wire.ApiPaths;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/**
 * Detects that this node's data belongs to another cluster than the node in {@code assent.cluster.join}. The check runs
 * in the background until both identities are known, because a member must start while that node is down.
 */
@Component
final class JoinTargetCheck implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(JoinTargetCheck.class);
    private static final long RETRY_SECONDS = 2;

    private final ClusterLayout layout;
    private final LocalClusterView localView;
    private final Logs logs;
    private final NodeClient client;
    private final ProcessEnd processEnd;
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(
            Thread.ofVirtual().name("assent-join-check").factory());

    /** Whether a rejection of this node's credentials has been logged. Confined to the scheduler. */
    private boolean warned;

    JoinTargetCheck(
            ClusterLayout layout, LocalClusterView localView, Logs logs, NodeClient client, ProcessEnd processEnd) {
        this.layout = layout;
        this.localView = localView;
        this.logs = logs;
        this.client = client;
        this.processEnd = processEnd;
    }

    @EventListener(ApplicationStartedEvent.class)
    void start() {
        String url = layout.joinedThrough();
        if (url != null) {
            Runnable attempt = () -> {
                if (compareWith(url)) {
                    scheduler.shutdown();
                }
            };
            var _ = scheduler.scheduleWithFixedDelay(attempt, 0, RETRY_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Compares the incarnations of a group that both nodes know, and returns false if there is none yet. */
    boolean compareWith(String url) {
        try {
            List<ClusterView.Group> known = localView.snapshot().groups().stream()
                    .filter(group -> group.incarnation() != null)
                    .toList();
            if (known.isEmpty()) {
                return false;
            }
            ClusterView target = JsonMapper.shared()
                    .readValue(client.get(url, ApiPaths.CLUSTER).join(), ClusterView.class);
            for (ClusterView.Group own : known) {
                for (ClusterView.Group other : target.groups()) {
                    String incarnation = other.incarnation();
                    if (other.id() == own.id() && incarnation != null) {
                        if (!incarnation.equals(own.incarnation())) {
                            reportMismatch(url);
                        }
                        return true;
                    }
                }
            }
        } catch (RuntimeException e) {
            LOG.debug("Failed to query the node in assent.cluster.join: url={}", url, e);
            if (!warned
                    && e.getCause() instanceof NodeClient.StatusException response
                    && response.status() == HttpStatus.UNAUTHORIZED.value()) {
                warned = true;
                LOG.warn(
                        "The node in assent.cluster.join rejects this node's credentials, and may belong to another"
                                + " cluster: url={}",
                        url);
            }
        }
        return false;
    }

    private void reportMismatch(String url) {
        String problem =
                "This node's data belongs to another cluster than " + url + ", which assent.cluster.join names.";
        // A replica that has joined or was restored has a generated ID. Its property is merely outdated.
        boolean founder = logs.hosted().stream()
                .allMatch(log -> log.replica().equals(layout.self().id()));
        if (layout.isAlone() && founder) {
            processEnd.because(
                    problem + " To keep this single-node cluster, or to let its open transactions complete, remove the"
                            + " property. To join the other one, move the files out of the data directory and restart.",
                    null);
        } else {
            LOG.error("{} The node stays in its own cluster. Correct or remove the property.", problem);
        }
    }

    @Override
    public void destroy() {
        scheduler.shutdownNow();
    }
}
