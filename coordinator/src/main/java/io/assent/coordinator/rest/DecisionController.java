package io.assent.coordinator.rest;

import io.assent.coordinator.leader.AuditLog;
import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.security.Caller;
import io.assent.coordinator.security.Role;
import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.AbortRequest;
import io.assent.protocol.api.CommitRequest;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code POST /v1/transactions/{id}/commit} and {@code POST /v1/transactions/{id}/abort}. */
@RestController
final class DecisionController {

    private final TransactionIds ids;
    private final HostedGroups groups;
    private final LeaderRouting routing;
    private final BranchReader branches;
    private final LimitProperties limits;
    private final TransactionResponses responses;

    DecisionController(
            TransactionIds ids,
            HostedGroups groups,
            LeaderRouting routing,
            BranchReader branches,
            LimitProperties limits,
            TransactionResponses responses) {
        this.ids = ids;
        this.groups = groups;
        this.routing = routing;
        this.branches = branches;
        this.limits = limits;
        this.responses = responses;
    }

    @PostMapping(ApiPaths.TRANSACTION_COMMIT)
    ResponseEntity<?> commit(
            @PathVariable String id,
            @RequestBody(required = false) @Nullable CommitRequest body,
            HttpServletRequest request) {
        return commitCall(id, body, null, request.getRequestURI()).await(routing, IncomingRequest.of(request));
    }

    /** Validates a commit request and returns the call to the leader. */
    LeaderCall commitCall(
            String id, @Nullable CommitRequest request, Group.@Nullable InlineCommit inline, String path) {
        TransactionId transaction = ids.read(id);
        CommitRequest body = request == null ? new CommitRequest(null, null, null) : request;
        FieldErrors errors = new FieldErrors();
        Group.Await await = errors.constant(body.getAwait(), Group.Await.values(), "await");
        Duration wait = errors.duration(body.getWait(), limits.waitDefault(), "wait");
        errors.requireBetween(wait, Duration.ZERO, limits.waitMax(), "wait");
        List<CommitMember> members = branches.readCommitBranches(body.getBranches(), errors);
        errors.throwIfAny();
        return call(
                new Decision(transaction, Outcome.COMMITTED, members, path, UnaryOperator.identity(), null),
                wait,
                group -> group.commit(transaction, members, await == null ? Group.Await.COMPLETION : await, inline));
    }

    @PostMapping(ApiPaths.TRANSACTION_ABORT)
    ResponseEntity<?> abort(
            @PathVariable String id,
            @RequestBody(required = false) @Nullable AbortRequest body,
            HttpServletRequest request) {
        return abortCall(id, body, Caller.of(request), request.getRequestURI())
                .await(routing, IncomingRequest.of(request));
    }

    /**
     * Validates an abort request and returns the call to the leader. A caller that is only a participant can neither
     * name an endpoint for another participant nor read the transaction through the response.
     */
    LeaderCall abortCall(String id, @Nullable AbortRequest body, Caller caller, String path) {
        TransactionId transaction = ids.read(id);
        if (isOfOperator(body, caller)) {
            return operatorAbortCall(transaction, body == null ? new AbortRequest(null) : body, caller, path);
        }
        boolean deadlock = body != null && Boolean.TRUE.equals(body.deadlock());
        AbortReason reason = new AbortReason(
                deadlock ? AbortReason.Code.DEADLOCK : AbortReason.Code.INITIATOR,
                null,
                body == null ? null : body.message());
        FieldErrors errors = new FieldErrors();
        errors.requireLength(reason.message(), limits.message(), "message");
        errors.throwIfAny();
        List<CommitMember> named = body == null || body.branches() == null
                ? List.of()
                : branches.readAbortBranches(transaction, body.branches()).stream()
                        .filter(branch -> caller.maySupplyBranchOf(branch.participant()))
                        .toList();
        UnaryOperator<Transaction> visible =
                caller.is(Role.INITIATOR) ? UnaryOperator.identity() : Transaction::withoutDetails;
        return call(
                new Decision(transaction, Outcome.ABORTED, null, path, visible, null),
                limits.waitDefault(),
                group -> group.abort(transaction, reason, named));
    }

