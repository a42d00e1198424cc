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
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the in-memory transactions of one leader in one term, together with their timers.
 *
 * <p>When the term ends, the table is replaced as a whole and never cleared (U2). Only the event loop modifies it; any
 * thread may look up a transaction or iterate over all of them.
 */
final class TransactionTable implements LeaderTable {

    private static final int MAX_DEFERRED = 64;
    private static final long ABORT_NOTICE_MILLIS = 10_000;
    private static final long PRE_COMMIT_NOTICE_MILLIS = 5_000;

    private final long term;
    private final Map<TransactionId, Entry> entries = new ConcurrentHashMap<>();
    private final RecentTransactionCache recentAborted;
    private final RecentTransactionCache recentCommitted;
    private final UnconfirmedAborts unconfirmedAborts = new UnconfirmedAborts();
    private final NavigableSet<Timer> timers =
            new TreeSet<>(Comparator.comparingLong(Timer::at).thenComparing(Timer::id));
    private final Map<String, Set<TransactionId>> backlogByEndpoint = new HashMap<>();
    private volatile long issuedSequence = -1;

    /** A timer of a transaction. */
    record Timer(long at, TransactionId id) {}

    /** The leader's mutable state for one transaction. */
    static final class Entry {
        private final Transaction.Description description;
        private volatile CoordinatorRole role;
        private volatile Map<String, Transaction.DeliveryStatus> deliveryStatuses = Map.of();
        private volatile long abortedAt;
        private volatile long completedAt;
        private final List<Request.OfTransaction> deferred = new ArrayList<>(0);
        private volatile @Nullable CompletableFuture<LeaderResponse> beginResponse;
        private long timerAt;
        private volatile long phaseSince;
        private long commitSince;
        private OptionalLong heldSince = OptionalLong.empty();
        private boolean unusedLease;
        private Set<String> proven = Set.of();
        private final CompactTimeline timeline = new CompactTimeline();
        private volatile List<Transaction.Resolution> resolutions = List.of();
        private volatile @Nullable TransactionNote inherited;
        private NoteRows.@Nullable Stored note;
        private boolean stuck;

        Entry(CoordinatorRole role, Transaction.Description description, long nanos) {
            this.role = role;
            this.description = description;
            phaseSince = nanos;
            commitSince = nanos;
        }

        CoordinatorRole role() {
            return role;
        }

        void setRole(CoordinatorRole next, long now) {
            if (abortedAt == 0 && next.outcome() == Outcome.ABORTED) {
                abortedAt = now;
            }
            role = next;
        }

        Transaction.Description description() {
            return description;
        }

        /** Returns the members that have reported their commit to a pause, perhaps without acknowledging it (C9). */
        Set<String> proven() {
            return proven;
        }

        void markProven(String participant) {
            proven = Stream.concat(proven.stream(), Stream.of(participant)).collect(Collectors.toUnmodifiableSet());
        }

        /** Returns whether the transaction was leased and then released. It is not counted or listed as an abort. */
        boolean isUnusedLease() {
            return unusedLease;
        }

        /** Records that the initiator has released the transaction, unless it has been used or has ended. */
        void markReleased() {
            unusedLease |= role.phase() == Phase.ACTIVE && role.members().isEmpty();
        }

        /** Returns the decision time, or 0. The role has none for most aborts, because they are not logged with one. */
        long decidedAt() {
            long logged = role.decidedAt();
            return logged != 0 ? logged : abortedAt;
        }

        /** Returns the time by which searches order the transaction. */
        long bornAt() {
            if (inherited == null) {
                return ListedTransaction.bornAt(role.origin().createdAt(), decidedAt());
            }
            Transaction view = toView();
            return ListedTransaction.bornAt(view.createdAt(), view.decidedAt());
        }

        Transaction toView() {
            Transaction view =
                    Transaction.of(role, description, deliveryStatuses, decidedAt(), completedAt, resolutions);
            TransactionNote earlier = inherited;
            return earlier == null ? view : earlier.addTo(view);
        }

        /** Takes over the details that an earlier leader has stored. */
        void inherit(TransactionNote earlier) {
            inherited = earlier;
            resolutions = earlier.resolutions();
            stuck = true;
        }

        /** Returns the note as it will be once the records in flight are applied, or null. */
        NoteRows.@Nullable Stored note() {
            return note;
        }

        void setNote(NoteRows.@Nullable Stored next) {
            note = next;
        }

        boolean isStuck() {
            return stuck;
        }

