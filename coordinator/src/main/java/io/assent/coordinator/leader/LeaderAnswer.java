package io.assent.coordinator.leader;

import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** What a request to a group's leader came to. A refusal is an answer, not an error. */
public sealed interface LeaderAnswer {

    /**
     * The transaction as it stands.
     *
     * @param created whether this request began it
     */
    record Shown(Transaction transaction, boolean created) implements LeaderAnswer {}

    /** The request is refused, and changed nothing. */
    record Refused(RequestRefusal why, Transaction transaction) implements LeaderAnswer {}

    /** The idempotency key was used before, by a begin with another body. */
    record KeyTaken(TransactionId by) implements LeaderAnswer {}

    /** A read barrier: everything acknowledged before the request is applied here. */
    record Barrier(long index, long term) implements LeaderAnswer {}

    /** Answers without a detail. */
    enum Plain implements LeaderAnswer {
        /** The slot of the idempotency key belongs to another group. */
        SLOT_ELSEWHERE,
        /** At or below the horizon, or of another incarnation. */
        EXPIRED,
        /** The living leader of the id's term never issued it. */
        NEVER_ISSUED,
        /** This node does not lead the group, or does not any more: ask the cluster again. */
        LEADER_CHANGED,
        /** The transaction has as many branches as it may have. */
        TOO_MANY_BRANCHES,
        /** Not every replica of the group was heard of as an acceptor yet. */
        ACCEPTORS_UNKNOWN,
        /** A bounded queue is full: repeat the same request later. */
        OVERLOADED
    }

    /** The answer, or nothing when it does not come in time; the future is cancelled then. */
    static Optional<LeaderAnswer> await(CompletableFuture<LeaderAnswer> future, Duration longest) {
        try {
            return Optional.of(future.get(longest.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            future.cancel(false);
            return Optional.empty();
        } catch (InterruptedException e) {
            future.cancel(false);
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new IllegalStateException("The runtime broke its promise never to fail an answer", e.getCause());
        }
    }
}
