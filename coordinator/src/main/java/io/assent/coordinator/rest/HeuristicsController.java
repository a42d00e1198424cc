package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Handles a participant's reports of a branch that has met two outcomes, or that has committed late. */
@RestController
final class HeuristicsController {

    private final TransactionIds ids;
    private final LeaderRouting routing;
    private final LimitProperties limits;
    private final TransactionResponses responses;

    HeuristicsController(
            TransactionIds ids, LeaderRouting routing, LimitProperties limits, TransactionResponses responses) {
        this.ids = ids;
        this.routing = routing;
        this.limits = limits;
        this.responses = responses;
    }

    @PostMapping(ApiPaths.TRANSACTION_HEURISTICS)
    ResponseEntity<?> report(
            @PathVariable String id,
            @RequestParam(required = false) @Nullable String participant,
            @RequestParam(required = false) @Nullable String kind,
            HttpServletRequest request) {
        LogRecord.HeuristicReported record = read(ids.read(id), participant, kind);
        Caller.of(request).requireToSpeakFor(record.participant());
        return LeaderCall.of(
                        record.transaction().group(),
                        limits.waitDefault(),
                        group -> group.reportHeuristic(record),
                        (result, group) -> toResponse(result, record.transaction(), group, request.getRequestURI()))
                .await(routing, IncomingRequest.of(request));
    }

    @PostMapping(ApiPaths.TRANSACTION_LATE_COMMITS)
    ResponseEntity<?> reportLateCommit(
            @PathVariable String id,
            @RequestParam(required = false) @Nullable String participant,
            HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        FieldErrors errors = new FieldErrors();
        String branch = errors.participant(participant);
        errors.throwIfAny();
        Caller.of(request).requireToSpeakFor(branch);
        return LeaderCall.of(
                        transaction.group(),
                        limits.waitDefault(),
                        group -> group.reportLateCommit(transaction, branch),
                        (result, group) -> toResponse(result, transaction, group, request.getRequestURI()))
                .await(routing, IncomingRequest.of(request));
    }

    private static LogRecord.HeuristicReported read(
            TransactionId transaction, @Nullable String participant, @Nullable String kind) {
        FieldErrors errors = new FieldErrors();
        String branch = errors.participant(participant);
        HeuristicKind known = errors.constant(kind, HeuristicKind.values(), "kind");
        errors.require(kind != null, "kind", "is missing");
        errors.throwIfAny();
        return new LogRecord.HeuristicReported(transaction, branch, Objects.requireNonNull(known));
    }

    /** A successful response has no body, because a participant may not read the transaction. */
    private Optional<ResponseEntity<?>> toResponse(LeaderResponse result, TransactionId id, Group group, String path) {
        return result instanceof LeaderResponse.Plain plain
                ? responses.fromPlainResult(plain, id, group, path)
                : Optional.of(new ResponseEntity<>(responses.headers(group), HttpStatus.NO_CONTENT));
    }
}
