package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.cluster.scaling.CatalogForms.LeaderMove;
import io.assent.coordinator.cluster.scaling.CatalogForms.SyncForm;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.protocol.api.PlanView;
import io.assent.protocol.cluster.ClusterRequests;
import io.assent.protocol.cluster.NodeReport;
import io.assent.protocol.cluster.Planner;
import io.assent.protocol.cluster.Survey;
import io.assent.protocol.cluster.UnsafeRequestException;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterCodec;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterState;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.HomeHorizons;
import io.assent.protocol.state.LogRecord;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Changes the catalog at the leader of group 0. In each round, it sends the catalog to all nodes, collects their
 * reports, and stores the {@link Planner}'s next step. A cluster that has never been changed has no rounds.
 */
@Component
final class CatalogLeader {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogLeader.class);

    private static final long IDLE_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long LEADER_MOVE_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

    /** The age above which a survey no longer permits steps, because a node may have been replaced since. */
    private static final long MAX_SURVEY_AGE_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * The limit of a catalog as text after a request. With all later steps, it fits into a log entry and into a
     * request.
     */
    private static final int MAX_CATALOG_CHARACTERS = 600_000;

    /**
     * Each replica needs threads and buffers. A node that runs out of them cannot start, and groups cannot be removed.
     */
    private static final int MAX_REPLICAS_PER_NODE = 64;

    private static final int MAX_ATTEMPTS = 3;
    private static final Survey NO_REPORTS = new Survey(List.of());

    private final ClusterLayout layout;
    private final Logs logs;
    private final CatalogClient client;
    private final LedGroups local;

    private volatile @Nullable String obstacle;

    // Used only by runRound.
    private final Map<Integer, Long> leaderMovedAt = new HashMap<>();
    private Survey previous = NO_REPORTS;
    private long previousAt = System.nanoTime();
    private long distributedEpoch;

    CatalogLeader(ClusterLayout layout, Logs logs, CatalogClient client, LedGroups local) {
        this.layout = layout;
        this.logs = logs;
        this.client = client;
        this.local = local;
    }

    /** Returns what the change in progress was waiting for in the last round, or null. */
    @Nullable
    String obstacle() {
        return obstacle;
    }

    /** Returns the latest catalog, which this node may not have applied yet. */
    Catalog latest() {
        return logs.of(0)
                .map(log -> log.state().cluster().catalog())
                .filter(stored -> stored.epoch() >= layout.catalog().epoch())
                .orElseGet(layout::catalog);
    }

    // Requests

    /**
     * Applies a request and stores the result.
     *
     * @return the resulting catalog, or empty if this node could not store it and the request must be retried
     * @throws UnsafeRequestException if the request is rejected
     */
    Optional<Catalog> change(Log log, BiFunction<Catalog, Survey, Catalog> request) {
        Survey survey = survey(latest(), node -> SyncForm.PROBE);
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            Catalog current = latest();
            Catalog base = seeded(current, survey);
            Catalog changed = request.apply(base, survey);
            if (changed.equals(base) && current.isStored()) {
                return Optional.of(current);
            }
            requireRoom(base, changed);
            if (store(log, changed.withNextEpoch())) {
                return Optional.of(changed.withNextEpoch());
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the steps that would follow a request, and stores nothing.
     *
     * @throws UnsafeRequestException if {@link #change} would reject the request
     */
    PlanView plan(BiFunction<Catalog, Survey, Catalog> request) {
        Survey survey = survey(latest(), node -> SyncForm.PROBE);
        Catalog base = seeded(latest(), survey);
        Catalog changed = request.apply(base, survey);
        requireRoom(base, changed);
        return PlanViews.of(base, changed.withNextEpoch(), survey);
    }

    private static Catalog seeded(Catalog current, Survey survey) {
        return current.isStored() ? current : ClusterRequests.seed(current, new SecureRandom().nextLong() | 1, survey);
    }

    private static void requireRoom(Catalog before, Catalog after) {
        int nodes = after.nodesIn(ClusterNode.State.ACTIVE).size();
        if (replicasOf(after) > replicasOf(before)
                && replicasOf(after) > MAX_REPLICAS_PER_NODE * nodes
                && after.nodes().size() == before.nodes().size()) {
            throw new UnsafeRequestException("The cluster would have " + replicasOf(after) + " replicas on " + nodes
                    + " nodes, but the maximum is " + MAX_REPLICAS_PER_NODE
                    + " per node. Request fewer groups, or add nodes first.");
        }
        boolean grows = after.nodes().size() > before.nodes().size()
                || after.groups().size() > before.groups().size()
                || after.replicas() > before.replicas();
        if (grows && CatalogClient.encode(after).length() > MAX_CATALOG_CHARACTERS) {
            throw new UnsafeRequestException(
                    "The cluster's layout would be too large. Use shorter node IDs and addresses, or fewer nodes.");
        }
    }

    private static int replicasOf(Catalog catalog) {
        return catalog.groups().stream()
                .mapToInt(group -> group.target().size())
                .sum();
    }

    private static boolean store(Log log, Catalog next) {
        return ClusterLog.append(log, new LogRecord.CatalogChanged(next), state -> epochOf(state) >= next.epoch())
                && next.equals(log.state().cluster().catalog());
    }

    private static long epochOf(ClusterState state) {
        Catalog catalog = state.catalog();
        return catalog == null ? 0 : catalog.epoch();
    }

    /** Tells a node that the latest catalog no longer lists it. A node that misses this finds out by itself. */
    void notifyRemoved(ClusterNode node) {
        Catalog catalog = latest();
        var _ = send(node, new SyncForm(catalog.cluster(), CatalogClient.encode(catalog), 0, null, null));
    }

    // Rounds

    /** Runs a round if this node leads group 0 and one is due. Must be called frequently, by one thread. */
    void runRound() {
        Log log = logs.of(0).filter(hosted -> hosted.leadership().ready()).orElse(null);
        Catalog catalog = log == null ? null : log.state().cluster().catalog();
        if (log == null || catalog == null) {
            previous = NO_REPORTS;
            obstacle = null;
            return;
        }
        if (isRoundDue(catalog)) {
            distribute(catalog);
            obstacle = Planner.obstacle(catalog, previous).orElse(null);
            storeNextStep(log, catalog);
        }
    }

    /** A settled catalog that has been distributed needs only an occasional round. */
    private boolean isRoundDue(Catalog catalog) {
        boolean idle = Planner.isSettled(catalog) && catalog.epoch() == distributedEpoch;
        return !idle || surveyAgeNanos() >= IDLE_INTERVAL_NANOS;
    }

    /** Sends the catalog to the nodes. Once a recent survey confirms it, permits the groups' leaders to act on it. */
    private void distribute(Catalog catalog) {
        if (surveyAgeNanos() > MAX_SURVEY_AGE_NANOS || !previous.confirms(catalog)) {
            exchange(catalog, false);
        }
        if (previous.confirms(catalog)) {
            exchange(catalog, true);
        }
        // A node that does not respond must not keep the rounds running at their full rate.
        boolean someNodeIsSilent = !previous.silent(catalog).isEmpty();
        if (previous.confirms(catalog) || someNodeIsSilent) {
            distributedEpoch = catalog.epoch();
        }
    }

    private long surveyAgeNanos() {
        return System.nanoTime() - previousAt;
    }

    private void storeNextStep(Log log, Catalog catalog) {
        Optional<Catalog> next = updateSelf(catalog).or(() -> Planner.next(catalog, previous));
        if (next.isPresent() && store(log, next.get())) {
            logStep(catalog, next.get());
        }
    }

    /** Updates this node's entry. It cannot register through other nodes, which know only its previous URL. */
    private Optional<Catalog> updateSelf(Catalog catalog) {
        try {
            return previous.node(layout.self().id())
                    .map(report -> ClusterRequests.register(catalog, report.node()))
                    .filter(updated -> !updated.equals(catalog))
                    .map(Catalog::withNextEpoch);
        } catch (UnsafeRequestException e) {
            LOG.debug("Cannot update this node's entry in the catalog", e);
            return Optional.empty();
        }
    }

    private void exchange(Catalog catalog, boolean confirmed) {
        LeaderMove leader = confirmed ? nextLeader(catalog) : null;
        String horizons = ClusterCodec.toText(new LogRecord.HomesAdvanced(new HomeHorizons(previous.horizons())));
        Set<String> outdated = Set.copyOf(previous.unconfirmed(catalog));
        String text = outdated.isEmpty() ? null : CatalogClient.encode(catalog);
        previous = survey(
                catalog,
                node -> new SyncForm(
                        catalog.cluster(),
                        outdated.contains(node) ? text : null,
                        confirmed ? catalog.epoch() : 0,
                        horizons,
                        leader));
        previousAt = System.nanoTime();
    }

    private @Nullable LeaderMove nextLeader(Catalog catalog) {
        long now = System.nanoTime();
        leaderMovedAt.values().removeIf(at -> now - at > LEADER_MOVE_PAUSE_NANOS);
        Optional<Map.Entry<Integer, String>> next =
                Planner.nextLeader(catalog, previous, group -> !leaderMovedAt.containsKey(group));
        next.ifPresent(move -> leaderMovedAt.put(move.getKey(), now));
        return next.map(move -> new LeaderMove(move.getKey(), move.getValue())).orElse(null);
    }

    /** Sends a request to every node that is not lost, in parallel, and waits for the responses. */
    private Survey survey(Catalog catalog, Function<String, SyncForm> forms) {
        List<CompletableFuture<Optional<NodeReport>>> responses = catalog.nodes().stream()
                .filter(node -> node.state() != ClusterNode.State.LOST)
                .map(node -> send(node, forms.apply(node.id())))
                .toList();
        return new Survey(
                responses.stream().flatMap(response -> response.join().stream()).toList());
    }

    /** Returns a node's report, or empty if it does not respond or its URL leads to another node. */
    CompletableFuture<Optional<NodeReport>> send(ClusterNode node, SyncForm form) {
        CompletableFuture<NodeReport> response = node.id().equals(layout.self().id())
                ? CompletableFuture.completedFuture(local.sync(form))
                : client.sync(String.valueOf(node.url()), form);
        return response.handle((report, failure) -> {
            if (failure != null) {
                LOG.debug("A node has not sent its report: node={}", node.id(), failure);
            }
            return Optional.ofNullable(report).filter(known -> known.node().id().equals(node.id()));
        });
    }

    private static void logStep(Catalog before, Catalog next) {
        for (int group = 0; group < next.groups().size(); group++) {
            GroupPlacement.Change change = next.groups().get(group).change();
            if (change != null && change.epoch() == next.epoch()) {
                LOG.info(
                        change.adds() ? "Adding a replica: group={} node={}" : "Removing a replica: group={} node={}",
                        group,
                        change.node());
            }
        }
        Catalog.SlotMove move = next.move();
        if (move != null && move.epoch() == next.epoch()) {
            LOG.info(
                    "Moving slots: from={} to={} source={} target={}",
                    move.slots().from(),
                    move.slots().to(),
                    move.source(),
                    move.target());
        }
        if (!Planner.isSettled(before) && Planner.isSettled(next)) {
            LOG.info("The change of the cluster is complete: epoch={}", next.epoch());
        }
    }
}
