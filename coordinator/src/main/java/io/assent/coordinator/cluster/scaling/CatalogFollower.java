package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.cluster.scaling.CatalogForms.JoinForm;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Keeps this node in line with the latest catalog: persists it, adopts it as the layout, and opens and deletes
 * replicas. It also has the cluster list this node as it is configured, which is how a new node joins.
 */
@Component
final class CatalogFollower {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogFollower.class);

    /** How often a node that the planner does not contact asks others for the catalog. It may have been removed. */
    private static final long FETCH_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

    private final ClusterLayout layout;
    private final Logs logs;
    private final ReplicaHost host;
    private final CatalogClient client;
    private final CatalogBootstrap others;
    private final CatalogFile file;
    private final AtomicReference<Catalog> latest;

    private volatile long appliedEpoch = -1;
    private volatile boolean displaced;

    /** The last logged reason why the cluster does not list this node. Used only by {@link #register}. */
    private String obstacle = "";

    private long fetchedAt = System.nanoTime();

    CatalogFollower(
            ClusterLayout layout,
            Logs logs,
            ReplicaHost host,
            CatalogClient client,
            CatalogBootstrap others,
            NodeProperties node) {
        this.layout = layout;
        this.logs = logs;
        this.host = host;
        this.client = client;
        this.others = others;
        this.file = new CatalogFile(node.dataDir());
        this.latest = new AtomicReference<>(layout.catalog());
    }

    /** Returns this node as the catalog should list it. */
    ClusterNode self() {
        return layout.selfAs(host.replica());
    }

    /** Returns the epoch of the last catalog that this node has applied completely, or -1 before the first one. */
    long appliedEpoch() {
        return appliedEpoch;
    }

    /**
     * Accepts a catalog that the planner has sent. If it lists a node that has created a cluster of its own, that node
     * has lost its data, and {@link #apply} fails.
     */
    void offerFromPlanner(Catalog catalog) {
        boolean ownCluster = layout.isAlone() && !layout.catalog().isStored();
        boolean fromOwnLog =
                logs.of(0).map(log -> log.state().cluster().catalog()).isPresent();
        if (!ownCluster || fromOwnLog) {
            offer(catalog);
        } else if (catalog.node(layout.self().id()).isPresent()) {
            displaced = true;
        }
    }

    /** Accepts a committed catalog if it is of this cluster and newer than all before. */
    private void offer(Catalog catalog) {
        latest.updateAndGet(
                known -> catalog.epoch() > known.epoch() && (!known.isStored() || known.cluster() == catalog.cluster())
                        ? catalog
                        : known);
    }

    /**
     * Applies the latest catalog. Must be called periodically, by one thread.
     *
     * @return false if this node has been removed from the cluster
     * @throws StartupRefusedException if this node has created a second cluster
     */
    boolean apply() throws IOException {
        if (displaced) {
            throw StartupRefusedException.secondCluster();
        }
        logs.of(0).map(log -> log.state().cluster().catalog()).ifPresent(this::offer);
        Catalog catalog = Objects.requireNonNull(latest.get());
        boolean wasListed = layout.listsSelf();
        boolean listed = catalog.node(layout.self().id()).isPresent();
        if (catalog.epoch() > layout.catalog().epoch()) {
            // The copy of a node that was never listed would look like that of a removed one.
            if (listed || wasListed) {
                file.write(catalog);
            }
            if (wasListed && !listed) {
                return false;
            }
            layout.adopt(catalog);
            if (listed && !wasListed) {
                LOG.info("Joined the cluster: epoch={}", catalog.epoch());
            }
        }
        if (catalog.isStored() && listed) {
            host.follow(catalog);
        }
        appliedEpoch = catalog.epoch();
        return true;
    }

    /** Registers this node if the catalog lacks it or is outdated. Must be called periodically, by one thread. */
    void register() {
        Catalog catalog = layout.catalog();
        ClusterNode self = self();
        if (catalog.isStored() && !layout.isCurrent() && System.nanoTime() - fetchedAt > FETCH_INTERVAL_NANOS) {
            fetchedAt = System.nanoTime();
            others.fetch().ifPresent(this::offer);
        }
        boolean upToDate = catalog.node(self.id())
                .filter(listed ->
                        catalog.isStored() ? listed.equals(self.withState(listed.state())) : !needsCatalogForZone())
                .isPresent();
        if (upToDate) {
            return;
        }
        List<String> urls = others.urlsToAsk();
        for (String url : urls) {
            try {
                client.join(url, new JoinForm(self.id(), self.url())).join();
                return;
            } catch (CompletionException e) {
                if (CatalogClient.statusOf(e) != 0 || url.equals(urls.getLast())) {
                    logObstacle(e);
                    return;
                }
            }
        }
    }

    /**
     * Returns whether this node's zone can affect where the replicas belong. The configured placement ignores zones, so
     * such a node registers, which creates the catalog.
     */
    private boolean needsCatalogForZone() {
        Catalog configured = layout.catalog();
        return self().zone() != null
                && configured.nodes().size() > configured.replicas()
                && logs.hosted().stream().anyMatch(log -> log.state().isReady());
    }

    private void logObstacle(CompletionException failure) {
        String reason = CatalogClient.describe(failure);
        if (!reason.equals(obstacle)) {
            obstacle = reason;
            LOG.warn("Waiting for the cluster to accept this node: {}", reason);
        }
    }
}
