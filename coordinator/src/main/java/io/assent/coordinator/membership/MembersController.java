package io.assent.coordinator.membership;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.coordinator.security.Caller;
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
import org.springframework.web.bind.annotation.RestController;

/** Handles membership changes and leadership transfers of groups. */
@RestController
final class MembersController {

    static final String PATH = "/v1/cluster/members";

    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final ClusterLayout layout;
    private final Logs logs;
    private final LeaderRouting routing;

    MembersController(ClusterLayout layout, Logs logs, LeaderRouting routing) {
        this.layout = layout;
        this.logs = logs;
        this.routing = routing;
    }

    /** A request to transfer leadership to the given node. */
    record LeaderForm(@Nullable String node) {}

    /** A request to set a node's replica in a group. A {@code null} replica removes the node's current one. */
    record ReplicaForm(
            @Nullable Integer group,
            @Nullable String node,
            @Nullable String replica) {}

    /** The replicas of a group, as reported by {@link Log.Members}. */
    record MembersForm(
            @Nullable Integer group,
            @Nullable List<String> members,
            @Nullable String obstacle) {}

    /**
     * Sets a node's replica in a group. A lost replica is removed once the leader has not heard from it for 5 seconds,
     * and a new one is added once it has caught up. Until then, the response states what blocks the change.
     */
    @Hidden // Used only between nodes.
    @PostMapping(PATH)
    ResponseEntity<?> settle(@RequestBody(required = false) @Nullable ReplicaForm body, HttpServletRequest request) {
        ReplicaForm form = body == null ? new ReplicaForm(null, null, null) : body;
        return atLeader(String.valueOf(form.group()), form.node(), request, (log, node) -> {
            Log.Members members =
                    log.settle(node, form.replica()).toCompletableFuture().join();
            return ResponseEntity.ok(
                    new MembersForm(form.group(), List.copyOf(members.replicas()), members.obstacle()));
        });
    }

    /** Transfers the leadership of a group at an operator's request, for example before a host is shut down. */
    @PostMapping("/v1/cluster/groups/{group}/leader")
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
            throw RefusedRequestException.ofField("node", "must be a node that hosts the group");
        }
        LeaderRouting.Here action = leader -> logs.of(groupLayout.id()).map(log -> change.apply(log, node));
        return routing.atLeader(groupLayout.id(), IncomingRequest.of(request), Duration.ZERO, action);
    }
}
