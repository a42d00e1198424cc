package io.assent.protocol.state;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.GroupState.KeyedBegin;
import io.assent.protocol.state.OpenTransaction.Phase;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds the open and finished transactions of a group until they are forgotten, and applies log records to them.
 *
 * <p>A single thread applies records, and any thread may read. An outcome is always stored before the open transaction
 * is removed, so a reader never misses both.
 */
final class Transactions {

    private final ConcurrentNavigableMap<TransactionId, OpenTransaction> open = new ConcurrentSkipListMap<>();
    private final RetainedFacts facts;

    Transactions(RetainedFacts facts) {
        this.facts = facts;
    }

    /** Returns a live view of the unfinished transactions, oldest first. */
    Collection<OpenTransaction> open() {
        return Collections.unmodifiableCollection(open.values());
    }

    @Nullable
    OpenTransaction open(TransactionId id) {
        return open.get(id);
    }

    /** Returns the outcome of a finished transaction, or null if there is none. */
    TransactionStatus.@Nullable Finished finished(TransactionId id) {
        return facts.outcome(Horizon.of(id));
    }

    RetainedFacts facts() {
        return facts;
    }

    /** Adds an open transaction that was read from a snapshot. */
    void restore(OpenTransaction transaction) {
        open.put(transaction.id(), transaction);
    }

    /** Returns whether the transaction is present, either open or finished. */
    boolean contains(TransactionId id) {
        return open.containsKey(id) || finished(id) != null;
    }

    /**
     * Removes the undecided transactions after a restore, since their outcome may be in entries that the backup lacks.
     */
    void dropUndecided() {
        open.values().removeIf(transaction -> transaction.phase() == Phase.ENROLLED);
    }

    void clear() {
        open.clear();
        facts.clear();
    }

    /**
     * Applies a record for a transaction that is above the horizon and belongs to the current incarnation or was
     * restored from a backup.
     *
     * @param ownsSlotOf whether the group owns the slot of an idempotency key
     * @return the state that holds afterwards
     */
    ApplyResult apply(LogRecord.OfTransaction record, long entryTerm, Predicate<String> ownsSlotOf) {
        TransactionId id = record.transaction();
        if (!record.concerns(id.protocol())) {
            return currentResult(id, open.get(id), entryTerm);
        }
        return switch (record) {
            case LogRecord.Learned r -> learn(r, entryTerm);
            case LogRecord.Enrolled r -> enroll(r, entryTerm, ownsSlotOf);
            case LogRecord.Enlisted r -> enlist(r, entryTerm);
            case LogRecord.Decided r -> decide(r, entryTerm);
            case LogRecord.OnePhase r -> delegate(r, entryTerm);
            case LogRecord.Aborted r -> abort(id, entryTerm);
            case LogRecord.Adopted r -> adopt(id, entryTerm);
            case LogRecord.OnePhaseResult r -> recordOnePhaseResult(r, entryTerm);
            case LogRecord.Acknowledged r -> acknowledge(r, entryTerm);
            case LogRecord.HeuristicReported r ->
                recordHeuristic(id, new HeuristicOutcome(r.participant(), r.kind(), false), entryTerm);
            case LogRecord.HeuristicResolved r -> resolve(r, entryTerm);
        };
    }

    /**
     * Stores the outcome that the acceptors chose, regardless of which leader learned it.
     *
     * @throws ContradictionException if a different outcome is already stored; agreement has been violated and the group
     *     must stop (Q3)
     */
    private ApplyResult learn(LogRecord.Learned record, long entryTerm) {
        TransactionId id = record.transaction();
        Known learned = record.outcome() == Outcome.COMMITTED ? Known.COMMITTED : Known.ABORTED;
        OpenTransaction current = open.get(id);
        boolean terminal = current != null ? current.isTerminal() : finished(id) != null;
        if (!terminal) {
            Phase phase = learned == Known.COMMITTED ? Phase.COMMITTED : Phase.ABORTED;
            storeDecided(openOrNew(id, entryTerm).withPhase(phase, record.members(), record.decidedAt()));
            return learned;
        }
        ApplyResult result = currentResult(id, current, entryTerm);
        if (result != learned) {
            throw new ContradictionException("Conflicting outcomes for transaction " + id + ": the log contains "
                    + result + ", but a LEARNED record reports " + learned);
        }
        return result;
    }

