package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.Problem;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;

/** Converts a group's results to HTTP responses, with the headers that all transaction responses include. */
@Component
final class TransactionResponses {
    private static final Problem KEY_TAKEN = Problem.of(
            ProblemType.IDEMPOTENCY_CONFLICT,
            "The Idempotency-Key has already begun a transaction with another protocol, timeout, name, initiator or"
                    + " fingerprint. If this is a retry, send the first request's values, because a new key could commit"
                    + " the work twice. Use a new key only for other work.");
    private static final Problem KEY_MOVING = Problem.of(
            ProblemType.NOT_READY,
            "The hash slot of this Idempotency-Key is moving to another group, and the request had no effect. Retry"
                    + " the same request after the Retry-After delay.");
    private static final Problem ALREADY_COMMITTED = Problem.of(
            ProblemType.ALREADY_COMMITTED,
            "The transaction has already committed and cannot be aborted. To undo its effects, run a"
                    + " compensating transaction.");
    private static final Problem ABORTED = Problem.of(
            ProblemType.TRANSACTION_ABORTED,
            "The transaction was aborted and none of its changes take effect. See \"reason\" for the"
                    + " cause. To retry the work, begin a new transaction.");

    private final LeaderRouting routing;
    private final LimitProperties limits;

    TransactionResponses(LeaderRouting routing, LimitProperties limits) {
        this.routing = routing;
        this.limits = limits;
    }

    /**
     * Returns the headers that report the leader, term and applied index. Call this after reading the state, so that a
     * client that passes the index to another node sees at least the state that it saw here.
     */
    HttpHeaders headers(Group group) {
        HttpHeaders headers = new HttpHeaders();
        routing.leaderUrl(group.number()).ifPresent(url -> headers.set(Headers.LEADER, url));
        headers.set(Headers.TERM, Long.toString(group.state().lastTerm()));
        headers.set(Headers.INDEX, Long.toString(group.appliedIndex()));
        return headers;
    }

    /** Creates a successful response. */
    ResponseEntity<?> ok(HttpStatus status, Object body, Group group) {
        return new ResponseEntity<>(body, headers(group), status);
    }

    /** Creates an error response about a transaction. */
    ResponseEntity<ProblemView> problem(Problem problem, Group group, String path) {
        return ProblemResponses.create(problem, headers(group), path);
    }

    /**
     * Converts a leader's result to a response.
     *
     * @param id the requested transaction, or {@code null} for a begin request
     * @param onSuccess creates the response if the request succeeded
     * @return the response, or empty if the leader changed and the request must be retried
     */
    Optional<ResponseEntity<?>> fromResult(
            LeaderResponse result,
            @Nullable TransactionId id,
            Group group,
            String path,
            Function<LeaderResponse.Shown, ResponseEntity<?>> onSuccess) {
        return switch (result) {
            case LeaderResponse.Shown shown -> Optional.of(onSuccess.apply(shown));
            case LeaderResponse.Plain plain -> fromPlainResult(plain, id, group, path);
            case LeaderResponse.KeyTaken taken -> Optional.of(problem(KEY_TAKEN.about(taken.by()), group, path));
            case LeaderResponse.Rejected(var rejection, var transaction) ->
                Optional.of(problem(
                        problemOf(rejection, forInitiator(transaction, group)).about(transaction.id()), group, path));
            case LeaderResponse.AlreadyResolved(var earlier, var transaction) ->
                Optional.of(problem(alreadyResolved(earlier, transaction), group, path));
            case LeaderResponse.KeyAtHome home -> Optional.of(redirect(home.group(), path));
            case LeaderResponse.Shortage shortage -> Optional.of(problem(problemOf(shortage), group, path));
            case LeaderResponse.Barrier barrier -> throw new IllegalStateException("Unexpected barrier result");
            case LeaderResponse.Paused paused -> throw new IllegalStateException("Unexpected result of a pause");
            case LeaderResponse.BrokenPause broken -> throw new IllegalStateException("Unexpected result of a pause");
            case LeaderResponse.NotPaused refused -> throw new IllegalStateException("Unexpected result of a pause");
        };
    }