    private static boolean isOfOperator(@Nullable AbortRequest body, Caller caller) {
        return (body != null && (Boolean.TRUE.equals(body.operator()) || body.by() != null))
                || (!caller.is(Role.INITIATOR) && !caller.is(Role.PARTICIPANT));
    }

    /** The name is a part of the reason's message, with which it reaches the timeline, the history and the initiator. */
    private LeaderCall operatorAbortCall(TransactionId transaction, AbortRequest body, Caller caller, String path) {
        caller.requireToAbortAsOperator();
        FieldErrors errors = new FieldErrors();
        String by = errors.operator(body.by(), caller, limits.initiator());
        String explanation = Objects.requireNonNullElse(body.message(), "");
        errors.requireLength(explanation, limits.message(), "message");
        errors.require(body.branches() == null, "branches", "must be omitted by an operator");
        errors.require(!Boolean.TRUE.equals(body.deadlock()), "deadlock", "must be omitted by an operator");
        errors.throwIfAny();
        AbortReason reason = new AbortReason(
                AbortReason.Code.OPERATOR,
                null,
                "Aborted by " + by + (explanation.isBlank() ? "" : ": " + explanation));
        Decision decision = new Decision(transaction, Outcome.ABORTED, null, path, UnaryOperator.identity(), reason);
        return call(decision, limits.waitDefault(), group -> {
            AuditLog.abortRequested(transaction, by, explanation, caller.description());
            return group.abort(transaction, reason, List.of());
        });
    }

    /**
     * A commit or abort request.
     *
     * @param members the branches that a commit must consist of, or {@code null}
     * @param visible returns the part of the transaction that the caller may see
     * @param ofOperator the reason if an operator requests the abort, otherwise {@code null}
     */
    private record Decision(
            TransactionId id,
            Outcome requested,
            @Nullable List<CommitMember> members,
            String path,
            UnaryOperator<Transaction> visible,
            @Nullable AbortReason ofOperator) {}

    private LeaderCall call(
            Decision decision, Duration maxWait, Function<Group, CompletableFuture<LeaderResponse>> submission) {
        long end = System.nanoTime() + maxWait.toNanos();
        return new LeaderCall(
                decision.id().group(),
                maxWait,
                () -> Duration.ofNanos(Math.max(0, end - System.nanoTime())),
                submission,
                (result, group) -> fromResult(result.or(() -> currentResult(decision, group)), decision, group),
                () -> groups.founded(decision.id().group())
                        .flatMap(group -> fromResult(provenResult(decision, group), decision, group)));
    }

    /** Returns the current state of the transaction, which is the result when the wait times out. */
    private static Optional<LeaderResponse> currentResult(Decision decision, Group group) {
        return Optional.ofNullable(group.show(decision.id())).map(shown -> new LeaderResponse.Shown(shown, false));
    }

    /** Returns the outcome that this node can prove (rules U1 and U3). A decision is final even without a leader. */
    private static Optional<LeaderResponse> provenResult(Decision decision, Group group) {
        OutcomeReader.Result outcome = group.outcome(decision.id());
        return switch (outcome.status()) {
            case COMMITTED, ABORTED -> {
                Transaction known = group.show(decision.id(), outcome);
                yield Optional.of(
                        outcome.committedWithOtherBranches(decision.members())
                                ? new LeaderResponse.Rejected(RequestRefusal.BRANCH_MISMATCH, known)
                                : new LeaderResponse.Shown(known, false));
            }
            case EXPIRED -> Optional.of(LeaderResponse.Plain.EXPIRED);
            case PENDING, NEVER_ISSUED -> Optional.empty();
        };
    }

    private Optional<ResponseEntity<?>> fromResult(Optional<LeaderResponse> result, Decision decision, Group group) {
        AbortReason ofOperator = decision.ofOperator();
        Function<LeaderResponse.Shown, ResponseEntity<?>> outcome = shown -> ofOperator != null
                ? responses.fromOperatorAbort(ofOperator, shown.transaction(), group, decision.path())
                : responses.fromOutcome(
                        decision.requested(), decision.visible().apply(shown.transaction()), group, decision.path());
        return result.flatMap(known -> responses.fromResult(known, decision.id(), group, decision.path(), outcome));
    }
}