    /**
     * Enforces rule G1. Returns null if the transaction is undecided and the entry has the owner's term, so that the
     * record may apply. Otherwise returns the transaction's current state.
     */
    private @Nullable ApplyResult fence(TransactionId id, long entryTerm) {
        OpenTransaction current = open.get(id);
        boolean decided = current == null ? finished(id) != null : current.phase() != Phase.ENROLLED;
        long owner = current == null ? id.birthTerm() : current.owner();
        return !decided && entryTerm == owner ? null : currentResult(id, current, entryTerm);
    }

    /** Returns the transaction's current state as the result for a record of the given term (G5). */
    private ApplyResult currentResult(TransactionId id, @Nullable OpenTransaction current, long entryTerm) {
        if (current != null) {
            return current.unchangedResult();
        }
        TransactionStatus.Finished outcome = finished(id);
        if (outcome != null) {
            return outcome.outcome() == Outcome.COMMITTED ? Known.COMMITTED : Known.ABORTED;
        }
        return entryTerm > id.birthTerm() ? Known.DEAD : new ApplyResult.OwnedBy(id.birthTerm());
    }

    private ApplyResult enroll(LogRecord.Enrolled record, long entryTerm, Predicate<String> ownsSlotOf) {
        TransactionId id = record.transaction();
        ApplyResult fenced = fence(id, entryTerm);
        KeyedBegin begin = new KeyedBegin(id, record.digest() == null ? "" : record.digest());
        ApplyResult keyConflict = record.key() == null ? null : checkKey(record.key(), begin, ownsSlotOf);
        if (keyConflict != null && (fenced == null || fenced == Known.ABORTED)) {
            if (fenced == null) {
                // No client has seen this id. Store an abort: otherwise a duplicate of this record could open the
                // transaction once the key is free, and no leader would be tracking it (L7, G3).
                storeDecided(openOrNew(id, entryTerm).withPhase(Phase.ABORTED, null, 0));
            }
            return keyConflict;
        }
        if (fenced != null) {
            return fenced;
        }
        if (record.key() != null) {
            facts.putKey(record.key(), begin);
        }
        if (id.protocol().asksAcceptors()) {
            return Known.APPLIED;
        }
        OpenTransaction current = openOrNew(id, entryTerm, record.createdAt(), record.deadline());
        List<Member> members = current.members() == null ? record.members() : current.members();
        open.put(id, current.withPhase(Phase.ENROLLED, members, 0));
        return Known.APPLIED;
    }

    /** Returns the reason why the transaction cannot take the key, or null if it can or already holds it (D2). */
    private @Nullable ApplyResult checkKey(String key, KeyedBegin begin, Predicate<String> ownsSlotOf) {
        KeyedBegin holder = facts.key(key);
        if (holder != null) {
            boolean same = holder.transaction().equals(begin.transaction());
            return same
                    ? null
                    : new ApplyResult.KeyOf(
                            holder.transaction(), holder.digest().equals(begin.digest()));
        }
        return ownsSlotOf.test(key) ? null : Known.SLOT_ELSEWHERE;
    }

    private ApplyResult enlist(LogRecord.Enlisted record, long entryTerm) {
        TransactionId id = record.transaction();
        ApplyResult fenced = fence(id, entryTerm);
        if (fenced != null) {
            return fenced;
        }
        open.put(
                id,
                openOrNew(id, entryTerm, record.createdAt(), record.deadline()).withEnlisted(record.members()));
        return Known.APPLIED;
    }

    private ApplyResult decide(LogRecord.Decided record, long entryTerm) {
        ApplyResult fenced = fence(record.transaction(), entryTerm);
        if (fenced != null) {
            return fenced;
        }
        OpenTransaction current = openOrNew(record.transaction(), entryTerm);
        storeDecided(current.withPhase(Phase.COMMITTED, record.members(), record.decidedAt()));
        return Known.COMMITTED;
    }

    private ApplyResult delegate(LogRecord.OnePhase record, long entryTerm) {
        TransactionId id = record.transaction();
        ApplyResult fenced = fence(id, entryTerm);
        if (fenced != null) {
            return fenced;
        }
        OpenTransaction current = openOrNew(id, entryTerm, record.createdAt(), record.deadline());
        open.put(id, current.withPhase(Phase.ONE_PHASE, List.of(record.member()), 0));
        return Known.ONE_PHASE;
    }