    /** Creates the response that sends a begin request to another group. A client sees it only if that takes too long. */
    ResponseEntity<?> redirect(int group, String path) {
        HttpHeaders headers = new HttpHeaders();
        headers.set(Headers.GROUP, Integer.toString(group));
        return ProblemResponses.create(KEY_MOVING, headers, path);
    }

    /** Converts a result that contains no transaction. Returns empty if the leader changed. */
    Optional<ResponseEntity<?>> fromPlainResult(
            LeaderResponse.Plain result, @Nullable TransactionId id, Group group, String path) {
        return Optional.ofNullable(problemOf(result, id))
                .map(problem -> problem(id == null ? problem : problem.about(id), group, path));
    }

    private @Nullable Problem problemOf(LeaderResponse.Plain result, @Nullable TransactionId id) {
        return switch (result) {
            case LEADER_CHANGED -> null;
            case OVERLOADED ->
                Problem.of(
                        ProblemType.OVERLOADED,
                        "The group is overloaded and the request had no effect. Retry the same request"
                                + " after the Retry-After delay.");
            case SLOT_ELSEWHERE ->
                Problem.of(
                        ProblemType.NOT_READY,
                        "The group does not own the hash slot of this Idempotency-Key, although this"
                                + " node's slot table assigns it there. Retry the same request after the"
                                + " Retry-After delay. If the error persists, check that assent.cluster.groups is"
                                + " the same on all nodes.");
            case ACCEPTORS_UNKNOWN ->
                Problem.of(
                        ProblemType.NOT_READY,
                        "PAXOS_COMMIT is unavailable, because a group needs all of its replicas for"
                                + " its first such transaction and after they change. No transaction was"
                                + " started. Start all nodes, then retry the same request after the Retry-After"
                                + " delay. The other protocols need only a majority.");
            case TOO_MANY_BRANCHES ->
                Problem.of(
                        ProblemType.TOO_LARGE,
                        "The transaction already has the maximum of " + limits.branches()
                                + " branches. Use fewer participants, or increase assent.limits.branches on every"
                                + " coordinator.");
            case EXPIRED -> expired(id);
            case NEVER_ISSUED -> Problem.neverIssued();
        };
    }

    private static Problem problemOf(LeaderResponse.Shortage shortage) {
        return Problem.of(
                ProblemType.OVERLOADED,
                "The coordinator is short of " + shortage.resource() + ": " + shortage.cause()
                        + ". No transaction was started, and open transactions can still commit or abort. Retry the"
                        + " same request after the Retry-After delay. If the error persists, an operator must provide"
                        + " more " + shortage.resource() + ".");
    }

    private static Problem expired(@Nullable TransactionId id) {
        String subject = id == null ? "The transaction for this Idempotency-Key" : "The transaction";
        return Problem.of(
                ProblemType.EXPIRED,
                subject + " is older than the retention period or began before the cluster was restored, so its"
                        + " outcome is unknown. Do not assume an outcome. Check the participants' data.");
    }

    private static Problem problemOf(RequestRefusal rejection, Transaction transaction) {
        return switch (rejection) {
            case ADOPTING ->
                Problem.of(
                        ProblemType.NOT_READY,
                        "A new leader is taking over the transaction and the request had no effect."
                                + " Retry the same request after the Retry-After delay.");
            case NOT_ACTIVE ->
                Problem.of(
                                ProblemType.NOT_ACTIVE,
                                "Cannot enlist a branch because commit or abort has already been"
                                        + " requested (the transaction is " + transaction.state()
                                        + causeOf(transaction) + "). Begin a new transaction for further work.")
                        .because(Views.reasonOf(transaction));
            case BRANCH_CONFLICT ->
                Problem.of(
                        ProblemType.BRANCH_CONFLICT,
                        "The participant is already enlisted in this transaction with a different"
                                + " endpoint or token. Enlist it with the original values, or give the other"
                                + " resource its own participant ID. If a gateway mirrors calls, remove the"
                                + " Assent- headers from the copies.");
            case UNSUPPORTED_PROTOCOL ->
                Problem.of(
                        ProblemType.UNSUPPORTED_PROTOCOL,
                        "The participant does not support "
                                + transaction.id().protocol()
                                + ". The request had no effect and the transaction remains active. Omit the"
                                + " participant, or begin a transaction with a protocol that it supports.");
            case NO_BRANCHES ->
                Problem.of(
                        ProblemType.NO_BRANCHES,
                        "No branches are enlisted. List the branches from the Assent-Branch response"
                                + " headers in \"branches\", or send \"branches\":[] to commit an empty"
                                + " transaction.");
            case BRANCH_MISMATCH ->
                Problem.of(
                                ProblemType.BRANCH_MISMATCH,
                                "The transaction was already decided with a different set of branches"
                                        + " and is unchanged. Only the branches listed in \"current\" have"
                                        + " committed.")
                        .with(Views.of(transaction));
            case ALREADY_COMMITTED -> ALREADY_COMMITTED;
            case NOTHING_TO_RESOLVE ->
                Problem.of(
                                ProblemType.NOTHING_TO_RESOLVE,
                                transaction.outcome() == null
                                        ? "A branch cannot be resolved while the transaction is"
                                                + " undecided. Abort the transaction or wait for its outcome."
                                        : "The transaction is " + transaction.outcome()
                                                + " and this branch needs no resolution with that outcome. Check the"
                                                + " branch name and its state in \"current\".")
                        .with(Views.of(transaction));
        };
    }

