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
 * The transactions of one leader in one term: volatile, and replaced as a whole when the term is lost, never emptied
 * (U2). The loop writes; any thread may look up by id, or look through all.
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

    /** An instant at which a transaction wants to be woken. */
    record Alarm(long at, TransactionId id) {}

    /** A transaction in the table. */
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

        /** What has happened to it here. */
        CompactTimeline timeline() {
            return timeline;
        }

        /** Tells whoever listens what has happened since it was told last. */
        void tell(LiveEvents live) {
            if (live.isHeard()) {
                List<Timeline.Event> events = timeline.readNew();
                if (!events.isEmpty()) {
                    live.add(show(), events);
                }
            }
        }

        /** Notes when nothing was left to send; the first time counts. */
        void complete(long at) {
            if (completedAt == 0) {
                completedAt = at;
            }
        }

        /** Notes that a message to a branch was tried, and what went wrong, or null. */
        void contact(String branch, @Nullable String error) {
            Map<String, Transaction.Contact> next = new HashMap<>(contacts);
            Transaction.Contact last = next.getOrDefault(branch, Transaction.Contact.NONE);
            next.put(branch, new Transaction.Contact(last.attempts() + 1, error == null ? last.lastError() : error));
            contacts = next;
        }

        /** Notes what is wrong with a branch; true when that is news. */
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

        /** Requests that came before the log has what they build on. */
        List<Request.OfTransaction> deferred() {
            return deferred;
        }

        /** Keeps a request until then, if there is room. */
        void defer(Request.OfTransaction request) {
            if (deferred.size() >= MAX_DEFERRED) {
                request.answer().complete(LeaderAnswer.Plain.OVERLOADED);
            } else {
                deferred.add(request);
            }
        }

        /** Who waits to be told that a keyed begin stands in the log, or null. */
        @Nullable
        CompletableFuture<LeaderAnswer> begun() {
            return begun;
        }

        /** Until this is answered nobody may see the transaction. */
        void tellWhenBegun(@Nullable CompletableFuture<LeaderAnswer> answer) {
            begun = answer;
        }

        /** Tells who waits that this node leads no more. */
        void abandon() {
            deferred.forEach(request -> request.answer().complete(LeaderAnswer.Plain.LEADER_CHANGED));
            CompletableFuture<LeaderAnswer> waits = begun;
            if (waits != null) {
                waits.complete(LeaderAnswer.Plain.LEADER_CHANGED);
            }
        }

        /** Nanoseconds since the last call, or since it entered the table, for the length of phases. */
        long lap(long nanos) {
            long length = nanos - phaseSince;
            phaseSince = nanos;
            return length;
        }

        /** When its phase began, in nanoseconds of the leader's clock. */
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

    /** What is remembered of a transaction that left the table, or null. */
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

    /** Who is to hear that this record was applied: one that has ended still hears of its heuristic outcomes. */
    @Nullable
    Entry concernedBy(LogRecord.OfTransaction record) {

        boolean heuristic =
                record instanceof LogRecord.HeuristicReported || record instanceof LogRecord.HeuristicResolved;
        return heuristic ? getOrRecent(record.transaction()) : get(record.transaction());
    }

    /** Those that left the table lately, of each outcome the last one first. */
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
     * Adds a transaction that this leader issued; only then its number counts as issued.
     *
     * @param begun who is told when its keyed begin stands in the log, or null
     * @param nanos when its first phase here begins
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

    /** Adds one that this leader took over. */
    Entry addAdopted(CoordinatorRole role, long nanos) {
        Entry entry = new Entry(role, Transaction.Description.NONE, nanos);
        entries.put(role.id(), entry);
        return entry;
    }

    /** Lets a transaction leave (L7); what may be shown of it is remembered for a while. */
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

    /** Sets the instant at which a transaction wants to be woken, in the place of an earlier one; 0 for never. */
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

    /** Has a transaction woken when its role wants that; one that stays in its phase keeps its alarm. */
    void setAlarm(Entry entry, Phase before, long now) {
        // What was taken over is in its phase from the start, and has no alarm yet.
        boolean keeps = before == entry.role().phase() && entry.alarmAt != 0;
        long at = switch (entry.role().timer()) {
            case DEADLINE -> entry.role().origin().deadline();
            case ABORT_NOTICE -> keeps ? entry.alarmAt : now + ABORT_NOTICE_MILLIS;
            case PRE_COMMIT_NOTICE -> keeps ? entry.alarmAt : now + PRE_COMMIT_NOTICE_MILLIS;
            case NONE -> 0;
        };
        alarm(entry, at);
    }

    /** The next transaction whose time has come, or null. */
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

    /** When the next alarm is due, or a large number. */
    long nextAlarm() {
        return alarms.isEmpty() ? Long.MAX_VALUE : alarms.first().at();
    }

    /** Notes that the endpoint's lane had no room for a message of this transaction. */
    void behind(String endpoint, TransactionId id) {
        behind.computeIfAbsent(endpoint, any -> new LinkedHashSet<>()).add(id);
    }

    /** Some transactions that owe the endpoint a message, taken off the list. */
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
