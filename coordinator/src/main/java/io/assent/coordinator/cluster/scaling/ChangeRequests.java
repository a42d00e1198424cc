package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.cluster.scaling.CatalogForms.JoinForm;
import io.assent.coordinator.cluster.scaling.CatalogForms.SyncForm;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.NoLeaderException;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.PlanRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.cluster.ClusterRequests;
import io.assent.protocol.cluster.NodeReport;
import io.assent.protocol.cluster.Survey;
import io.assent.protocol.cluster.UnsafeRequestException;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.IdSyntax;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles the requests that change the cluster and report their progress. They run at the leader of group 0. */
@RestController
public final class ChangeRequests {

    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");
    private static final Duration BARRIER_TIMEOUT = Duration.ofSeconds(1);

    private final Logs logs;
    private final LeaderRouting routing;
    private final CatalogLeader leader;
    private final CatalogClient client;

    ChangeRequests(Logs logs, LeaderRouting routing, CatalogLeader leader, CatalogClient client) {
        this.client = client;
        this.logs = logs;
        this.routing = routing;
        this.leader = leader;
    }

    /**
     * Returns the layout according to the leader of group 0. Without a leader, returns this node's copy, which may be
     * outdated and is therefore never reported as settled.
     */
    @GetMapping(ApiPaths.CLUSTER_LAYOUT)
    ResponseEntity<?> layout(HttpServletRequest request) {
        IncomingRequest incoming = IncomingRequest.of(request);
        try {
            ResponseEntity<?> response = routing.atLeader(
                    0,
                    incoming,
                    Duration.ZERO,
                    group -> LeaderResponse.await(group.barrier(), BARRIER_TIMEOUT)
                            .filter(LeaderResponse.Barrier.class::isInstance)
                            .map(any -> ResponseEntity.ok(LayoutViews.of(leader.latest(), leader.obstacle()))));
            if (response.getStatusCode().is2xxSuccessful()) {
                return response;
            }
        } catch (NoLeaderException e) {
            if (incoming.forwarded()) {
                throw e;
            }
        }
        return ResponseEntity.ok(LayoutViews.unconfirmed(leader.latest()));
    }

    /** Adds a node at its own request, or updates its entry. The details are taken from the node's report. */
    @PostMapping(ApiPaths.CLUSTER_NODES)
    ResponseEntity<?> join(@RequestBody(required = false) @Nullable JoinForm body, HttpServletRequest request) {
        String id = checkedNodeId(body == null ? null : body.id());
        String url = body == null ? null : body.url();
        if (url == null || !url.matches("(?i)https?://[!-~]{1,247}")) {
            throw RejectedRequestException.ofField("url", "must be the base URL of the node");
        }
        return change(request, "A node registers: node=" + id + " url=" + url, (catalog, survey) -> {
            NodeReport report = leader.send(
                            new ClusterNode(id, id, url, null, null, ClusterNode.State.ACTIVE), SyncForm.PROBE)
                    .join()
                    .filter(probed -> url.equals(probed.node().url()))
                    .orElseThrow(() -> new UnsafeRequestException("Node " + id + " does not respond at " + url
                            + ". Check its assent.node.url, and that all nodes have the same credentials."));
            boolean foreign = report.cluster() != 0 && report.cluster() != catalog.cluster();
            if (foreign || (catalog.node(id).isEmpty() && !report.hosted().isEmpty())) {
                throw new UnsafeRequestException(
                        "Node " + id + " has data that does not belong to this cluster. Start it"
                                + " with an empty data directory and assent.cluster.join.");
            }
            ClusterRequests.requireFounders(catalog, id, survey);
            requireVersionAt(id, url);
            return ClusterRequests.register(catalog, report.node());
        });
    }

    /** Has a registering node persist the cluster version. */
    private void requireVersionAt(String id, String url) {
        int version = logs.of(0).map(log -> log.state().version()).orElse(ClusterVersion.LATEST);
        if (client.persistVersion(url, version).exceptionally(failure -> 0).join() < version) {
            throw new UnsafeRequestException("The cluster has version " + version + ", which node " + id
                    + " has not persisted. Start it with a release that supports this version.");
        }
    }

