package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.Member;
import io.assent.protocol.api.PauseRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.pause.PauseId;
import io.assent.protocol.pause.PauseQueue;
import io.assent.protocol.pause.PauseRefusal;
import io.assent.protocol.pause.PauseScope;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.wire.ApiPaths;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Begins and ends the pause of one group at its leader, on behalf of the {@link PauseController} of any node. */
@Hidden // Used only between nodes.
@RestController
final class GroupPauseController {

    /** How long a leader may take to respond, apart from the wait for a turn and for earlier commits. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final ClusterLayout layout;
    private final LeaderRouting routing;
    private final TransactionResponses responses;

    /**
     * The part of a reader's request that concerns one group.
     *
     * @param groups the number of groups that the reader pauses
     * @param pause the body of the reader's request, if it has one
     * @param millisLeft the time until group 0 resumes, with which any other group begins
     */
    record Part(int group, int groups, long key, @Nullable PauseRequest pause, long millisLeft) {}

    /** A leader's response if the pause is confirmed, or has lasted until its end. */
    record Ticket(long ticket, long millisLeft) {}

    GroupPauseController(ClusterLayout layout, LeaderRouting routing, TransactionResponses responses) {
        this.layout = layout;
        this.routing = routing;
        this.responses = responses;
    }

    @PostMapping(ApiPaths.CLUSTER_PAUSE)
    ResponseEntity<?> beginForwarded(@RequestBody Part part, HttpServletRequest request) {
        return begin(part, IncomingRequest.of(request));
    }

    @PostMapping(ApiPaths.CLUSTER_RESUME)
    ResponseEntity<?> endForwarded(@RequestBody Part part, HttpServletRequest request) {
        return end(part, IncomingRequest.of(request));
    }

    ResponseEntity<?> begin(Part part, IncomingRequest request) {
        Group.Pause pause = read(part);
        Duration timeout = pause.timeLeft().plus(TIMEOUT);
        return routing.atLeader(
                groupOf(part),
                request,
                timeout,
                group -> LeaderResponse.await(group.pause(pause), timeout)
                        .flatMap(result -> toResponse(result, group, request)));
    }

    ResponseEntity<?> end(Part part, IncomingRequest request) {
        return routing.atLeader(groupOf(part), request, TIMEOUT, group -> {
            Optional<LeaderResponse> result = LeaderResponse.await(group.endPause(part.key()), TIMEOUT);
            // After the barrier, group 0 has every catalog that was stored before the reads ended (C6).
            Catalog catalog = Objects.requireNonNullElse(group.state().cluster().catalog(), layout.catalog());
            if (group.number() == 0 && PauseId.groupsToPause(catalog) > part.groups()) {
                throw broken("A group was added to the cluster and was not paused");
            }
            return result.flatMap(known -> toResponse(known, group, request));
        });
    }

    private int groupOf(Part part) {
        return layout.namedGroup(Integer.toString(part.group())).id();
    }

    /** Validates a request. Readers queue at group 0, and no other group holds commits after that one has resumed (C7). */
    private static Group.Pause read(Part part) {
        PauseRequest body = Objects.requireNonNullElse(part.pause(), new PauseRequest(null, null));
        FieldErrors errors = new FieldErrors();
        Duration limit = errors.duration(body.limit(), PauseRequest.DEFAULT_LIMIT, "limit");
        errors.requireBetween(limit, PauseRequest.MIN_LIMIT, PauseRequest.MAX_LIMIT, "limit");
        List<@Nullable String> named = body.participants();
        if (named != null) {
            errors.require(
                    !named.isEmpty() && named.size() <= PauseRequest.MAX_PARTICIPANTS,
                    "participants",
                    "must contain between 1 and " + PauseRequest.MAX_PARTICIPANTS + " IDs, or be omitted");
            errors.require(
                    named.stream().allMatch(id -> id != null && Member.isParticipantId(id)),
                    "participants",
                    "must contain only IDs of 1 to 64 letters, digits, dots, dashes or underscores");
        }
        errors.throwIfAny();
        PauseScope scope = named == null
                ? PauseScope.ALL
                : new PauseScope(named.stream().map(String::valueOf).collect(Collectors.toSet()));
        Duration timeLeft = part.group() == 0
                ? PauseRequest.MAX_WAIT.plus(limit)
                : Duration.ofMillis(Math.clamp(part.millisLeft(), 0, limit.toMillis()));
        return new Group.Pause(part.key(), scope, limit, PauseRequest.MAX_WAIT, timeLeft);
    }

    private Optional<ResponseEntity<?>> toResponse(LeaderResponse result, Group group, IncomingRequest request) {
        return switch (result) {
            case LeaderResponse.Paused paused ->
                Optional.of(ResponseEntity.ok(new Ticket(paused.ticket(), paused.millisLeft())));
            case LeaderResponse.NotPaused(PauseRefusal refusal) -> throw refused(group.number(), describe(refusal));
            case LeaderResponse.BrokenPause cause ->
                throw broken("The pause of group " + group.number() + " " + describe(cause));
            case LeaderResponse.Plain plain -> responses.fromPlainResult(plain, null, group, request.target());
            default -> throw new IllegalStateException("Unexpected response to a pause: " + result);
        };
    }

    private static String describe(PauseRefusal refusal) {
        return switch (refusal) {
            case PauseRefusal.Unfinished unfinished -> unfinished.describe(PauseRequest.MAX_LIMIT);
            case PauseRefusal.Plain.NO_TURN ->
                "other pauses took the whole wait time, or " + PauseQueue.MAX_WAITING
                        + " readers are waiting already. Retry later, and pause less often or for less time";
            case PauseRefusal.Plain.UNSETTLED ->
                "its leader has not yet settled the PAXOS_COMMIT transactions of earlier leaders. That needs a"
                        + " majority of their acceptors. Retry later";
            case PauseRefusal.Plain.STEPPING_DOWN -> "its leader is stepping down. Retry";
        };
    }

    private static String describe(LeaderResponse.BrokenPause cause) {
        return switch (cause) {
            case LIMIT_REACHED -> "has reached its limit";
            case ALREADY_ENDED -> "was already ended";
            case LEADER_REPLACED -> "has lost its leader";
        };
    }

    static RejectedRequestException refused(int group, String cause) {
        return RejectedRequestException.of(
                ProblemType.PAUSE_REFUSED, "Commits could not be paused in group " + group + ": " + cause + ".");
    }

    static RejectedRequestException broken(String cause) {
        return RejectedRequestException.of(
                ProblemType.PAUSE_BROKEN,
                cause + ". Discard what was read. A new pause can succeed only if the reads take less than its limit.");
    }
}
