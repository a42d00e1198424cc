package io.assent.coordinator.history;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.rest.TransactionIds;
import io.assent.coordinator.rest.Views;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.coordinator.routing.Problem;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.EventView;
import io.assent.protocol.api.EventsView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/**
 * Serves {@code GET /v1/transactions/{id}/events}, which returns a transaction's timeline. If the local timeline is
 * incomplete, it is merged with those of the other nodes.
 */
@RestController
final class EventsController {

    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

    private final TransactionIds ids;
    private final ClusterLayout layout;
    private final HostedGroups groups;
    private final History history;
    private final HistoryComparison comparison;
    private final OtherNodes others;

    EventsController(
            TransactionIds ids,
            ClusterLayout layout,
            HostedGroups groups,
            History history,
            HistoryComparison comparison,
            OtherNodes others) {
        this.ids = ids;
        this.layout = layout;
        this.groups = groups;
        this.history = history;
        this.comparison = comparison;
        this.others = others;
    }

    /**
     * One node's part of a timeline, returned to the node that queries the cluster.
     *
     * @param status what the node can prove about the outcome, or null if it does not host the group
     */
    record NodeTimeline(@Nullable Status status, List<EventView> events, boolean complete) {}

    @GetMapping(ApiPaths.TRANSACTION_EVENTS)
    ResponseEntity<?> events(@PathVariable String id, HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        IncomingRequest incoming = IncomingRequest.of(request);
        NodeTimeline local = find(transaction);
        if (incoming.forwarded()) {
            return ResponseEntity.ok(local);
        }
        List<NodeTimeline> timelines = local.complete()
                ? List.of(local)
                : others.query(incoming, NodeTimeline.class, NODE_TIMEOUT).after(local);
        return ResponseEntity.ok(merge(transaction, timelines));
    }

    private NodeTimeline find(TransactionId id) {
        Optional<Group> group = groups.founded(id.group());
        Timeline timeline = group.map(hosted -> hosted.timeline(id))
                .filter(recorded -> !recorded.events().isEmpty())
                .or(() -> findInHistory(id))
                .orElse(Timeline.NONE);
        Status status = group.map(hosted -> hosted.outcome(id).status()).orElse(null);
        return new NodeTimeline(
                status,
                timeline.events().stream()
                        .map(event -> Views.of(event, layout.self().id()))
                        .toList(),
                timeline.complete());
    }

    private Optional<Timeline> findInHistory(TransactionId id) {
        Optional<FinishedTransaction> found = history.find(id);
        found.ifPresent(finished -> comparison.compare(finished.transaction()));
        return found.map(FinishedTransaction::reportedTimeline);
    }

    /**
     * Merges the nodes' timelines in time order. The result is complete only if a single leader saw everything, because
     * there may be gaps between the timelines of successive leaders.
     */
    static EventsView merge(TransactionId id, List<NodeTimeline> timelines) {
        List<NodeTimeline> nonEmpty = timelines.stream()
                .filter(nodeTimeline -> !nodeTimeline.events().isEmpty())
                .toList();
        if (nonEmpty.isEmpty()) {
            rejectIfUnknown(id, timelines);
        }
        List<EventView> events = nonEmpty.stream()
                .flatMap(nodeTimeline -> nodeTimeline.events().stream())
                // Fixed-width timestamps sort correctly as strings. The stable sort keeps a node's order on ties.
                .sorted(Comparator.comparing(EventView::at))
                .toList();
        return new EventsView(
                events, nonEmpty.size() == 1 && nonEmpty.getFirst().complete());
    }

    private static void rejectIfUnknown(TransactionId id, List<NodeTimeline> timelines) {
        if (timelines.stream().anyMatch(nodeTimeline -> nodeTimeline.status() == Status.EXPIRED)) {
            String detail =
                    "The transaction is older than the retention period, or began before the cluster was restored"
                            + " from a backup, so its events are unknown. Do not assume an outcome; contact an"
                            + " operator.";
            throw new RejectedRequestException(
                    Problem.of(ProblemType.EXPIRED, detail).about(id));
        }
        if (timelines.stream().anyMatch(nodeTimeline -> nodeTimeline.status() == Status.NEVER_ISSUED)) {
            throw new RejectedRequestException(Problem.neverIssued().about(id));
        }
    }
}
