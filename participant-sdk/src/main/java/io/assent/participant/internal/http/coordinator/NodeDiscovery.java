package io.assent.participant.internal.http.coordinator;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.wire.ApiPaths;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refreshes the list of the cluster's nodes, and warns if the configured addresses no longer lead to any of them. In
 * that state, the service still works through the nodes that it has discovered. Those are kept only in memory, so the
 * service could not reach the cluster after a restart.
 */
final class NodeDiscovery {

    private static final int MAX_SUGGESTED_NODES = 5;
    private static final Logger LOG = LoggerFactory.getLogger(NodeDiscovery.class);

    private final CoordinatorDirectory coordinators;
    private final CoordinatorHttp http;
    private volatile @Nullable String warning;
    private final Throttle warnings = new Throttle(Duration.ofMinutes(10));

    NodeDiscovery(CoordinatorDirectory coordinators, CoordinatorHttp http) {
        this.coordinators = coordinators;
        this.http = http;
    }

    /** Returns a warning if only discovered nodes responded to the last refresh. */
    Optional<String> warning() {
        return Optional.ofNullable(warning);
    }

    /**
     * Queries every configured address, and the discovered nodes only if no configured one responds. The list of known
     * nodes stays unchanged if no node sends its view of the cluster.
     *
     * @return the view of one node, or empty if none sent its view
     */
    Optional<ClusterView> refresh() {
        List<ClusterView> views = new ArrayList<>();
        boolean configuredResponds = queryAllConfigured(views);
        if (!configuredResponds) {
            queryDiscoveredUntilOneResponds(views);
        }
        if (!views.isEmpty()) {
            // The lists are merged, because a node that is joining or cut off may report an outdated one.
            coordinators.updateDiscovered(
                    views.stream().flatMap(view -> view.nodes().stream()).toList());
        }
        boolean onlyDiscoveredRespond = !configuredResponds && !views.isEmpty();
        if (onlyDiscoveredRespond) {
            warn(views.getFirst());
        } else {
            warning = null;
        }
        return views.stream().findFirst();
    }

    /** Adds the views of the configured nodes to the list, and returns whether any of them responded. */
    private boolean queryAllConfigured(List<ClusterView> views) {
        boolean anyResponds = false;
        for (URI node : coordinators.configured()) {
            anyResponds |= query(node, views);
        }
        return anyResponds;
    }

    private void queryDiscoveredUntilOneResponds(List<ClusterView> views) {
        for (URI node : coordinators.inOrder(CoordinatorDirectory.ANY_GROUP)) {
            if (!coordinators.configured().contains(node) && query(node, views)) {
                return;
            }
        }
    }

    /**
     * Queries a node, and adds its view to the list if it sends one.
     *
     * @return whether a coordinator responded. A refusal or a report of overload counts as a response.
     */
    private boolean query(URI node, List<ClusterView> views) {
        try {
            views.add(http.get(node, ApiPaths.CLUSTER, ClusterView.class).body());
        } catch (CoordinatorRefusedException e) {
            LOG.debug("A coordinator refused to list the cluster's nodes: url={}", node, e);
        } catch (NoResponseException e) {
            LOG.debug("A coordinator did not list the cluster's nodes: url={}", node, e);
            coordinators.recordReachable(node, !e.isUnreachable());
            return e.isOverloaded();
        }
        coordinators.recordReachable(node, true);
        return true;
    }

    private void warn(ClusterView cluster) {
        String running = cluster.nodes().stream()
                .filter(node -> "UP".equals(node.state()))
                .map(ClusterView.Node::url)
                .limit(MAX_SUGGESTED_NODES)
                .collect(Collectors.joining(","));
        String message = "No address in assent.coordinators responds: " + coordinators.configured()
                + ". This service uses nodes that it has discovered, and could not reach the cluster after a restart."
                + " Start a configured node, or set assent.coordinators=" + running;
        warning = message;
        if (warnings.tryAcquire()) {
            LOG.warn("{}", message);
        }
    }
}
