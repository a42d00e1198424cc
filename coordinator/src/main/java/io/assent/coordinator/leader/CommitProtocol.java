package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.OpenTransaction;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Plugs a commit protocol into the leader of one term. An implementation creates the coordinator role of each
 * transaction and performs any work that those roles need beyond log appends and message delivery.
 *
 * <p>A protocol whose decision is a log record only implements {@link #begin} and {@link #adopt}. Confined to the
 * group's event loop.
 */
public interface CommitProtocol {

    /** Returns the first step of a new transaction. Called only after {@link #isReady} has returned true. */
    Step begin(Origin origin);

    /** Returns the first step of a transaction that an earlier leader left open in the log. */
    Step adopt(OpenTransaction open, Origin origin);

    /**
     * Returns the first step of recovering the outcome of a transaction that is not in the leader's table, or null if
     * no recovery is needed or possible. By default the log alone determines the outcome.
     */
    default @Nullable Step recover(Origin origin) {
        return null;
    }

    /**
     * Returns whether new transactions can begin. If not, the protocol takes responsibility for the request and either
     * runs {@code retry} or completes {@code response}.
     *
     * @param retry retries the request; run on the event loop once the protocol is ready
     * @param response the request's response; completed if the protocol is not expected to become ready
     */
    default boolean isReady(Runnable retry, CompletableFuture<LeaderResponse> response) {
        return true;
    }

    /** Sends a role's new requests to replicas, and retries each until it succeeds or the role no longer needs it. */
    default void sendRequests(TransactionId id, List<ReplicaRequest> requests) {}

    /**
     * Performs any work that is due. Called in every iteration of the event loop.
     *
     * @return the time at which more work is due, in epoch milliseconds
     */
    default long runDueTasks(long now) {
        return Long.MAX_VALUE;
    }

    /** Hastens the work after which no earlier leader can commit, because a commit pause is waiting for it (C3). */
    default void settleEarlierTerms() {}

    /** Returns how far the retention horizon may advance now, at most to {@code target}. */
    default Horizon limitHorizon(Horizon target, long now) {
        return target;
    }

    /** Releases the protocol when the leader steps down, and completes any requests that are waiting for it. */
    default void retire() {}
}
