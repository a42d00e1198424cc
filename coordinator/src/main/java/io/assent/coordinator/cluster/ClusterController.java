package io.assent.coordinator.cluster;

import io.assent.coordinator.cluster.failover.FailoverWatch;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LocalClusterView;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.SlotsView;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code GET /v1/cluster} and {@code GET /v1/cluster/slots}. */
@RestController
final class ClusterController {

    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(1);

    /** How long the merged view is cached, so that the load on other nodes does not grow with the number of callers. */
    private static final long CACHE_NANOS = Duration.ofSeconds(1).toNanos();

    private final ClusterLayout layout;
    private final LocalClusterView localView;
    private final OtherNodes others;
    private final FailoverWatch failover;
    private final ReentrantLock refreshLock = new ReentrantLock();
    private @Nullable ClusterView cachedView;
    private long cachedAt;

    ClusterController(ClusterLayout layout, LocalClusterView localView, OtherNodes others, FailoverWatch failover) {
        this.layout = layout;
        this.localView = localView;
        this.others = others;
        this.failover = failover;
    }

    /** Returns this node's view merged with those of the other nodes, or only its own for a forwarded request. */
    @GetMapping(ApiPaths.CLUSTER)
    ClusterView cluster(HttpServletRequest request) {
        IncomingRequest incoming = IncomingRequest.of(request);
        if (incoming.forwarded() || layout.isAlone()) {
            return failover.addTo(localView.snapshot());
        }
        refreshLock.lock();
        try {
            if (cachedView == null || System.nanoTime() - cachedAt >= CACHE_NANOS) {
                cachedView = new ClusterViewMerger(others.query(incoming, ClusterView.class, NODE_TIMEOUT)
                                .after(failover.addTo(localView.snapshot())))
                        .view();
                cachedAt = System.nanoTime();
            }
            return cachedView;
        } finally {
            refreshLock.unlock();
        }
    }

    @GetMapping(ApiPaths.CLUSTER_SLOTS)
    SlotsView slots() {
        Catalog catalog = layout.catalog();
        return new SlotsView(
                catalog.epoch() + 1,
                catalog.slots().ranges().stream()
                        .map(range -> new SlotsView.Range(
                                range.slots().from(), range.slots().to(), range.group()))
                        .toList());
    }
}