    /** Sets the number of groups, the number of replicas, or both. */
    public ResponseEntity<?> resize(@Nullable Integer groups, @Nullable Integer replicas, HttpServletRequest request) {
        return change(
                request,
                "An operator resizes the cluster: groups=" + Objects.toString(groups, "unchanged") + " replicas="
                        + Objects.toString(replicas, "unchanged"),
                resizing(groups, replicas));
    }

    /** Returns the plan of a request that names one change of the nodes, groups or replicas. Changes nothing. */
    public ResponseEntity<?> plan(PlanRequest body, HttpServletRequest request) {
        BiFunction<Catalog, Survey, Catalog> change = changeOf(body);
        return routing.atLeader(0, IncomingRequest.of(request), Duration.ZERO, group -> {
            try {
                return Optional.of(ResponseEntity.ok(leader.plan(change)));
            } catch (UnsafeRequestException e) {
                throw RejectedRequestException.of(ProblemType.CLUSTER_CONFLICT, String.valueOf(e.getMessage()));
            }
        });
    }

    private static BiFunction<Catalog, Survey, Catalog> changeOf(PlanRequest body) {
        if (body.drain() != null) {
            String id = checkedNodeId(body.drain(), "drain");
            return (catalog, survey) -> ClusterRequests.drain(catalog, id, survey);
        }
        if (body.cancelDrain() != null) {
            String id = checkedNodeId(body.cancelDrain(), "cancelDrain");
            return (catalog, survey) -> ClusterRequests.cancelDrain(catalog, id);
        }
        if (body.remove() != null) {
            String id = checkedNodeId(body.remove(), "remove");
            return (catalog, survey) -> ClusterRequests.remove(catalog, id, Boolean.TRUE.equals(body.force()), survey);
        }
        return resizing(body.groups(), body.replicas());
    }

    private static BiFunction<Catalog, Survey, Catalog> resizing(@Nullable Integer groups, @Nullable Integer replicas) {
        requireBetweenOneAnd(Catalog.MAX_GROUPS, groups, "groups");
        requireBetweenOneAnd(ClusterRequests.MAX_REPLICAS, replicas, "replicas");
        return (catalog, survey) -> ClusterRequests.resize(
                catalog,
                Objects.requireNonNullElse(groups, catalog.groups().size()),
                Objects.requireNonNullElse(replicas, catalog.replicas()),
                survey);
    }

    private static void requireBetweenOneAnd(int maximum, @Nullable Integer value, String field) {
        if (value != null && (value < 1 || value > maximum)) {
            throw RejectedRequestException.ofField(field, "must be between 1 and " + maximum);
        }
    }

    static String checkedNodeId(@Nullable String id) {
        return checkedNodeId(id, "id");
    }

    private static String checkedNodeId(@Nullable String id, String field) {
        if (id == null || !IdSyntax.isValid(id)) {
            throw RejectedRequestException.ofField(
                    field, "must be a node ID of 1 to 64 letters, digits, dots, dashes or underscores");
        }
        return id;
    }

    /** Applies a change at the leader of group 0, and writes {@code action} to the audit log. */
    ResponseEntity<?> change(HttpServletRequest request, String action, BiFunction<Catalog, Survey, Catalog> change) {
        String caller = Caller.of(request).description();
        return routing.atLeader(0, IncomingRequest.of(request), Duration.ZERO, group -> {
            try {
                Optional<Catalog> result = logs.of(0).flatMap(log -> leader.change(log, change));
                result.ifPresent(catalog -> AUDIT.info("{} epoch={} caller=\"{}\"", action, catalog.epoch(), caller));
                return result.map(catalog -> ResponseEntity.accepted().body(LayoutViews.of(catalog, null)));
            } catch (UnsafeRequestException e) {
                throw RejectedRequestException.of(ProblemType.CLUSTER_CONFLICT, String.valueOf(e.getMessage()));
            }
        });
    }
}
