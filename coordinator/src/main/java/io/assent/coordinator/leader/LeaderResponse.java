package io.assent.coordinator.leader;

import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.pause.PauseRefusal;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The response of a group's leader to a request. A rejection is a regular response, not an exception. */
public sealed interface LeaderResponse {

    /**
     * The current view of the transaction.
     *
     * @param created whether this request created the transaction or, for an enlistment, the branch
     */
    record Shown(Transaction transaction, boolean created) implements LeaderResponse {}

    /** The request was rejected and changed nothing. */
    record Rejected(RequestRefusal reason, Transaction transaction) implements LeaderResponse {}

    /** Another operator, or one with another outcome, has already resolved the branch. The request changed nothing. */
    record AlreadyResolved(Transaction.Resolution earlier, Transaction transaction) implements LeaderResponse {}

    /** The idempotency key was already used by a begin request with a different body. */
    record KeyTaken(TransactionId by) implements LeaderResponse {}

    /** The idempotency key identifies a transaction of the given group, which must respond to the begin request. */
    record KeyAtHome(int group) implements LeaderResponse {}

    /**
     * A begin request was rejected because a resource is short.
     *
     * @param resource the name of the resource, such as "disk space"
     * @param cause a clause that says where the resource is short
     */
    record Shortage(String resource, String cause) implements LeaderResponse {}

    /** A completed read barrier: everything acknowledged before the request has been applied locally. */
    record Barrier(long index, long term) implements LeaderResponse {}

    /**
     * A commit pause is confirmed, or has lasted until the request to end it.
     *
     * @param millisLeft the time until the pause ends by itself
     */
    record Paused(long ticket, long millisLeft) implements LeaderResponse {}

    /** A commit pause was refused. */
    record NotPaused(PauseRefusal refusal) implements LeaderResponse {}

    /** The reason why a commit pause has not lasted until the request to end it. */
    enum BrokenPause implements LeaderResponse {
        LIMIT_REACHED,
        ALREADY_ENDED,
        /** The pause has ended with its leader's term, or is so old that the leader has forgotten it. */
        LEADER_REPLACED
    }

    /** Responses that contain no data. */
    enum Plain implements LeaderResponse {
        /** The hash slot of the idempotency key belongs to another group. */
        SLOT_ELSEWHERE,
        /** The transaction is at or below the retention horizon, or belongs to another incarnation of the group. */
        EXPIRED,
        /** The leader of the id's term is still in office and never issued this id. */
        NEVER_ISSUED,
        /** This node is not, or is no longer, able to respond as the leader. The caller should retry. */
        LEADER_CHANGED,
        /** The transaction already has the maximum number of branches. */
        TOO_MANY_BRANCHES,
        /** The acceptors of some replicas have not been discovered yet, or this node's own acceptor is unusable. */
        ACCEPTORS_UNKNOWN,
        /** A queue or limit is exhausted. The caller should retry the same request later. */
        OVERLOADED
    }

    /** Waits for a response. On timeout or interruption, cancels the future and returns an empty result. */
    static Optional<LeaderResponse> await(CompletableFuture<LeaderResponse> future, Duration timeout) {
        try {
            return Optional.of(future.get(timeout.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            future.cancel(false);
            return Optional.empty();
        } catch (InterruptedException e) {
            future.cancel(false);
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new IllegalStateException(
                    "The leader's response unexpectedly completed with an exception", e.getCause());
        }
    }
}