    private static Problem alreadyResolved(Transaction.Resolution earlier, Transaction transaction) {
        return Problem.of(
                        ProblemType.NOTHING_TO_RESOLVE,
                        "The branch of " + earlier.participant() + " was already resolved as " + earlier.outcome()
                                + " by " + earlier.authors() + " at " + Views.instant(earlier.at()) + " (\""
                                + earlier.reason() + "\"), so nothing was changed. Check that its data has been"
                                + " corrected only once.")
                .with(Views.of(transaction))
                .about(transaction.id());
    }

    /** A called service passes only the detail on to its caller, so the detail repeats the abort reason. */
    private static String causeOf(Transaction transaction) {
        AbortReason reason = transaction.reason();
        if (reason == null) {
            return "";
        }
        return " because of " + reason.code() + (reason.branch() == null ? "" : " at " + reason.branch());
    }

    /** Refuses a transaction that has aborted for another reason, so that an operator does not take that for their doing. */
    ResponseEntity<?> fromOperatorAbort(AbortReason own, Transaction transaction, Group group, String path) {
        AbortReason reason = transaction.hasUnknownCause() ? null : transaction.reason();
        if (transaction.outcome() != Outcome.ABORTED || own.equals(reason)) {
            return fromOutcome(Outcome.ABORTED, transaction, group, path);
        }
        String cause = reason == null ? "" : causeOf(transaction);
        Problem decided = Problem.of(
                ProblemType.TRANSACTION_ABORTED,
                "The transaction has already aborted"
                        + (reason != null && reason.code() == AbortReason.Code.OPERATOR
                                ? " (\"" + reason.message() + "\")"
                                : cause)
                        + ", so nothing was changed. If a branch still holds locks, complete it with \"assent"
                        + " prepared-branches\".");
        return problem(
                decided.because(reason == null ? null : Views.reasonOf(transaction))
                        .about(transaction.id()),
                group,
                path);
    }

    /** Creates the response to a commit or abort request. Status 202 always means that the outcome is not yet known. */
    ResponseEntity<?> fromOutcome(Outcome requested, Transaction known, Group group, String path) {
        Transaction transaction = forInitiator(known, group);
        if (transaction.outcome() == null || transaction.outcome() == requested) {
            return ok(
                    transaction.outcome() == null ? HttpStatus.ACCEPTED : HttpStatus.OK, Views.of(transaction), group);
        }
        Problem other = requested == Outcome.ABORTED ? ALREADY_COMMITTED : ABORTED.because(Views.reasonOf(transaction));
        return problem(other.about(transaction.id()), group, path);
    }

    /**
     * Names the change of leader as the reason for a presumed abort of an earlier term. Unlike a read, a request to
     * continue or end a transaction shows that it was still in use.
     */
    private static Transaction forInitiator(Transaction transaction, Group group) {
        AbortReason reason = transaction.reason();
        boolean lost = reason != null
                && reason.code() == AbortReason.Code.PRESUMED
                && transaction.id().birthTerm() < group.state().lastTerm();
        return lost ? transaction.withReason(AbortReason.of(AbortReason.Code.COORDINATOR_LOST)) : transaction;
    }
}
