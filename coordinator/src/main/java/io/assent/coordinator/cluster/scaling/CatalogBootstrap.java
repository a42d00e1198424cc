package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.node.LockedDirectory;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;

/**
 * Determines the layout with which a node starts, before it opens any replica. The newest catalog among its own copy
 * and those of other nodes overrides the configuration.
 */
@Component
public final class CatalogBootstrap {

    /** Why a removed node stops. */
    static final String REMOVED = "This node has been removed from the cluster.";

    /** What to do with a removed node. */
    static final String AFTER_REMOVAL =
            "To add it again, empty its data directory and start it with assent.cluster.join.";

    private static final Logger LOG = LoggerFactory.getLogger(CatalogBootstrap.class);
    private static final int MAX_NODES_ASKED = 8;
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(10);

    private final ClusterLayout layout;
    private final CatalogClient client;
    private final CatalogFile file;

    /** The responses of other nodes. */
    private record Responses(List<Catalog> catalogs, boolean any, String failure) {}

    CatalogBootstrap(ClusterLayout layout, CatalogClient client, NodeProperties node) {
        this.layout = layout;
        this.client = client;
        this.file = new CatalogFile(node.dataDir());
    }

    /**
     * Updates the layout.
     *
     * @param hasLogs whether the data directory contains the log of any group
     * @throws StartupRefusedException if the cluster does not accept this node as it is configured
     */
    public void load(boolean hasLogs) throws IOException {
        Catalog stored = file.read();
        if (stored != null) {
            layout.adopt(stored);
        }
        boolean empty = stored == null && !hasLogs;
        boolean joins = empty && layout.joinedThrough() != null;
        Catalog catalog = newer(joins ? awaitResponses() : ask()).orElse(null);
        if (catalog != null && joins && layout.isAlone()) {
            requireOwnId(catalog);
        }
        if (catalog != null && (catalog.isStored() || joins)) {
            layout.adopt(catalog);
        }
        if (joins && catalog == null && layout.isAlone()) {
            throw new StartupRefusedException(
                    layout.joinedThrough() + " is not a coordinator that can add nodes.", "Check assent.cluster.join.");
        }
        if (empty
                && !joins
                && catalog != null
                && (catalog.isStored() || catalog.node(self()).isEmpty())) {
            throw new StartupRefusedException(
                    "This node has no data, and the other nodes belong to a running cluster.",
                    "If a volume is not mounted, mount it. If this node is new or has lost its data, set"
                            + " assent.cluster.join to the URL of another node and restart it. "
                            + StartupRefusedException.WITHOUT_MAJORITY);
        }
        if (layout.catalog().isStored()) {
            checkAndStore(stored, empty);
        }
    }

    private String self() {
        return layout.self().id();
    }

    /** A new node with a member's ID would be taken for that member after a loss of data, and could evict it. */
    private void requireOwnId(Catalog catalog) {
        if (catalog.node(self())
                .filter(listed -> !Objects.equals(listed.raft(), layout.self().raft()))
                .isPresent()) {
            throw new StartupRefusedException(
                    "The cluster already has a node " + self() + ", whose Raft address is not "
                            + layout.self().raft() + ".",
                    "Set assent.node.id to a new ID. If this node replaces " + self()
                            + ", configure that node's Raft address.");
        }
    }

    private void checkAndStore(@Nullable Catalog stored, boolean empty) {
        Catalog catalog = layout.catalog();
        ClusterNode listed = catalog.node(self()).orElse(null);
        if (listed == null && empty) {
            return;
        }
        if (listed == null || listed.state() == ClusterNode.State.LOST) {
            throw new StartupRefusedException(REMOVED, AFTER_REMOVAL);
        }
        if (catalog.nodes().size() > 1
                && !Objects.equals(listed.raft(), layout.self().raft())) {
            throw new StartupRefusedException(
                    "The cluster lists node " + self() + " with the Raft address " + listed.raft()
                            + ", but this node is configured with "
                            + layout.self().raft() + ".",
                    "Configure the listed address. To use another one, add a node with a new ID and remove this one.");
        }
        if (!catalog.equals(stored)) {
            LockedDirectory.open(file.dataDir(), lock -> {
                try (lock) {
                    file.write(catalog);
                    return catalog;
                }
            });
        }
        LOG.info(
                "Using the cluster's stored layout instead of assent.cluster.nodes, groups and replicas: epoch={}"
                        + " nodes={} groups={}",
                catalog.epoch(),
                catalog.nodes().size(),
                catalog.groups().size());
    }

    /** Asks some other nodes for their catalogs, and returns the newest one unless it is older than this node's. */
    Optional<Catalog> fetch() {
        return newer(ask());
    }

    private Optional<Catalog> newer(Responses responses) {
        Catalog own = layout.catalog();
        return responses.catalogs().stream()
                .filter(other -> !own.isStored() || (other.cluster() == own.cluster() && other.epoch() >= own.epoch()))
                .max(Comparator.comparingLong(Catalog::epoch));
    }

    private Responses awaitResponses() {
        long deadline = System.nanoTime() + JOIN_TIMEOUT.toNanos();
        String logged = "";
        for (Responses responses = ask(); ; responses = ask()) {
            if (responses.any()) {
                return responses;
            }
            if (System.nanoTime() - deadline > 0) {
                throw new StartupRefusedException(
                        "No node of the cluster has responded within " + JOIN_TIMEOUT.toMinutes() + " minutes: "
                                + responses.failure(),
                        "Check assent.cluster.join, and that this node has the cluster's credentials.");
            }
            if (!responses.failure().equals(logged)) {
                logged = responses.failure();
                LOG.info("Waiting for a node of the cluster to respond: {}", logged);
            }
            LockSupport.parkNanos(RETRY_DELAY.toNanos());
        }
    }

    private Responses ask() {
        Map<String, CompletableFuture<Catalog>> requests = new TreeMap<>();
        urlsToAsk().forEach(url -> requests.put(url, client.fetch(url)));
        List<Catalog> catalogs = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        requests.forEach((url, request) -> {
            try {
                catalogs.add(request.join());
            } catch (CompletionException e) {
                if (CatalogClient.statusOf(e) != HttpStatus.NOT_FOUND.value()) {
                    failures.add(url + ": " + CatalogClient.describe(e));
                }
            }
        });
        return new Responses(catalogs, failures.size() < requests.size(), String.join("; ", failures));
    }

    /** Returns the URL in {@code assent.cluster.join}, and those of a random sample of the other nodes. */
    List<String> urlsToAsk() {
        List<String> others = new ArrayList<>(layout.others(layout.nodes()));
        Collections.shuffle(others);
        return Stream.concat(Stream.ofNullable(layout.joinedThrough()), others.stream())
                .distinct()
                .limit(MAX_NODES_ASKED)
                .toList();
    }
}