    private ApplyResult abort(TransactionId id, long entryTerm) {
        OpenTransaction current = open.get(id);
        ApplyResult result = currentResult(id, current, entryTerm);
        boolean undecided = current != null
                ? current.phase() == Phase.ENROLLED && entryTerm >= current.owner()
                : result instanceof ApplyResult.OwnedBy && entryTerm == id.birthTerm();
        if (!undecided) {
            return result;
        }
        storeDecided(openOrNew(id, entryTerm).withPhase(Phase.ABORTED, null, 0));
        return Known.ABORTED;
    }

    private ApplyResult adopt(TransactionId id, long entryTerm) {
        OpenTransaction current = open.get(id);
        if (current == null || current.phase() != Phase.ENROLLED || entryTerm < current.owner()) {
            return currentResult(id, current, entryTerm);
        }
        open.put(id, current.withOwner(entryTerm));
        return Known.APPLIED;
    }

    private ApplyResult recordOnePhaseResult(LogRecord.OnePhaseResult record, long entryTerm) {
        TransactionId id = record.transaction();
        OpenTransaction current = open.get(id);
        if (current == null || current.phase() != Phase.ONE_PHASE) {
            return currentResult(id, current, entryTerm);
        }
        if (record.outcome() == Outcome.ABORTED) {
            storeDecided(current.withPhase(Phase.ABORTED, null, record.decidedAt()));
            return Known.ABORTED;
        }
        List<Member> voted = current.members() == null
                ? List.of()
                : current.members().stream().map(m -> m.withVote(Vote.YES)).toList();
        storeDecided(current.withPhase(Phase.COMMITTED, voted, record.decidedAt())
                .withAcknowledged(voted.stream().map(Member::participant).toList()));
        return Known.COMMITTED;
    }

    private ApplyResult acknowledge(LogRecord.Acknowledged record, long entryTerm) {
        OpenTransaction current = open.get(record.transaction());
        if (current != null && current.phase() == Phase.COMMITTED) {
            storeDecided(current.withAcknowledged(record.participants()));
        }
        return currentResult(record.transaction(), open.get(record.transaction()), entryTerm);
    }

    private ApplyResult recordHeuristic(TransactionId id, HeuristicOutcome heuristic, long entryTerm) {
        OpenTransaction current = open.get(id);
        if (current == null && id.protocol().asksAcceptors() && finished(id) == null) {
            return currentResult(id, null, entryTerm); // The acceptors' choice has not been learned yet.
        }
        if (current == null) {
            // The outcome also stays in the finished store, where a reader that missed the open transaction must find
            // it.
            current = OpenTransaction.reopen(id, entryTerm, finished(id));
        }
        boolean known = current.heuristics().stream()
                .anyMatch(h -> h.participant().equals(heuristic.participant()) && h.kind() == heuristic.kind());
        if (!known) {
            open.put(id, current.withHeuristic(heuristic).withAcknowledged(List.of(heuristic.participant())));
        }
        return Known.APPLIED;
    }

    private ApplyResult resolve(LogRecord.HeuristicResolved record, long entryTerm) {
        OpenTransaction current = open.get(record.transaction());
        if (current == null) {
            return currentResult(record.transaction(), null, entryTerm);
        }
        for (HeuristicOutcome h : current.heuristics()) {
            if (h.participant().equals(record.participant())) {
                current = current.withHeuristic(new HeuristicOutcome(h.participant(), h.kind(), true));
            }
        }
        storeDecided(current);
        return Known.APPLIED;
    }

    private OpenTransaction openOrNew(TransactionId id, long entryTerm) {
        return openOrNew(id, entryTerm, 0, 0);
    }

    private OpenTransaction openOrNew(TransactionId id, long entryTerm, long createdAt, long deadline) {
        OpenTransaction current = open.get(id);
        return current != null ? current : OpenTransaction.begin(id, entryTerm, createdAt, deadline);
    }

    /**
     * Keeps a decided transaction open while acknowledgements or resolutions are outstanding. Otherwise stores its
     * outcome and then removes it from the open transactions, in that order.
     */
    private void storeDecided(OpenTransaction transaction) {
        if (!transaction.isFinished()) {
            open.put(transaction.id(), transaction);
            return;
        }
        boolean committed = transaction.phase() == Phase.COMMITTED;
        List<Member> members = !committed || transaction.members() == null ? List.of() : transaction.members();
        if (finished(transaction.id()) == null) {
            Outcome outcome = committed ? Outcome.COMMITTED : Outcome.ABORTED;
            facts.putOutcome(
                    Horizon.of(transaction.id()), new TransactionStatus.Finished(outcome, MemberVote.of(members)));
        }
        open.remove(transaction.id());
    }
}