        void markStuck() {
            stuck = true;
        }

        List<Transaction.Resolution> resolutions() {
            return resolutions;
        }

        /** Records an operator's resolution in place of any earlier one of the same branch. */
        void addResolution(Transaction.Resolution resolution) {
            resolutions = Stream.concat(
                            resolutions.stream()
                                    .filter(each -> !each.participant().equals(resolution.participant())),
                            Stream.of(resolution))
                    .toList();
        }

        /** Returns the events that this leader has recorded for the transaction. */
        CompactTimeline timeline() {
            return timeline;
        }

        /** Publishes the events that have not been published yet, if there are subscribers. */
        void publishEvents(LiveEvents live) {
            if (live.isHeard()) {
                List<Timeline.Event> events = timeline.readNew();
                if (!events.isEmpty()) {
                    live.add(toView(), events);
                }
            }
        }

        /** Records the time at which nothing was left to send. Only the first call has an effect. */
        void markCompleted(long at) {
            if (completedAt == 0) {
                completedAt = at;
            }
        }

        Transaction.DeliveryStatus deliveryStatus(String branch) {
            return deliveryStatuses.getOrDefault(branch, Transaction.DeliveryStatus.NONE);
        }

        private void setDeliveryStatus(String branch, int attempts, @Nullable String error, boolean rolledBack) {
            Map<String, Transaction.DeliveryStatus> next = new HashMap<>(deliveryStatuses);
            next.put(branch, new Transaction.DeliveryStatus(attempts, error, rolledBack));
            deliveryStatuses = next;
        }

        /** Counts a delivery attempt to a branch. A null error leaves the branch's last error unchanged. */
        void recordAttempt(String branch, @Nullable String error) {
            Transaction.DeliveryStatus last = deliveryStatus(branch);
            setDeliveryStatus(branch, last.attempts() + 1, error == null ? last.lastError() : error, last.rolledBack());
        }

        /** Sets a branch's last error without counting an attempt. Returns true if the error has changed. */
        boolean setLastError(String branch, String error) {
            Transaction.DeliveryStatus last = deliveryStatus(branch);
            setDeliveryStatus(branch, last.attempts(), error, last.rolledBack());
            return !error.equals(last.lastError());
        }

        /** Records a rollback that was confirmed after the transaction had left the table. */
        void markRolledBack(String branch) {
            Transaction.DeliveryStatus last = deliveryStatus(branch);
            setDeliveryStatus(branch, last.attempts(), last.lastError(), true);
        }

        /** Returns the requests that are deferred until the log has applied a record, or until a commit pause ends. */
        List<Request.OfTransaction> deferred() {
            return deferred;
        }

        /** Defers a request, or completes it with {@code OVERLOADED} if too many are deferred already. */
        void defer(Request.OfTransaction request) {
            if (deferred.size() >= MAX_DEFERRED) {
                request.response().complete(LeaderResponse.Plain.OVERLOADED);
            } else {
                deferred.add(request);
            }
        }

        /** Returns the pending response of a begin with an idempotency key whose record is not applied yet, or null. */
        @Nullable
        CompletableFuture<LeaderResponse> beginResponse() {
            return beginResponse;
        }

        /** Sets or clears the pending begin response. While it is set, the transaction is hidden from readers. */
        void setBeginResponse(@Nullable CompletableFuture<LeaderResponse> response) {
            beginResponse = response;
        }

        /** Completes the deferred requests and the pending begin response with {@code LEADER_CHANGED}. */
        void abandon() {
            deferred.forEach(request -> request.response().complete(LeaderResponse.Plain.LEADER_CHANGED));
            CompletableFuture<LeaderResponse> pendingBegin = beginResponse;
            if (pendingBegin != null) {
                pendingBegin.complete(LeaderResponse.Plain.LEADER_CHANGED);
            }
        }

        /** Starts timing a new phase and returns the duration of the previous one in nanoseconds. */
        long restartPhaseTimer(long nanos) {
            long length = nanos - phaseSince;
            phaseSince = nanos;
            return length;
        }

        /** Starts timing the commit. An adopted transaction is timed from the creation of its entry instead. */
        void startCommitTimer(long nanos) {
            commitSince = nanos;
        }

        /** Records that a pause holds the commit request. That time must not count against the next pause (C8). */
        void markHeld(long nanos) {
            heldSince = OptionalLong.of(heldSince.orElse(nanos));
        }

