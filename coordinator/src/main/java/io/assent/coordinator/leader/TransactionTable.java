package io.assent.coordinator.leader;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.LeaderTable;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the in-memory transactions of one leader in one term, together with their timers.
 *
 * <p>When the term ends, the table is replaced as a whole and never cleared (U2). Only the event loop modifies it; any
 * thread may look up a transaction or iterate over all of them.
 */
final class TransactionTable implements LeaderTable {

    private static final long ABORT_NOTICE_MILLIS = 10_000;
    private static final long PRE_COMMIT_NOTICE_MILLIS = 5_000;

    private final long term;
    private final Map<TransactionId, TransactionEntry> entries = new ConcurrentHashMap<>();
    private final RecentTransactionCache recentAborted;
    private final RecentTransactionCache recentCommitted;
    private final UnconfirmedAborts unconfirmedAborts = new UnconfirmedAborts();
    private final NavigableSet<Timer> timers =
            new TreeSet<>(Comparator.comparingLong(Timer::at).thenComparing(Timer::id));
    private final Map<String, Set<TransactionId>> backlogByEndpoint = new HashMap<>();
    private volatile long issuedSequence = -1;

    /** A timer of a transaction. */
    record Timer(long at, TransactionId id) {}

    TransactionTable(long term, RuntimeLimits limits) {
        this.term = term;
        recentAborted = new RecentTransactionCache(limits.recentAborted());
        recentCommitted = new RecentTransactionCache(limits.recentCommitted());
    }

    @Override
    public long term() {
        return term;
    }

    @Override
    public long issuedSequence() {
        return issuedSequence;
    }

    @Override
    public boolean contains(TransactionId id) {
        return entries.containsKey(id);
    }

    @Nullable
    TransactionEntry get(TransactionId id) {
        return entries.get(id);
    }

    /** Returns the cached entry of a transaction that has left the table, or null. */
    @Nullable
    TransactionEntry recent(TransactionId id) {
        TransactionEntry aborted = recentAborted.get(id);
        TransactionEntry cached = aborted == null ? recentCommitted.get(id) : aborted;
        return cached == null ? unconfirmedAborts.get(id) : cached;
    }

    UnconfirmedAborts unconfirmedAborts() {
        return unconfirmedAborts;
    }

    @Nullable
    TransactionEntry getOrRecent(TransactionId id) {
        TransactionEntry entry = get(id);
        return entry == null ? recent(id) : entry;
    }

    /**
     * Returns the entry to notify of an applied record, or null. Records about heuristic outcomes also reach recently
     * finished transactions.
     */
    @Nullable
    TransactionEntry findAffectedBy(LogRecord.OfTransaction record) {

        boolean heuristic =
                record instanceof LogRecord.HeuristicReported || record instanceof LogRecord.HeuristicResolved;
        return heuristic ? getOrRecent(record.transaction()) : get(record.transaction());
    }

    /** Discards the details of finished transactions. Their outcomes remain readable. */
    void clearRecent() {
        recentAborted.clear();
        recentCommitted.clear();
    }

    /** Streams the transactions that recently left the table: commits before aborts, and each newest first. */
    Stream<TransactionEntry> recent() {
        return Stream.concat(recentCommitted.newestFirst(), recentAborted.newestFirst());
    }

    int size() {
        return entries.size();
    }

    @Override
    public Collection<TransactionId> ids() {
        return entries.keySet();
    }

    Collection<TransactionEntry> entries() {
        return entries.values();
    }

    /**
     * Adds a transaction that this leader began. Its sequence number counts as issued only after it is in the table.
     *
     * @param beginResponse the response to complete when the record of a begin with an idempotency key is applied, or
     *     null
     * @param nanos the start of the first phase
     */
    TransactionEntry addIssued(
            CoordinatorRole role,
            Transaction.Description description,
            @Nullable CompletableFuture<LeaderResponse> beginResponse,
            long nanos) {
        TransactionEntry entry = new TransactionEntry(role, description, nanos);
        entry.setBeginResponse(beginResponse);
        entries.put(role.id(), entry);
        issuedSequence = role.id().sequence();
        return entry;
    }

