package io.assent.coordinator.membership;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.coordinator.security.Caller;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Lets an operator choose who leads a group, for instance before a host is taken down. */
@RestController
final class LeaderController {

    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final ClusterLayout layout;
    private final Logs logs;
    private final LeaderRouting routing;

    LeaderController(ClusterLayout layout, Logs logs, LeaderRouting routing) {
        this.layout = layout;
        this.logs = logs;
        this.routing = routing;
    }

    @PostMapping("/v1/cluster/groups/{group}/leader")
    ResponseEntity<?> lead(
            @PathVariable String group,
            @RequestBody(required = false) @Nullable LeaderForm body,
            HttpServletRequest request) {
        ClusterLayout.Group placed = NamedGroup.in(layout, group);
        String node = body == null ? null : body.node();
        if (node == null
                || placed.replicas().stream().noneMatch(holder -> holder.id().equals(node))) {
            throw RefusedRequestException.ofField("node", "must be a node that holds a replica of the group");
        }
        return routing.atLeader(
                placed.id(),
                IncomingRequest.of(request),
                Duration.ZERO,
                led -> logs.of(placed.id()).map(log -> {
                    AUDIT.info(
                            "An operator hands a group over: group={} node={} caller=\"{}\"",
                            placed.id(),
                            node,
                            Caller.of(request).description());
                    log.handOver(replica -> isOf(log, node, replica));
                    return ResponseEntity.accepted().build();
                }));
    }

    private static boolean isOf(Log log, String node, String replica) {
        return log.status().replicas().stream()
                .anyMatch(known -> known.node().equals(node) && replica.equals(known.id()));
    }
}