        /** Returns since when the initiator has been waiting for the commit. */
        long requestedAt() {
            return heldSince.orElse(commitSince);
        }

        long commitSince() {
            return commitSince;
        }

        /** Returns the start of the current phase, in nanoseconds of the leader's clock. */
        long phaseSince() {
            return phaseSince;
        }
    }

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
    Entry get(TransactionId id) {
        return entries.get(id);
    }

    /** Returns the cached entry of a transaction that has left the table, or null. */
    @Nullable
    Entry recent(TransactionId id) {
        Entry aborted = recentAborted.get(id);
        Entry cached = aborted == null ? recentCommitted.get(id) : aborted;
        return cached == null ? unconfirmedAborts.get(id) : cached;
    }

    UnconfirmedAborts unconfirmedAborts() {
        return unconfirmedAborts;
    }

    @Nullable
    Entry getOrRecent(TransactionId id) {
        Entry entry = get(id);
        return entry == null ? recent(id) : entry;
    }

    /**
     * Returns the entry to notify of an applied record, or null. Records about heuristic outcomes also reach recently
     * finished transactions.
     */
    @Nullable
    Entry findAffectedBy(LogRecord.OfTransaction record) {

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
    Stream<Entry> recent() {
        return Stream.concat(recentCommitted.newestFirst(), recentAborted.newestFirst());
    }

    int size() {
        return entries.size();
    }

    @Override
    public Collection<TransactionId> ids() {
        return entries.keySet();
    }

    Collection<Entry> entries() {
        return entries.values();
    }

    /**
     * Adds a transaction that this leader began. Its sequence number counts as issued only after it is in the table.
     *
     * @param beginResponse the response to complete when the record of a begin with an idempotency key is applied, or
     *     null
     * @param nanos the start of the first phase
     */
    Entry addIssued(
            CoordinatorRole role,
            Transaction.Description description,
            @Nullable CompletableFuture<LeaderResponse> beginResponse,
            long nanos) {
        Entry entry = new Entry(role, description, nanos);
        entry.setBeginResponse(beginResponse);
        entries.put(role.id(), entry);
        issuedSequence = role.id().sequence();
        return entry;
    }

    /** Adds a transaction that this leader adopted. */
    void addAdopted(Entry entry) {
        entries.put(entry.role().id(), entry);
    }

    /** Caches an aborted transaction that is not in the table, and reports its unconfirmed rollbacks. */
    void addAborted(Entry entry) {
        // The recovery of a Paxos Commit transaction creates a second entry, which would hide the reported one.
        if (unconfirmedAborts.get(entry.role().id()) == null) {
            recentAborted.add(entry);
            unconfirmedAborts.add(entry);
        }
    }

    /** Removes a transaction from the table (L7). If it has an outcome, it moves to the cache of recent ones. */
    void remove(Entry entry) {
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
    void scheduleTimer(Entry entry, long at) {
        if (entry.timerAt == at) {
            return;
        }
        timers.remove(new Timer(entry.timerAt, entry.role().id()));
        entry.timerAt = at;
        if (at != 0) {
            timers.add(new Timer(at, entry.role().id()));
        }
    }

    /** Sets the timer that the transaction's role requests. A running timer is kept if the phase is unchanged. */
    void updateTimer(Entry entry, Phase before, long now) {
        // An adopted transaction starts in its current phase and has no timer yet.
        boolean keepTimer = before == entry.role().phase() && entry.timerAt != 0;
        long at = switch (entry.role().timer()) {
            case DEADLINE -> entry.role().origin().deadline();
            case ABORT_NOTICE -> keepTimer ? entry.timerAt : now + ABORT_NOTICE_MILLIS;
            case PRE_COMMIT_NOTICE -> keepTimer ? entry.timerAt : now + PRE_COMMIT_NOTICE_MILLIS;
            case NONE -> 0;
        };
        scheduleTimer(entry, at);
    }

    /** Removes the earliest expired timer and returns its transaction, or returns null if there is none. */
    @Nullable
    Entry pollExpiredTimer(long now) {
        if (nextTimerAt() > now) {
            return null;
        }
        Entry entry = entries.get(timers.first().id());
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
    List<Entry> takeBacklog(String endpoint, int limit) {
        Set<TransactionId> ids = backlogByEndpoint.getOrDefault(endpoint, Set.of());
        List<Entry> taken = new ArrayList<>();
        var next = ids.iterator();
        while (next.hasNext() && taken.size() < limit) {
            Entry entry = entries.get(next.next());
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
