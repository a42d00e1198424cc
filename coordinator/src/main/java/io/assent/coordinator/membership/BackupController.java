package io.assent.coordinator.membership;

import io.assent.coordinator.leader.Backups;
import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.leader.Listed;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.routing.BoundedWait;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.TransactionStatus;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.InputStreamResource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Takes an online backup of a group, from which the group can be restored if all its replicas are lost. */
@RestController
final class BackupController {

    private static final Logger LOG = LoggerFactory.getLogger(BackupController.class);
    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private static final String LINEARIZABLE = "linearizable";
    private static final String LOCAL = "local";

    private final ClusterLayout layout;
    private final Logs logs;
    private final Backups backups;
    private final LeaderRouting routing;
    private final BoundedWait wait;

    BackupController(ClusterLayout layout, Logs logs, Backups backups, LeaderRouting routing, BoundedWait wait) {
        this.layout = layout;
        this.logs = logs;
        this.backups = backups;
        this.routing = routing;
        this.wait = wait;
    }

    /**
     * Returns a backup of this node's replica. By default, this node gets the current log index from the leader and
     * waits until it has applied that index, so a backup costs the leader only one log entry.
     */
    @PostMapping("/v1/cluster/groups/{group}/snapshot")
    ResponseEntity<?> backUp(
            @PathVariable String group,
            @RequestParam(defaultValue = LINEARIZABLE) String consistency,
            HttpServletRequest request) {
        ClusterLayout.Group placed = layout.namedGroup(group);
        Log log = logs.of(placed.id()).orElseThrow(() -> notHere(placed));
        if (consistency.equals(LOCAL)) {
            return copy(log, log.appliedIndex(), request);
        } else if (!consistency.equals(LINEARIZABLE)) {
            throw RefusedRequestException.ofField("consistency", "must be " + LINEARIZABLE + " or " + LOCAL);
        }
        IncomingRequest incoming = IncomingRequest.of(request);
        ResponseEntity<?> reached = routing.atLeader(
                placed.id(), incoming, Duration.ZERO, led -> everythingTold(led).map(BackupController::upTo));
        String index = reached.getHeaders().getFirst(Headers.INDEX);
        return incoming.forwarded() || !reached.getStatusCode().is2xxSuccessful() || index == null
                ? reached
                : copy(log, Long.parseLong(index), request);
    }

    private static RefusedRequestException notHere(ClusterLayout.Group placed) {
        List<String> holders = placed.replicas().stream()
                .map(node -> String.valueOf(node.url()))
                .toList();
        return RefusedRequestException.ofField(
                "group", "has no replica on this node; send the request to one of " + holders);
    }

    private static ResponseEntity<?> upTo(long index) {
        return ResponseEntity.ok().header(Headers.INDEX, Long.toString(index)).build();
    }

    /**
     * Returns an index up to which the log contains every outcome reported before this call. Returns empty if this node
     * is no longer the leader or the wait times out.
     */
    private Optional<Long> everythingTold(Group led) {
        // Under PAXOS_COMMIT, an outcome is reported once the acceptors have chosen it, before it is in the log.
        List<TransactionId> ahead =
                led.open().map(Listed::id).filter(id -> isAhead(led, id)).toList();
        boolean learned = wait.holds(() -> ahead.stream().noneMatch(id -> isAhead(led, id)));
        LeaderAnswer reached = LeaderAnswer.await(led.barrier(), wait.longest()).orElse(null);
        return learned && reached instanceof LeaderAnswer.Barrier barrier
                ? Optional.of(barrier.index())
                : Optional.empty();
    }

    private static boolean isAhead(Group led, TransactionId id) {
        OutcomeReader.Status told = led.outcome(id).status();
        return id.protocol().asksAcceptors()
                && (told == OutcomeReader.Status.COMMITTED || told == OutcomeReader.Status.ABORTED)
                && led.state().read(id) instanceof TransactionStatus.Absent;
    }

    private ResponseEntity<?> copy(Log log, long index, HttpServletRequest request) {
        int group = log.state().group();
        if (!wait.holds(() -> log.appliedIndex() >= index)) {
            throw RefusedRequestException.of(
                    ProblemType.NOT_READY,
                    "This node has applied index " + log.appliedIndex() + ", but the leader is at index " + index
                            + ". Retry after the Retry-After delay, or send the request to another node.");
        }
        try {
            Backups.Backup backup = backups.take(group, index);
            AUDIT.info(
                    "An operator backs up a group: group={} index={} bytes={} caller=\"{}\"",
                    group,
                    index,
                    backup.length(),
                    Caller.of(request).description());
            return ResponseEntity.ok()
                    .contentType(MediaType.APPLICATION_OCTET_STREAM)
                    .contentLength(backup.length())
                    .header(HttpHeaders.CONTENT_DISPOSITION, "attachment; filename=\"group-" + group + ".backup\"")
                    .body(new InputStreamResource(backup.content()));
        } catch (IOException e) {
            LOG.error("Failed to create a backup: group={}", group, e);
            throw RefusedRequestException.of(
                    ProblemType.NOT_READY,
                    "This node failed to write the snapshot; see its log for the cause. Free space on its disk, or send the request to another node.");
        }
    }
}
