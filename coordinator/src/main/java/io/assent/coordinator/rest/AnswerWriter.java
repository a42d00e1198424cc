package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.Problem;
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

/** Converts a group's results to HTTP responses, with the headers that all transaction responses carry. */
@Component
final class AnswerWriter {
    private static final Problem KEY_TAKEN = Problem.of(
            ProblemType.IDEMPOTENCY_CONFLICT,
            "The Idempotency-Key was used to begin another transaction, with another body. Use a new key for a new"
                    + " transaction.");
    private static final Problem ALREADY_COMMITTED = Problem.of(
            ProblemType.ALREADY_COMMITTED,
            "The transaction committed, and a commit is final. To undo its effects, run a new transaction that"
                    + " reverses them.");
    private static final Problem ABORTED = Problem.of(
            ProblemType.TRANSACTION_ABORTED,
            "The transaction aborted, and none of its branches takes effect; reason tells why. Begin a new"
                    + " transaction if the work still makes sense.");

    private final LeaderRouting routing;
    private final LimitProperties limits;

    AnswerWriter(LeaderRouting routing, LimitProperties limits) {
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
        return ProblemResponses.answer(problem, headers(group), path);
    }

    /**
     * Converts a leader's result to a response.
     *
     * @param id the requested transaction, or {@code null} for a begin request
     * @param granted creates the response if the request succeeded
     * @return the response, or empty if the leader changed and the request must be retried
     */
    Optional<ResponseEntity<?>> write(
            LeaderAnswer answer,
            @Nullable TransactionId id,
            Group group,
            String path,
            Function<LeaderAnswer.Shown, ResponseEntity<?>> granted) {
        return switch (answer) {
            case LeaderAnswer.Shown shown -> Optional.of(granted.apply(shown));
            case LeaderAnswer.Plain plain -> plain(plain, id, group, path);
            case LeaderAnswer.KeyTaken taken -> Optional.of(problem(KEY_TAKEN.about(taken.by()), group, path));
            case LeaderAnswer.Refused(var why, var transaction) ->
                Optional.of(problem(problemOf(why, transaction).about(transaction.id()), group, path));
            case LeaderAnswer.Barrier barrier -> throw new IllegalStateException("No barrier was asked for");
        };
    }

    /** Converts a result that contains no transaction. Returns empty if the leader changed. */
    Optional<ResponseEntity<?>> plain(LeaderAnswer.Plain answer, @Nullable TransactionId id, Group group, String path) {
        return Optional.ofNullable(problemOf(answer, id))
                .map(problem -> problem(id == null ? problem : problem.about(id), group, path));
    }

    private @Nullable Problem problemOf(LeaderAnswer.Plain answer, @Nullable TransactionId id) {
        return switch (answer) {
            case LEADER_CHANGED -> null;
            case OVERLOADED ->
                Problem.of(
                        ProblemType.OVERLOADED,
                        "The group has as much work as it takes, and this request changed nothing. Repeat the"
                                + " same request after Retry-After.");
            case SLOT_ELSEWHERE ->
                Problem.of(
                        ProblemType.NOT_READY,
                        "The group does not own the hash slot of this Idempotency-Key, although the slot table"
                                + " of this node says so. Repeat the same request after Retry-After; if it"
                                + " stays so, compare assent.cluster.groups of the nodes.");
            case ACCEPTORS_UNKNOWN ->
                Problem.of(
                        ProblemType.NOT_READY,
                        "PAXOS_COMMIT begins when each replica of the group has been reached once since the group was"
                                + " founded, and one has not. Nothing was begun. Start all nodes, then repeat the same"
                                + " request after Retry-After; other protocols need a majority only.");
            case TOO_MANY_BRANCHES ->
                Problem.of(
                        ProblemType.TOO_LARGE,
                        "The transaction has " + limits.branches() + " branches, which is as many as it may have. Use"
                                + " fewer participants, or raise assent.limits.branches on every coordinator.");
            case EXPIRED -> expired(id);
            case NEVER_ISSUED -> Problem.neverIssued();
        };
    }

    private static Problem expired(@Nullable TransactionId id) {
        String which = id == null ? "The transaction of this Idempotency-Key" : "The transaction";
        return Problem.of(
                ProblemType.EXPIRED,
                which + " is older than what this cluster remembers, or was begun before the cluster's data was"
                        + " restored; its outcome is not known here. Ask an operator, and never presume an outcome.");
    }

    private static Problem problemOf(RequestRefusal why, Transaction transaction) {
        return switch (why) {
            case ADOPTING ->
                Problem.of(
                        ProblemType.NOT_READY,
                        "A new leader is just taking the transaction over, and this request changed nothing."
                                + " Repeat the same request after Retry-After.");
            case NOT_ACTIVE ->
                Problem.of(
                                ProblemType.NOT_ACTIVE,
                                "Commit or abort was asked for already (the transaction is "
                                        + transaction.state() + "), so no branch can be added. Begin a new"
                                        + " transaction for further work.")
                        .because(Views.of(transaction.reason()));
            case BRANCH_CONFLICT ->
                Problem.of(
                        ProblemType.BRANCH_CONFLICT,
                        "The participant is enlisted in this transaction with another endpoint or token."
                                + " Enlist it as before, or give the other resource a participant id of its"
                                + " own.");
            case UNSUPPORTED_PROTOCOL ->
                Problem.of(
                        ProblemType.UNSUPPORTED_PROTOCOL,
                        "The participant does not speak "
                                + transaction.id().protocol()
                                + "; nothing was changed, and the transaction stays active. Leave the"
                                + " participant out, or begin a transaction with a protocol that it speaks.");
            case NO_BRANCHES ->
                Problem.of(
                        ProblemType.NO_BRANCHES,
                        "Nothing is enlisted. Pass in \"branches\" the members of the Assent-Branch headers that"
                                + " you received, or \"branches\":[] to commit a transaction without"
                                + " branches.");
            case BRANCH_MISMATCH ->
                Problem.of(
                                ProblemType.BRANCH_MISMATCH,
                                "The transaction was decided with other branches than these, and stays as it"
                                        + " is. Look at \"current\": the branches named there have"
                                        + " committed, others have not.")
                        .with(Views.of(transaction));
            case ALREADY_COMMITTED -> ALREADY_COMMITTED;
            case NOTHING_TO_RESOLVE ->
                Problem.of(
                                ProblemType.NOTHING_TO_RESOLVE,
                                transaction.outcome() == null
                                        ? "The transaction has no outcome yet, and nobody resolves a branch before. Ask"
                                                + " for abort, or wait for its outcome."
                                        : "The transaction is " + transaction.outcome()
                                                + ", which is final, and nothing"
                                                + " of this branch waits for an operator. Look at \"current\" for what"
                                                + " stands, and whether the branch has that name.")
                        .with(Views.of(transaction));
        };
    }

    /** Creates the response to a commit or abort request. Status 202 always means that the outcome is not yet known. */
    ResponseEntity<?> outcome(Outcome wanted, Transaction transaction, Group group, String path) {
        if (transaction.outcome() == null || transaction.outcome() == wanted) {
            return ok(
                    transaction.outcome() == null ? HttpStatus.ACCEPTED : HttpStatus.OK, Views.of(transaction), group);
        }
        Problem other = wanted == Outcome.ABORTED ? ALREADY_COMMITTED : ABORTED.because(Views.of(transaction.reason()));
        return problem(other.about(transaction.id()), group, path);
    }
}
