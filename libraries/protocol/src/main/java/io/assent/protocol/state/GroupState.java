package io.assent.protocol.state;

import io.assent.protocol.AcceptorList;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult.Known;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine that tracks the transactions of one Raft group.
 *
 * <p>Every replica derives the same state from the log by calling {@link #apply}, both in normal operation and during
 * replay (rules G1 to G5). Applying a record is deterministic: it uses no clock and no randomness.
 *
 * <p>A single thread applies records, and any thread may call {@link #read}. Readers depend on this order of writes:
 *
 * <ul>
 *   <li>An outcome is stored before the open transaction is removed.
 *   <li>The horizon advances before outcomes are deleted.
 *   <li>The last term is updated after all other effects of the entry are visible.
 * </ul>
 */
public class GroupState {

    /** The maximum number of birth marks retained. At one mark per minute, they cover about 34 hours. */
    static final int MAX_MARKS = 2_048;

    private final int group;
    private final Transactions transactions;
    private final AcceptorLists acceptors = new AcceptorLists();
    private final NavigableSet<String> holders = new ConcurrentSkipListSet<>();
    private final Deque<BirthMark> marks = new ConcurrentLinkedDeque<>();
    private volatile LogRecord.@Nullable Founded founded;
    private volatile List<EarlierIncarnation> earlier = List.of();
    private volatile Horizon horizon = Horizon.NONE;
    private volatile Horizon settled = Horizon.NONE;
    private volatile long lastTerm;
    private volatile int version = ClusterVersion.ORIGINAL;
    private volatile ClusterState cluster = ClusterState.INITIAL;

    /**
     * A transaction that was begun with an idempotency key.
     *
     * @param digest the digest of the begin request's body
     */
    public record KeyedBegin(TransactionId transaction, String digest) {}

    /**
     * Creates an empty state that keeps its outcomes and keys in the heap.
     *
     * @param group the group number, 0 to 65,535
     */
    public GroupState(int group) {
        this(group, new InMemoryFacts());
    }

    /** Creates an empty state that keeps its outcomes and keys in the given store. */
    public GroupState(int group, RetainedFacts facts) {
        this.group = group;
        this.transactions = new Transactions(facts);
    }

    public int group() {
        return group;
    }

    /** Returns the record that created the current incarnation, or null if it has not been applied yet. */
    public LogRecord.@Nullable Founded founded() {
        return founded;
    }

    /** Returns the term of the last applied entry, or 0 if no entry has been applied. */
    public long lastTerm() {
        return lastTerm;
    }

    /**
     * Returns whether the group may accept work. Below the minimum version, a replica that runs release 0.0.10 would omit
     * a part of that work from its snapshots.
     */
    public boolean isReady() {
        return founded() != null && version >= ClusterVersion.MINIMUM;
    }

    /** Returns the {@linkplain ClusterVersion cluster version} whose formats this group may use. */
    public int version() {
        return version;
    }

    /** Returns the part of the state that changes when the cluster does. */
    public ClusterState cluster() {
        return cluster;
    }

    /** Returns the slots in which this group accepts new idempotency keys. */
    public List<SlotRange> slots() {
        List<SlotRange> moved = cluster.slots();
        LogRecord.Founded current = founded;
        return moved != null ? moved : current == null ? List.of() : current.slots();
    }

    /** Returns whether this group owns the slot of an idempotency key (D2). */
    public boolean ownsSlotOf(String key) {
        int slot = SlotRange.slotOf(key);
        return slots().stream().anyMatch(range -> range.contains(slot));
    }

    /** Returns keys for a slot move, as {@link RetainedFacts#keys} does. */
    public List<SlotKey> keys(SlotRange slots, @Nullable String after, int limit) {
        return facts().keys(slots, after, limit);
    }

    /** Returns whether every acceptor list above the floor has exactly the nodes of the latest PLACEMENT record (E4). */
    public boolean areAcceptorsInPlace() {
        LogRecord.Placed placed = cluster.placed();
        return placed == null
                || acceptors.above(floor()).values().stream()
                        .allMatch(list -> nodesOf(list).sorted().toList().equals(placed.nodes()));
    }

    private static Stream<String> nodesOf(AcceptorList list) {
        return list.acceptors().stream()
                .map(entry -> ClusterNode.nodeOf(entry.id().replica()));
    }

    /** Returns the horizon. All transactions born at or before it have been forgotten. */
    public Horizon horizon() {
        return horizon;
    }

    /**
     * Returns the floor, which is never below the horizon. Acceptors no longer need the transactions born at or before
     * it (Q9).
     */
    public Horizon floor() {
        return Horizon.max(settled, horizon);
    }

    /** Returns a live view of the unfinished transactions, oldest first. */
    public Collection<OpenTransaction> open() {
        return transactions.open();
    }

    /** Returns the open transaction with the given id, or null if there is none. */
    public @Nullable OpenTransaction open(TransactionId id) {
        return transactions.open(id);
    }

    /** Returns whether a branch has yet to acknowledge a commit, or has an unresolved heuristic outcome. */
    public boolean waitsFor(TransactionId id, String participant) {
        OpenTransaction open = open(id);
        return open != null && open.waitsFor(participant);
    }

    /** Returns a page of the finished transactions, as {@link RetainedFacts#outcomes} does. */
    public NavigableMap<Horizon, TransactionStatus.Finished> outcomes(Horizon after, int limit) {
        return facts().outcomes(after, limit);
    }

    /** Returns the transaction that was begun with the given idempotency key, or null if there is none. */
    public @Nullable KeyedBegin findByKey(String key) {
        return facts().key(key);
    }

    /** Returns the group's rows, which callers may only read. */
    public RowStore rows() {
        return facts().rows();
    }

    /** Returns the ids of all replicas that are known to have stored data for this group. */
    public SortedSet<String> holders() {
        return Collections.unmodifiableSortedSet(holders);
    }

    /** Returns the acceptor lists by birth term. */
    public AcceptorLists acceptors() {
        return acceptors;
    }

    /** Returns a copy of the birth marks, oldest first. */
    public List<BirthMark> marks() {
        return List.copyOf(marks);
    }

    /** Returns the key of the current incarnation, or null if the group has not been initialized. */
    public @Nullable IncarnationKey incarnationKey() {
        LogRecord.Founded current = founded;
        return current == null ? null : current.key();
    }

    /** Returns the earlier incarnations that were restored from backups, oldest first. */
    public List<EarlierIncarnation> earlier() {
        return earlier;
    }

    /** Returns the key of the incarnation that the id belongs to, or null if that incarnation is unknown. */
    public @Nullable IncarnationKey keyOf(TransactionId id) {
        if (isOfThisIncarnation(id)) {
            return incarnationKey();
        }
        return earlier.stream()
                .filter(before -> id.group() == group && before.matches(id))
                .map(before -> before.founded().key())
                .findFirst()
                .orElse(null);
    }

    /** Returns whether the id belongs to this group and to its current incarnation. */
    public boolean isOfThisIncarnation(TransactionId id) {
        LogRecord.Founded current = founded;
        return current != null && id.group() == group && id.incarnation() == current.incarnation();
    }

    /**
     * Returns the status of a transaction on this replica. Can be called from any thread and requires no leader.
     *
     * @throws RetainedFacts.UnavailableException if the outcomes cannot be read
     */
    public TransactionStatus read(TransactionId id) {
        long term = lastTerm;
        LogRecord.Founded before = founded;
        if (before == null) {
            // The incarnation is not known yet, and a term proves nothing without it. Report term 0.
            return new TransactionStatus.Absent(0, false);
        }
        boolean currentIncarnation = isOfThisIncarnation(id);
        if (!currentIncarnation && !mayBeFromBackup(id)) {
            return new TransactionStatus.Expired();
        }
        TransactionStatus status = lookUp(id, term);
        // A new incarnation clears the previous state, so a concurrent lookup may have missed the transaction. Read the
        // incarnation again after the lookup.
        VarHandle.acquireFence();
        // A transaction that is missing from a backup may have committed after the backup was taken (D4), so its
        // absence proves nothing, whatever the term.
        boolean proven = currentIncarnation || !(status instanceof TransactionStatus.Absent);
        return proven && before.equals(founded) ? status : new TransactionStatus.Expired();
    }

    private boolean mayBeFromBackup(TransactionId id) {
        return id.group() == group && earlier.stream().anyMatch(before -> before.mayContain(id));
    }

    /**
     * Looks up a transaction in the order that matches the writer's order of updates.
     *
     * <p>The fences enforce that order. An unsuccessful map lookup reads only plain fields, and both the compiler and
     * the processor may move plain reads past a later volatile read.
     */
    private TransactionStatus lookUp(TransactionId id, long term) {
        // Like the term, the floor proves something only about a lookup that follows it (U6).
        boolean belowFloor = id.protocol().asksAcceptors() && settled.covers(id);
        OpenTransaction transaction = open(id);
        if (transaction != null) {
            return new TransactionStatus.Open(transaction);
        }
        VarHandle.acquireFence();
        TransactionStatus.Finished outcome = transactions.finished(id);
        if (outcome != null) {
            return outcome;
        }
        boolean mayHaveBegun = !id.protocol().asksAcceptors() || acceptors.of(id.birthTerm()) != null;
        VarHandle.acquireFence();
        return horizon.covers(id)
                ? new TransactionStatus.Expired()
                : new TransactionStatus.Absent(term, belowFloor || (!mayHaveBegun && term > id.birthTerm()));
    }

    /** Advances the last applied term. Call it directly for an entry that contains no records. */
    public void advance(long entryTerm) {
        lastTerm = Math.max(lastTerm, entryTerm);
    }

    /**
     * Applies the records of one log entry.
     *
     * <p>The records take effect only if the entry has the term of the leader that wrote them. A record that was
     * submitted late and appended in a later term may contradict what the leader of that term has done since. The fence
     * of rule G1 cannot detect this, because the entry has the owner's term.
     *
     * @param author the term of the leader that wrote the records
     * @param entryTerm the term of the entry that contains the records
     * @return the result for each record, in the same order
     */
    public List<ApplyResult> apply(List<LogRecord> records, long author, long entryTerm) {
        List<ApplyResult> results = new ArrayList<>(records.size());
        for (LogRecord record : records) {
            results.add(author == entryTerm ? apply(record, entryTerm) : new ApplyResult.OwnedBy(entryTerm));
        }
        advance(entryTerm);
        return results;
    }

    /**
     * Applies one record. This is the only way in which a record changes the state.
     *
     * @param entryTerm the term of the entry that contains the record
     * @return the state that holds afterwards; a record that is not allowed to apply has no effect
     */
    public ApplyResult apply(LogRecord record, long entryTerm) {
        ApplyResult result = switch (record) {
            case LogRecord.Founded r -> startIncarnation(r);
            case LogRecord.Forgotten r -> forget(r);
            case LogRecord.Acceptors r -> {
                if (nodesOf(r.acceptors()).allMatch(cluster::admitsAcceptorOn)) {
                    acceptors.put(entryTerm, r.acceptors());
                }
                yield Known.APPLIED;
            }
            case LogRecord.Holders r -> {
                holders.addAll(r.replicas());
                yield Known.APPLIED;
            }
            case LogRecord.Version r -> {
                version = Math.max(version, r.version());
                yield Known.APPLIED;
            }
            case LogRecord.Settled r -> {
                settled = Horizon.max(settled, r.floor());
                yield Known.APPLIED;
            }
            case LogRecord.OfCluster r -> {
                cluster = cluster.apply(r, group, slots(), facts());
                yield Known.APPLIED;
            }
            case LogRecord.RowsChanged r -> r.applyTo(rows()) ? Known.APPLIED : Known.EXPIRED;
            case LogRecord.OfTransaction r -> applyToTransaction(r, entryTerm);
        };
        advance(entryTerm);
        return result;
    }

    private ApplyResult startIncarnation(LogRecord.Founded record) {
        LogRecord.Founded current = founded;
        if ((current == null ? 0 : current.incarnation()) != record.replaces()) {
            return Known.EXPIRED;
        }
        founded = record;
        earlier = List.of();
        transactions.clear();
        acceptors.clear();
        marks.clear();
        cluster = ClusterState.INITIAL;
        horizon = Horizon.NONE;
        settled = Horizon.NONE;
        return Known.APPLIED;
    }

    /**
     * Converts the state loaded from a backup into the initial state of a new incarnation (rule D4). Must be called
     * before the state is read or any record is applied.
     *
     * <p>Decided transactions keep their outcome, and one-phase transactions continue to wait for their only member.
     * Undecided transactions are dropped, because they may have been decided after the backup was taken.
     *
     * @param next the record for the new incarnation, which must sort after the current one so that ids remain in birth
     *     order
     * @throws IllegalArgumentException if {@code next} does not replace the current incarnation or does not sort after
     *     it
     */
    public void restoreAs(LogRecord.Founded next) {
        LogRecord.Founded current = founded;
        if (current == null
                || next.replaces() != current.incarnation()
                || Long.compareUnsigned(next.incarnation(), current.incarnation()) <= 0) {
            throw new IllegalArgumentException(
                    "The new incarnation must replace the incarnation of the backup and sort after it");
        }
        earlier = Stream.concat(earlier.stream(), Stream.of(new EarlierIncarnation(current, lastTerm)))
                .toList();
        transactions.dropUndecided();
        acceptors.clear();
        settled = Horizon.NONE;
        cluster = cluster.restored(null);
        founded = next;
    }

    /** Gives group 0 the catalog of the restored cluster. Must follow {@link #restoreAs}. */
    public void restoreCatalog(Catalog catalog) {
        cluster = cluster.restored(catalog);
    }

    private ApplyResult applyToTransaction(LogRecord.OfTransaction record, long entryTerm) {
        TransactionId id = record.transaction();
        boolean known = isOfThisIncarnation(id) || (mayBeFromBackup(id) && transactions.contains(id));
        if (!known || horizon.covers(id)) {
            return Known.EXPIRED;
        }
        if (record instanceof LogRecord.Learned learned
                && learned.outcome() == Outcome.COMMITTED
                && id.protocol().asksAcceptors()
                && settled.covers(id)
                && !transactions.contains(id)) {
            throw new ContradictionException("Conflicting outcomes for transaction " + id + ": the floor " + settled
                    + " implies ABORTED, but a LEARNED record reports COMMITTED");
        }
        return transactions.apply(record, entryTerm, this::ownsSlotOf);
    }

    private ApplyResult forget(LogRecord.Forgotten record) {
        Horizon next = record.horizon();
        // A leader proposes a horizon only over finished transactions (I13). Check again here, so that a late entry
        // from an earlier leader cannot violate that.
        boolean unfinished = open().stream().limit(1).anyMatch(oldest -> next.covers(oldest.id()));
        if (next.compareTo(horizon) > 0 && !unfinished) {
            horizon = next;
            facts().forget(next);
            acceptors.forget(next);
            marks.removeIf(mark -> mark.born().compareTo(next) <= 0);
        }
        if (marks.size() == MAX_MARKS) {
            marks.removeFirst();
        }
        marks.addLast(record.mark());
        return Known.APPLIED;
    }

    RetainedFacts facts() {
        return transactions.facts();
    }

    /** Sets the floor of a state that {@link GroupStateCodec} is reading. */
    void restoreFloor(Horizon floor) {
        settled = floor;
    }

    /** Sets the cluster state of a state that {@link GroupStateCodec} is reading. */
    void restoreCluster(ClusterState restored) {
        cluster = restored;
        facts().forgetImported(restored.homes());
    }

    /** Populates an empty state from a snapshot that {@link GroupStateCodec} has read. */
    void restore(GroupStateCodec.Restored restored) {
        founded = restored.founded();
        earlier = restored.earlier();
        horizon = restored.horizon();
        marks.addAll(restored.marks());
        restored.open().forEach(transactions::restore);
        facts().forget(horizon);
        restored.acceptors().forEach(acceptors::put);
        holders.addAll(restored.holders());
        version = restored.version();
        lastTerm = restored.lastTerm();
    }
}
