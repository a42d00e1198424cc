package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Holds a leader's pending responses until their transaction reaches the awaited phase or their record is applied.
 *
 * <p>Confined to the group's event loop.
 */
final class ResponseWaiters {

    private static final int MAX_WAITERS = 64;

    private final Map<TransactionId, List<Waiter>> waiters = new HashMap<>();

    /** Enlistments that are waiting for their log record. Bounded by the number of records in flight. */
    private final IdentityHashMap<LogRecord, Enlistment> enlistments = new IdentityHashMap<>();

    private record Enlistment(boolean isNew, CompletableFuture<LeaderResponse> response) {}

    private record Waiter(Group.Await await, CompletableFuture<LeaderResponse> response) {}

    /**
     * Registers a response to be completed when the transaction reaches the awaited point. Waiters that have given up
     * are removed first; if the transaction still has too many, the response is {@code OVERLOADED}.
     */
    void await(TransactionId id, Group.Await await, CompletableFuture<LeaderResponse> response) {
        List<Waiter> list = waiters.computeIfAbsent(id, any -> new ArrayList<>(1));
        list.removeIf(waiter -> waiter.response().isDone());
        if (list.size() >= MAX_WAITERS) {
            response.complete(LeaderResponse.Plain.OVERLOADED);
        } else {
            list.add(new Waiter(await, response));
        }
    }

    /**
     * Delays the response to an enlistment until its record is applied. A participant that enlists itself relies on
     * later leaders knowing about its branch.
     */
    void await(LogRecord record, boolean isNew, CompletableFuture<LeaderResponse> response) {
        enlistments.put(record, new Enlistment(isNew, response));
    }

    /**
     * Completes the enlistment that is waiting for this record, if any. If the record did not take effect, the response
     * is {@code LEADER_CHANGED}, so that the caller retries.
     */
    void completeEnlistment(LogRecord record, ApplyResult result, @Nullable TransactionEntry entry) {
        if (enlistments.remove(record) instanceof Enlistment(var isNew, var response)) {
            response.complete(
                    entry != null && result == ApplyResult.Known.APPLIED
                            ? new LeaderResponse.Shown(entry.toView(), isNew)
                            : LeaderResponse.Plain.LEADER_CHANGED);
        }
    }

    /** Returns the number of transactions for which a response is pending. */
    int transactionCount() {
        return waiters.size();
    }

    /** Completes the waiters whose condition is met by the transaction's current phase. */
    void completeReached(TransactionEntry entry) {
        List<Waiter> list = waiters.get(entry.role().id());
        if (list == null) {
            return;
        }
        list.removeIf(waiter -> {
            boolean satisfied = isSatisfied(entry, waiter.await());
            if (satisfied) {
                waiter.response().complete(toResponse(entry));
            }
            return satisfied;
        });
        if (list.isEmpty()) {
            waiters.remove(entry.role().id());
        }
    }

    /** Completes the remaining waiters of a transaction that is leaving the table with {@code LEADER_CHANGED}. */
    void drop(TransactionEntry entry) {
        List<Waiter> list = waiters.remove(entry.role().id());
        if (list != null) {
            list.forEach(waiter -> waiter.response().complete(LeaderResponse.Plain.LEADER_CHANGED));
        }
    }

    private static LeaderResponse toResponse(TransactionEntry entry) {
        return entry.role().phase() == Phase.EXPIRED
                ? LeaderResponse.Plain.EXPIRED
                : new LeaderResponse.Shown(entry.toView(), false);
    }

    private static boolean isSatisfied(TransactionEntry entry, Group.Await await) {
        return switch (entry.role().phase()) {
            case COMMITTED, RECORDING, ABORTING, ABORTED -> true;
            // Acceptors forget a transaction long before the log does (Q9), so the caller must retry and read the log.
            case EXPIRED -> !entry.role().id().protocol().asksAcceptors();
            case COMMITTING -> await == Group.Await.DECISION;
            case ADOPTING, ACTIVE, PREPARING, PRE_COMMITTING, DECIDING, DELEGATING, DELEGATED -> false;
            case ABORT_DISPATCHED, DROPPED, DEPOSED -> false;
        };
    }

    /** Completes all pending responses with {@code LEADER_CHANGED}. */
    void abandon() {
        waiters.values()
                .forEach(list ->
                        list.forEach(waiter -> waiter.response().complete(LeaderResponse.Plain.LEADER_CHANGED)));
        waiters.clear();
        enlistments.values().forEach(enlistment -> enlistment.response().complete(LeaderResponse.Plain.LEADER_CHANGED));
        enlistments.clear();
    }
}
