package io.assent.coordinator.history;

import io.assent.coordinator.history.EventsHere.Share;
import io.assent.coordinator.rest.TransactionIds;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.coordinator.routing.Problem;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.EventView;
import io.assent.protocol.api.EventsView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.OutcomeReader.Status;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** {@code GET /v1/transactions/{id}/events}. */
@RestController
final class EventsController {

    private static final Duration PATIENCE = Duration.ofSeconds(2);

    private final TransactionIds ids;
    private final OtherNodes others;
    private final EventsHere here;

    EventsController(TransactionIds ids, OtherNodes others, EventsHere here) {
        this.ids = ids;
        this.others = others;
        this.here = here;
    }

    @GetMapping("/v1/transactions/{id}/events")
    ResponseEntity<?> events(@PathVariable String id, HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        IncomingRequest incoming = IncomingRequest.of(request);
        Share own = here.find(transaction);
        if (incoming.forwarded()) {
            return ResponseEntity.ok(own);
        }
        List<Share> shares = own.complete()
                ? List.of(own)
                : Stream.concat(
                                Stream.of(own),
                                others.ask(incoming, Share.class, PATIENCE).stream()
                                        .flatMap(told -> Stream.ofNullable(told.answer())))
                        .toList();
        return ResponseEntity.ok(merge(transaction, shares));
    }

    /** What one leader saw from the begin to now is all. What several saw may have gaps between them. */
    static EventsView merge(TransactionId id, List<Share> shares) {
        List<Share> telling =
                shares.stream().filter(share -> !share.events().isEmpty()).toList();
        if (telling.isEmpty()) {
            refuseWhatIsNot(id, shares);
        }
        List<EventView> events = telling.stream()
                .flatMap(share -> share.events().stream())
                // Times have one length, so texts are in their order; of one time, those of a node stay in theirs.
                .sorted(Comparator.comparing(EventView::at))
                .toList();
        return new EventsView(events, telling.size() == 1 && telling.getFirst().complete());
    }

    private static void refuseWhatIsNot(TransactionId id, List<Share> shares) {
        if (shares.stream().anyMatch(share -> share.status() == Status.EXPIRED)) {
            String detail =
                    "The transaction is older than what this cluster remembers, or was begun before the cluster's data"
                            + " was restored; what happened to it is not known here. Ask an operator, and never presume"
                            + " an outcome.";
            throw new RefusedRequestException(
                    Problem.of(ProblemType.EXPIRED, detail).about(id));
        }
        if (shares.stream().anyMatch(share -> share.status() == Status.NEVER_ISSUED)) {
            throw new RefusedRequestException(Problem.neverIssued().about(id));
        }
    }
}
