package io.assent.coordinator.leader;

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

    private static final int MAX_DEFERRED = 64;
    private static final long ABORT_NOTICE_MILLIS = 10_000;
    private static final long PRE_COMMIT_NOTICE_MILLIS = 5_000;

    private final long term;
    private final Map<TransactionId, Entry> entries = new ConcurrentHashMap<>();
    private final RecentlyEnded recentAborted;
    private final RecentlyEnded recentCommitted;
    private final NavigableSet<Alarm> alarms =
            new TreeSet<>(Comparator.comparingLong(Alarm::at).thenComparing(Alarm::id));
    private final Map<String, Set<TransactionId>> behind = new HashMap<>();
    private volatile long issuedSequence = -1;

    /** A timer of a transaction. */
    record Alarm(long at, TransactionId id) {}

    /** The leader's mutable state for one transaction. */
    static final class Entry {
        private final Transaction.Description description;
        private volatile CoordinatorRole role;
        private volatile Map<String, Transaction.Contact> contacts = Map.of();
        private volatile long completedAt;
        private final List<Request.OfTransaction> deferred = new ArrayList<>(0);
        private volatile @Nullable CompletableFuture<LeaderAnswer> begun;
        private long alarmAt;
        private volatile long phaseSince;
        private final CompactTimeline timeline = new CompactTimeline();

        Entry(CoordinatorRole role, Transaction.Description description, long nanos) {
            this.role = role;
            this.description = description;
            phaseSince = nanos;
        }

        CoordinatorRole role() {
            return role;
        }

        void become(CoordinatorRole next) {
            role = next;
        }

        Transaction show() {
            return Transaction.of(role, description, contacts, completedAt);
        }

        /** Returns the events that this leader has recorded for the transaction. */
        CompactTimeline timeline() {
            return timeline;
        }

        /** Publishes the events that have not been published yet, if there are subscribers. */
        void tell(LiveEvents live) {
            if (live.isHeard()) {
                List<Timeline.Event> events = timeline.readNew();
                if (!events.isEmpty()) {
                    live.add(show(), events);
                }
            }
        }

        /** Records the time at which nothing was left to send. Only the first call has an effect. */
        void complete(long at) {
            if (completedAt == 0) {
                completedAt = at;
            }
        }

        /** Counts a delivery attempt to a branch. A null error leaves the branch's last error unchanged. */
        void contact(String branch, @Nullable String error) {
            Map<String, Transaction.Contact> next = new HashMap<>(contacts);
            Transaction.Contact last = next.getOrDefault(branch, Transaction.Contact.NONE);
            next.put(branch, new Transaction.Contact(last.attempts() + 1, error == null ? last.lastError() : error));
            contacts = next;
        }

        /** Sets a branch's last error without counting an attempt. Returns true if the error has changed. */
        boolean warn(String branch, String error) {
            Transaction.Contact last = contacts.getOrDefault(branch, Transaction.Contact.NONE);
            if (error.equals(last.lastError())) {
                return false;
            }
            Map<String, Transaction.Contact> next = new HashMap<>(contacts);
            next.put(branch, new Transaction.Contact(last.attempts(), error));
            contacts = next;
            return true;
        }

        /** Returns the requests that are deferred until the log has applied the record that they depend on. */
        List<Request.OfTransaction> deferred() {
            return deferred;
        }

        /** Defers a request, or completes it with {@code OVERLOADED} if too many are deferred already. */
        void defer(Request.OfTransaction request) {
            if (deferred.size() >= MAX_DEFERRED) {
                request.answer().complete(LeaderAnswer.Plain.OVERLOADED);
            } else {
                deferred.add(request);
            }
        }

        /** Returns the pending response of a begin with an idempotency key whose record is not applied yet, or null. */
        @Nullable
        CompletableFuture<LeaderAnswer> begun() {
            return begun;
        }

        /** Sets or clears the pending begin response. While it is set, the transaction is hidden from readers. */
        void tellWhenBegun(@Nullable CompletableFuture<LeaderAnswer> answer) {
            begun = answer;
        }

        /** Completes the deferred requests and the pending begin response with {@code LEADER_CHANGED}. */
        void abandon() {
            deferred.forEach(request -> request.answer().complete(LeaderAnswer.Plain.LEADER_CHANGED));
            CompletableFuture<LeaderAnswer> waits = begun;
            if (waits != null) {
                waits.complete(LeaderAnswer.Plain.LEADER_CHANGED);
            }
        }

        /** Starts timing a new phase and returns the duration of the previous one in nanoseconds. */
        long lap(long nanos) {
            long length = nanos - phaseSince;
            phaseSince = nanos;
            return length;
        }

        /** Returns the start of the current phase, in nanoseconds of the leader's clock. */
        long phaseSince() {
            return phaseSince;
        }
    }

    TransactionTable(long term, RuntimeLimits limits) {
        this.term = term;
        recentAborted = new RecentlyEnded(limits.recentAborted());
        recentCommitted = new RecentlyEnded(limits.recentCommitted());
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
        return aborted == null ? recentCommitted.get(id) : aborted;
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
    Entry concernedBy(LogRecord.OfTransaction record) {

        boolean heuristic =
                record instanceof LogRecord.HeuristicReported || record instanceof LogRecord.HeuristicResolved;
        return heuristic ? getOrRecent(record.transaction()) : get(record.transaction());
    }

    /** Streams the transactions that recently left the table, newest first within each outcome. */
    Stream<Entry> recent() {
        return Stream.concat(recentAborted.newestFirst(), recentCommitted.newestFirst());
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
     * @param begun the response to complete when the record of a begin with an idempotency key is applied, or null
     * @param nanos the start of the first phase
     */
    Entry addIssued(
            CoordinatorRole role,
            Transaction.Description description,
            @Nullable CompletableFuture<LeaderAnswer> begun,
            long nanos) {
        Entry entry = new Entry(role, description, nanos);
        entry.tellWhenBegun(begun);
        entries.put(role.id(), entry);
        issuedSequence = role.id().sequence();
        return entry;
    }

    /** Adds a transaction that this leader adopted. */
    Entry addAdopted(CoordinatorRole role, long nanos) {
        Entry entry = new Entry(role, Transaction.Description.NONE, nanos);
        entries.put(role.id(), entry);
        return entry;
    }

    /** Removes a transaction from the table (L7). If it has an outcome, it moves to the cache of recent ones. */
    void remove(Entry entry) {
        Outcome outcome = entry.role().outcome();
        if (outcome == Outcome.ABORTED) {
            recentAborted.add(entry);
        } else if (outcome == Outcome.COMMITTED) {
            recentCommitted.add(entry);
        }
        alarm(entry, 0);
        entries.remove(entry.role().id());
    }

    /** Sets a transaction's timer, replacing any previous one. A time of 0 cancels the timer. */
    void alarm(Entry entry, long at) {
        if (entry.alarmAt == at) {
            return;
        }
        alarms.remove(new Alarm(entry.alarmAt, entry.role().id()));
        entry.alarmAt = at;
        if (at != 0) {
            alarms.add(new Alarm(at, entry.role().id()));
        }
    }

    /** Sets the timer that the transaction's role requests. A running timer is kept if the phase is unchanged. */
    void setAlarm(Entry entry, Phase before, long now) {
        // An adopted transaction starts in its current phase and has no timer yet.
        boolean keeps = before == entry.role().phase() && entry.alarmAt != 0;
        long at = switch (entry.role().timer()) {
            case DEADLINE -> entry.role().origin().deadline();
            case ABORT_NOTICE -> keeps ? entry.alarmAt : now + ABORT_NOTICE_MILLIS;
            case PRE_COMMIT_NOTICE -> keeps ? entry.alarmAt : now + PRE_COMMIT_NOTICE_MILLIS;
            case NONE -> 0;
        };
        alarm(entry, at);
    }

    /** Removes the earliest expired timer and returns its transaction, or returns null if there is none. */
    @Nullable
    Entry due(long now) {
        if (nextAlarm() > now) {
            return null;
        }
        Entry entry = entries.get(alarms.first().id());
        if (entry == null) {
            alarms.pollFirst();
        } else {
            alarm(entry, 0);
        }
        return entry;
    }

    /** Returns the time of the earliest timer, or {@link Long#MAX_VALUE} if there is none. */
    long nextAlarm() {
        return alarms.isEmpty() ? Long.MAX_VALUE : alarms.first().at();
    }

    /** Adds a transaction to the backlog of an endpoint whose lane had no capacity for its message. */
    void behind(String endpoint, TransactionId id) {
        behind.computeIfAbsent(endpoint, any -> new LinkedHashSet<>()).add(id);
    }

    /** Removes and returns up to {@code limit} transactions from an endpoint's backlog. */
    List<Entry> takeBehind(String endpoint, int limit) {
        Set<TransactionId> ids = behind.getOrDefault(endpoint, Set.of());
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
            behind.remove(endpoint);
        }
        return taken;
    }
}
