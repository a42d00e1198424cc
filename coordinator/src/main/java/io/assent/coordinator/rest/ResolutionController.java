package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ConfirmationView;
import io.assent.protocol.api.ResolutionRequest;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code /v1/transactions/{id}/resolution}, with which an operator resolves a stuck branch. */
@RestController
final class ResolutionController {

    private static final int MAX_PARTICIPANT_LENGTH = 64;

    private final TransactionIds ids;
    private final LeaderRouting routing;
    private final LimitProperties limits;
    private final TransactionResponses responses;
    private final TwoPersonRule twoPersonRule;

    ResolutionController(
            TransactionIds ids,
            LeaderRouting routing,
            LimitProperties limits,
            TransactionResponses responses,
            TwoPersonRule twoPersonRule) {
        this.ids = ids;
        this.routing = routing;
        this.limits = limits;
        this.responses = responses;
        this.twoPersonRule = twoPersonRule;
    }

    @PostMapping(ApiPaths.TRANSACTION_RESOLUTION)
    ResponseEntity<?> resolve(
            @PathVariable String id,
            @RequestBody(required = false) @Nullable ResolutionRequest body,
            HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        ResolutionRequest given = body == null ? new ResolutionRequest(null, null, null, null) : body;
        Group.Resolution resolution = read(given, Caller.of(request));
        return routing.atLeader(
                transaction.group(),
                IncomingRequest.of(request),
                Duration.ZERO,
                group -> resolve(transaction, resolution, group, request.getRequestURI()));
    }

    private Optional<ResponseEntity<?>> resolve(
            TransactionId transaction, Group.Resolution resolution, Group group, String path) {
        Optional<LeaderResponse> result = earlierResult(transaction, resolution, group);
        if (result.isEmpty()) {
            Optional<ConfirmationView> pending = twoPersonRule.findOrRecordPending(transaction, resolution);
            if (pending.isPresent()) {
                return pending.map(ResponseEntity.accepted()::body);
            }
            result = LeaderResponse.await(
                    group.resolve(transaction, twoPersonRule.withFirstOperator(transaction, resolution)),
                    limits.waitDefault());
        }
        return result.flatMap(known -> responses.fromResult(known, transaction, group, path, shown -> {
            twoPersonRule.remove(transaction, resolution);
            return responses.ok(HttpStatus.OK, Views.of(shown.transaction()), group);
        }));
    }

    /** Answers a request about a resolved branch, which must not wait for a second operator. */
    private static Optional<LeaderResponse> earlierResult(TransactionId id, Group.Resolution resolution, Group group) {
        Optional<Transaction.Resolution> stored = group.resolutionOf(id, resolution.participant());
        return group.state().waitsFor(id, resolution.participant())
                ? Optional.empty()
                : stored.flatMap(earlier ->
                        Optional.ofNullable(group.show(id)).map(view -> earlier.respondTo(resolution, view)));
    }

    @GetMapping(ApiPaths.TRANSACTION_RESOLUTION)
    ResponseEntity<?> pending(@PathVariable String id, HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        return routing.atLeader(
                transaction.group(),
                IncomingRequest.of(request),
                Duration.ZERO,
                _ -> Optional.of(ResponseEntity.ok(twoPersonRule.pendingOf(transaction))));
    }

    private Group.Resolution read(ResolutionRequest given, Caller caller) {
        FieldErrors errors = new FieldErrors();
        String branch = required(given.branch(), MAX_PARTICIPANT_LENGTH, "branch", errors);
        Outcome outcome = errors.constant(given.outcome(), Outcome.values(), "outcome");
        errors.require(given.outcome() != null, "outcome", "is missing");
        String by = errors.operator(given.by(), caller, limits.initiator());
        String reason = required(given.reason(), limits.message(), "reason", errors);
        errors.throwIfAny();
        return new Group.Resolution(branch, Objects.requireNonNull(outcome), by, reason, caller.description(), null);
    }

    private static String required(@Nullable String text, int maxLength, String field, FieldErrors errors) {
        errors.require(text != null && !text.isBlank(), field, "is missing");
        errors.requireLength(text, maxLength, field);
        return text == null ? "" : text;
    }
}
