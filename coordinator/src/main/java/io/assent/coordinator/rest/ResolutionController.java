package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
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
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code POST /v1/transactions/{id}/resolution}, with which an operator resolves a stuck branch. */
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
        Optional<ConfirmationView> pending = twoPersonRule.findOrRecordPending(transaction, resolution);
        if (pending.isPresent()) {
            return pending.map(ResponseEntity.accepted()::body);
        }
        return LeaderResponse.await(group.resolve(transaction, resolution), limits.waitDefault())
                .flatMap(result -> responses.fromResult(result, transaction, group, path, shown -> {
                    twoPersonRule.remove(transaction, resolution);
                    return responses.ok(HttpStatus.OK, Views.of(shown.transaction()), group);
                }));
    }

    private Group.Resolution read(ResolutionRequest given, Caller caller) {
        FieldErrors errors = new FieldErrors();
        String branch = required(given.branch(), MAX_PARTICIPANT_LENGTH, "branch", errors);
        Outcome outcome = errors.constant(given.outcome(), Outcome.values(), "outcome");
        errors.require(given.outcome() != null, "outcome", "is missing");
        String by = errors.operator(given.by(), caller, limits.initiator());
        String reason = required(given.reason(), limits.message(), "reason", errors);
        errors.throwIfAny();
        return new Group.Resolution(branch, Objects.requireNonNull(outcome), by, reason, caller.description());
    }

    private static String required(@Nullable String text, int maxLength, String field, FieldErrors errors) {
        errors.require(text != null && !text.isBlank(), field, "is missing");
        errors.requireLength(text, maxLength, field);
        return text == null ? "" : text;
    }
}
