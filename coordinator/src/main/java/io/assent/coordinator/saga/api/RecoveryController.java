package io.assent.coordinator.saga.api;

import io.assent.coordinator.routing.NoLeaderException;
import io.assent.coordinator.saga.SagaLeader;
import io.assent.coordinator.saga.SagaUrls;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.saga.Callbacks;
import io.assent.protocol.saga.Links;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaHandle;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaPhase;
import io.assent.protocol.saga.SagaRejection;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.wire.LraPaths;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;

/** Handles the recovery routes of the LRA protocol: a participant's links, and the retry of all unfinished sagas. */
@Hidden // The manual describes this protocol.
@RestController
final class RecoveryController {

    /** The number of sagas of each group and phase that one request retries and lists. */
    private static final int MAX_SAGAS = 100;

    private final SagaRouting routing;
    private final LraRequests requests;
    private final LinkReader links;

    /** A top-level or nested saga with unfinished callbacks. */
    record Unfinished(String lraId, String clientId, String status) {}

    RecoveryController(SagaRouting routing, LraRequests requests, LinkReader links) {
        this.routing = routing;
        this.requests = requests;
        this.links = links;
    }

    @GetMapping(LraPaths.RECOVERY)
    ResponseEntity<?> recover(HttpServletRequest request) {
        SagaRouting.Results<Unfinished[]> all =
                routing.inEveryGroup(request, Unfinished[].class, RecoveryController::recover);
        if (!all.missing().isEmpty()) {
            throw new NoLeaderException(all.missing().getFirst(), null);
        }
        return ResponseEntity.ok()
                .contentType(MediaType.APPLICATION_JSON)
                .body(all.results().stream().flatMap(Stream::of).toList());
    }

    private static Unfinished[] recover(SagaLeader leader) {
        long waitUntil = System.nanoTime() + SagaRouting.CALLBACK_WAIT.toNanos();
        SagaRows rows = leader.confirmedRows();
        // Each saga is read when it is needed, because all of them together can be very large.
        List<SagaId> ids = Stream.of(SagaPhase.ENDING, SagaPhase.FAILED)
                .flatMap(phase -> newest(rows, phase).stream())
                .toList();
        ids.stream()
                .flatMap(id -> Stream.ofNullable(rows.find(id)))
                .forEach(saga -> leader.retryNow(saga, callback -> true));
        return ids.stream()
                .flatMap(id -> Stream.ofNullable(rows.find(id)))
                .flatMap(saga -> unfinished(leader.awaitCallbacks(saga, waitUntil)))
                .toArray(Unfinished[]::new);
    }

    private static List<SagaId> newest(SagaRows rows, SagaPhase phase) {
        List<SagaId> ids = new ArrayList<>();
        rows.scan(phase, SagaRows.Position.at(Long.MAX_VALUE), 0, (position, name) -> {
            ids.add(position.id());
            return ids.size() < MAX_SAGAS;
        });
        return ids;
    }

    private static Stream<Unfinished> unfinished(Saga saga) {
        List<Integer> calling = Callbacks.due(saga).stream()
                .map(callback ->
                        saga.participant(callback.participant()).orElseThrow().scope())
                .toList();
        return saga.scopes().stream()
                .filter(scope -> calling.contains(scope.number())
                        || (!scope.isActive() && !saga.status(scope.number()).isFinal()))
                .map(scope -> new Unfinished(
                        SagaUrls.of(saga, scope.number()),
                        scope.name(),
                        saga.status(scope.number()).wireName()));
    }

    @GetMapping(LraPaths.PARTICIPANT_RECOVERY)
    ResponseEntity<?> links(@PathVariable String id, @PathVariable int participant, HttpServletRequest request) {
        return requests.execute(
                SagaHandle.parse(id),
                request,
                (saga, scope, now) -> {
                    links.requireAccess(Caller.of(request), saga, joined -> joined.number() == participant);
                    return new SagaEvent.Tick();
                },
                (leader, change, scope) -> linksOf(change.after(), participant));
    }

    @PutMapping(LraPaths.PARTICIPANT_RECOVERY)
    ResponseEntity<?> replaceLinks(@PathVariable String id, @PathVariable int participant, HttpServletRequest request) {
        Links moved = links.read(LraRequests.bodyOf(request), Caller.of(request));
        return requests.execute(
                SagaHandle.parse(id),
                request,
                (saga, scope, now) -> {
                    links.requireAccess(Caller.of(request), saga, joined -> joined.number() == participant);
                    return new SagaEvent.Relink(participant, moved);
                },
                LraRequests.ifAccepted((leader, change, scope) -> {
                    leader.retryNow(change.after(), callback -> callback.participant() == participant);
                    return linksOf(change.after(), participant);
                }));
    }

    private static ResponseEntity<?> linksOf(Saga saga, int number) {
        Participant participant = saga.participant(number).orElse(null);
        return participant == null
                ? LraResponses.rejected(SagaRejection.UNKNOWN_PARTICIPANT, saga, Scope.ROOT)
                : LraResponses.text(HttpStatus.OK, LinkReader.format(participant.links()));
    }
}