    /** Adds a transaction that this leader adopted. */
    void addAdopted(TransactionEntry entry) {
        entries.put(entry.role().id(), entry);
    }

    /** Caches an aborted transaction that is not in the table, and reports its unconfirmed rollbacks. */
    void addAborted(TransactionEntry entry) {
        // The recovery of a Paxos Commit transaction creates a second entry, which would hide the reported one.
        if (unconfirmedAborts.get(entry.role().id()) == null) {
            recentAborted.add(entry);
            unconfirmedAborts.add(entry);
        }
    }

    /** Removes a transaction from the table (L7). If it has an outcome, it moves to the cache of recent ones. */
    void remove(TransactionEntry entry) {
        Outcome outcome = entry.role().outcome();
        if (outcome == Outcome.ABORTED && !entry.isUnusedLease()) {
            addAborted(entry);
        } else if (outcome == Outcome.COMMITTED) {
            recentCommitted.add(entry);
        }
        scheduleTimer(entry, 0);
        entries.remove(entry.role().id());
        // The backlog of an endpoint that stays down is never taken, and would collect every aborted transaction.
        for (Member member : entry.role().members()) {
            backlogByEndpoint.computeIfPresent(
                    member.endpoint(),
                    (endpoint, ids) -> ids.remove(entry.role().id()) && ids.isEmpty() ? null : ids);
        }
    }

    /** Sets a transaction's timer, replacing any previous one. A time of 0 cancels the timer. */
    void scheduleTimer(TransactionEntry entry, long at) {
        if (entry.timerAt() == at) {
            return;
        }
        timers.remove(new Timer(entry.timerAt(), entry.role().id()));
        entry.setTimerAt(at);
        if (at != 0) {
            timers.add(new Timer(at, entry.role().id()));
        }
    }

    /** Sets the timer that the transaction's role requests. A running timer is kept if the phase is unchanged. */
    void updateTimer(TransactionEntry entry, Phase before, long now) {
        // An adopted transaction starts in its current phase and has no timer yet.
        boolean keepTimer = before == entry.role().phase() && entry.timerAt() != 0;
        long at = switch (entry.role().timer()) {
            case DEADLINE -> entry.role().origin().deadline();
            case ABORT_NOTICE -> keepTimer ? entry.timerAt() : now + ABORT_NOTICE_MILLIS;
            case PRE_COMMIT_NOTICE -> keepTimer ? entry.timerAt() : now + PRE_COMMIT_NOTICE_MILLIS;
            case NONE -> 0;
        };
        scheduleTimer(entry, at);
    }

    /** Removes the earliest expired timer and returns its transaction, or returns null if there is none. */
    @Nullable
    TransactionEntry pollExpiredTimer(long now) {
        if (nextTimerAt() > now) {
            return null;
        }
        TransactionEntry entry = entries.get(timers.first().id());
        if (entry == null) {
            timers.pollFirst();
        } else {
            scheduleTimer(entry, 0);
        }
        return entry;
    }

    /** Returns the time of the earliest timer, or {@link Long#MAX_VALUE} if there is none. */
    long nextTimerAt() {
        return timers.isEmpty() ? Long.MAX_VALUE : timers.first().at();
    }

    /** Adds a transaction to the backlog of an endpoint whose queue had no capacity for its message. */
    void addToBacklog(String endpoint, TransactionId id) {
        if (!contains(id)) {
            return; // Nothing would remove it.
        }
        backlogByEndpoint
                .computeIfAbsent(endpoint, any -> new LinkedHashSet<>())
                .add(id);
    }

    /** Removes and returns up to {@code limit} transactions from an endpoint's backlog. */
    List<TransactionEntry> takeBacklog(String endpoint, int limit) {
        Set<TransactionId> ids = backlogByEndpoint.getOrDefault(endpoint, Set.of());
        List<TransactionEntry> taken = new ArrayList<>();
        var next = ids.iterator();
        while (next.hasNext() && taken.size() < limit) {
            TransactionEntry entry = entries.get(next.next());
            next.remove();
            if (entry != null) {
                taken.add(entry);
            }
        }
        if (ids.isEmpty()) {
            backlogByEndpoint.remove(endpoint);
        }
        return taken;
    }
}
