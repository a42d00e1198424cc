package io.assent.coordinator.cluster.membership;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.assent.coordinator.backup.RestoreGrants;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.StoredVersion;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.wire.ApiPaths;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Handles membership changes and leadership transfers of groups. */
@RestController
final class MembersController {

    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final ClusterLayout layout;
    private final Logs logs;
    private final LeaderRouting routing;
    private final StoredVersion storedVersion;
    private final RestoreGrants grants;

    MembersController(
            ClusterLayout layout, Logs logs, LeaderRouting routing, StoredVersion storedVersion, RestoreGrants grants) {
        this.layout = layout;
        this.logs = logs;
        this.routing = routing;
        this.storedVersion = storedVersion;
        this.grants = grants;
    }

    /** A request to transfer leadership to the given node. */
    record LeaderForm(@Nullable String node) {}

    /** A request to set a node's replica in a group. A {@code null} replica removes the node's current one. */
    record ReplicaForm(
            @Nullable Integer group,
            @Nullable String node,
            @Nullable String replica) {}

    /**
     * The replicas of a group, as reported by {@link Log.Members}.
     *
     * @param version the cluster version that the node must persist before it is admitted, if it has not yet
     * @param restore the restore attempt for which the responding node collects grants, if any
     */
    record MembersForm(
            @Nullable Integer group,
            @Nullable List<String> members,
            @Nullable String obstacle,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            Integer version,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            String restore) {}

    /**
     * Sets a node's replica in a group. A lost replica is removed once the leader has not heard from it for 5 seconds,
     * and a new one is added once it has caught up. Until then, the response states what blocks the change.
     *
     * @param version the cluster version that the node has persisted
     * @param grant the restore attempt that the node has granted
     */
    @Hidden // Used only between nodes.
    @PostMapping(ApiPaths.CLUSTER_MEMBERS)
    ResponseEntity<?> settle(
            @RequestBody(required = false) @Nullable ReplicaForm body,
            @RequestParam(defaultValue = "0") int version,
            @RequestParam(required = false) @Nullable String grant,
            HttpServletRequest request) {
        ReplicaForm form = body == null ? new ReplicaForm(null, null, null) : body;
        String attempt = grants.ownAttempt();
        if (attempt != null) {
            grants.count(String.valueOf(form.node()), grant);
            String obstacle = "node " + layout.self().id()
                    + (grants.missing() == 0 ? " is restoring the groups" : " is waiting for grants to restore");
            return ResponseEntity.ok(new MembersForm(form.group(), List.of(), obstacle, null, attempt));
        }
        return atLeader(String.valueOf(form.group()), form.node(), request, (log, node) -> {
            int required = Math.max(storedVersion.get(), log.state().version());
            if (form.replica() != null && version < required) {
                String obstacle = "the cluster has version " + required + ", which node " + node
                        + " has not persisted; upgrade it to a release that supports this version";
                return ResponseEntity.ok(new MembersForm(form.group(), List.of(), obstacle, required, null));
            }
            Log.Members members =
                    log.settle(node, form.replica()).toCompletableFuture().join();
            return ResponseEntity.ok(
                    new MembersForm(form.group(), List.copyOf(members.replicas()), members.obstacle(), null, null));
        });
    }

    /** Transfers the leadership of a group at an operator's request, for example before a host is shut down. */
    @PostMapping(ApiPaths.GROUP_LEADER)
    ResponseEntity<?> lead(
            @PathVariable String group,
            @RequestBody(required = false) @Nullable LeaderForm body,
            HttpServletRequest request) {
        String caller = Caller.of(request).description();
        return atLeader(group, body == null ? null : body.node(), request, (log, node) -> {
            int number = log.state().group();
            AUDIT.info("An operator transfers leadership: group={} node={} caller=\"{}\"", number, node, caller);
            Predicate<String> onNode = replica -> log.status().replicas().stream()
                    .anyMatch(candidate -> candidate.node().equals(node) && replica.equals(candidate.id()));
            routing.ledHere(number).ifPresent(leader -> leader.handOver(onNode));
            return ResponseEntity.accepted().build();
        });
    }

    /** Checks that the group is placed on the given node, and applies the change to the log at the leader. */
    private ResponseEntity<?> atLeader(
            String group,
            @Nullable String node,
            HttpServletRequest request,
            BiFunction<Log, String, ResponseEntity<?>> change) {
        ClusterLayout.Group groupLayout = layout.namedGroup(group);
        if (node == null
                || groupLayout.replicas().stream().noneMatch(host -> host.id().equals(node))) {
            throw RejectedRequestException.ofField("node", "must be a node that hosts the group");
        }
        LeaderRouting.Here action = leader -> logs.of(groupLayout.id()).map(log -> change.apply(log, node));
        return routing.atLeader(groupLayout.id(), IncomingRequest.of(request), Duration.ZERO, action);
    }
}
