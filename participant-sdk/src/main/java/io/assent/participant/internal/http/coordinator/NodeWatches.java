package io.assent.participant.internal.http.coordinator;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.protocol.api.ClusterView;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a {@link NodeWatch} for each known coordinator, sends their probes, and abandons a node that is lost. */
final class NodeWatches implements NodeWatch.Cluster, CoordinatorHttp.Observer {

    /** The interval of the probes. */
    static final Duration INTERVAL = Duration.ofMillis(200);

    private static final Logger LOG = LoggerFactory.getLogger(NodeWatches.class);

    private final CoordinatorDirectory coordinators;
    private final CoordinatorHttp http;
    private final Duration interval;
    private final Map<URI, NodeWatch> watches = new ConcurrentHashMap<>();

    /** Has platform threads, because waiting callers that pin their carrier threads could starve a virtual thread. */
    private final Executor threads = Executors.newCachedThreadPool(BackgroundThreads.platform("assent-watch-"));

    /** Creates the watches. The client has the timeout of a probe. */
    NodeWatches(CoordinatorDirectory coordinators, CoordinatorHttp http, Duration interval) {
        this.coordinators = coordinators;
        this.http = http.observedBy(this);
        this.interval = interval;
        // Creating a client takes long enough to look like a silence.
        coordinators.configured().forEach(http.connections()::to);
    }

    private NodeWatch watchOf(URI node) {
        NodeWatch known = watches.get(node);
        if (known != null) {
            return known;
        }
        // Nodes that have left the cluster must not accumulate.
        watches.keySet().retainAll(nodes());
        http.connections().retain(nodes());
        return watches.computeIfAbsent(node, any -> new NodeWatch(node, this, interval, threads));
    }

    @Override
    public Runnable onWait(URI node) {
        NodeWatch watch = watchOf(node);
        watch.enter();
        return watch::leave;
    }

    @Override
    public void onResponse(URI node) {
        watchOf(node).recordResponse();
        coordinators.recordResponding(node);
    }

    @Override
    public boolean isLost(URI node) {
        return coordinators.isLost(node);
    }

    @Override
    public List<URI> nodes() {
        return coordinators.known();
    }

    @Override
    public Optional<ClusterView> probe(URI node) {
        try {
            // The JSON of a proxy has no such lists.
            return Optional.of(http.probe(node))
                    .filter(view -> Objects.nonNull(view.nodes()) && Objects.nonNull(view.groups()));
        } catch (NoResponseException | CoordinatorRefusedException e) {
            LOG.debug("A coordinator did not return its view of the cluster: url={}", node, e);
            return Optional.empty();
        }
    }

    @Override
    public void abandon(URI node) {
        if (coordinators.recordLost(node)) {
            LOG.warn(
                    "A coordinator does not respond and leads no group, so its requests go to the others: url={}",
                    node);
        }
        http.connections().close(node);
    }
}
