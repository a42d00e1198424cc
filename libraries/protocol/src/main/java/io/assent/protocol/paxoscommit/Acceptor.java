package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply.Reason;
import io.assent.protocol.state.Horizon;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one Paxos Commit acceptor. It holds a replica's per-transaction state, the seals and horizons
 * that guard FORGET, and the rounds that the replica has reserved as a proposer.
 *
 * <p>The state is derived entirely from the records in the acceptor's storage. {@link #on} evaluates a request without
 * changing anything, and {@link #apply} applies a record, both in normal operation and during replay. The caller must
 * apply a record before it evaluates the next request, and must delay the reply until that record and all earlier ones
 * are durable.
 *
 * <p>This class is not thread-safe.
 */
public final class Acceptor {

    private final AcceptorId self;
    private final int group;
    private final NavigableMap<TransactionId, AcceptorState> unlearned = new TreeMap<>();
    private final LearnedTransactions learned = new LearnedTransactions();
    private final List<AcceptorRequest.Seal> seals = new ArrayList<>();
    private final SortedMap<Long, Horizon> horizons = new TreeMap<>();
    private long lastReservedRound;

    /**
     * Creates an acceptor with empty state.
     *
     * @param self the replica id and the incarnation of its storage
     * @param group the Raft group whose transactions the acceptor serves
     */
    public Acceptor(AcceptorId self, int group) {
        this.self = self;
        this.group = group;
    }

    /**
     * The result of evaluating a request.
     *
     * @param record the record to apply immediately and to persist before the reply is sent, or null if nothing changes
     */
    public record Step(@Nullable AcceptorRecord record, AcceptorReply reply) {}

    public AcceptorId self() {
        return self;
    }

    /**
     * Evaluates a request without changing the acceptor's state.
     *
     * @param addressed the acceptor that the sender intended to reach; the request is processed only if both the
     *     replica id and the storage incarnation match (Q1)
     */
    public Step on(AcceptorId addressed, AcceptorRequest request) {
        if (!addressed.equals(self)) {
            return unchanged(new AcceptorReply.Misaddressed(self));
        }
        return switch (request) {
            case AcceptorRequest.OfTransaction r -> onTransaction(r);
            case AcceptorRequest.Seal seal -> onSeal(seal);
            case AcceptorRequest.ListUnlearned list -> onList(list);
            case AcceptorRequest.Forget forget -> onForget(forget);
            case AcceptorRequest.TakeRounds rounds -> onRounds(rounds);
        };
    }

    private Step onTransaction(AcceptorRequest.OfTransaction request) {
        TransactionId id = request.transaction();
        if (id.group() != group) {
            return unchanged(new AcceptorReply.Misaddressed(self));
        }
        if (request instanceof AcceptorRequest.Learned && !unlearned.containsKey(id)) {
            return unchanged(new AcceptorReply.LearnedAcknowledged());
        }
        Step rejection = checkHorizonAndSeals(request);
        if (rejection != null) {
            return rejection;
        }
        AcceptorState.Step step = state(id).on(request);
        return new Step(step.record(), step.reply());
    }

    /**
     * Checks a request against the horizon and the seals (Q6), and returns the rejection or null. No ballot is allowed
     * at or below the horizon, and only the seal's ballot may start in a sealed range.
     */
    private @Nullable Step checkHorizonAndSeals(AcceptorRequest.OfTransaction request) {
        TransactionId id = request.transaction();
        if (!(request instanceof AcceptorRequest.Learned) && isForgotten(id)) {
            return reject(id, Reason.FORGOTTEN);
        }
        Ballot sealed = highestSealBallot(id);
        return switch (request) {
            case AcceptorRequest.VoteBundle ignored when !sealed.isZero() -> reject(id, Reason.SEALED);
            case AcceptorRequest.Phase1a r
            when !sealed.isZero() && r.ballot().isAbove(sealed) -> reject(id, Reason.SEALED);
            case AcceptorRequest.Phase1a r when sealed.isAbove(r.ballot()) -> refuseBelowSeal(id, sealed);
            case AcceptorRequest.Phase2a r
            when sealed.isAbove(r.ballot()) ->
                unchanged(new AcceptorReply.Refused(
                        id, Ballot.max(sealed, state(id).promised())));
            default -> null;
        };
    }

    /**
     * Evaluates a seal request. A seal acts as a promise for every transaction in its range, so it must not undercut a
     * higher promise. A deposed leader must also not use a higher ballot to reopen a range that a later leader sealed.
     */
    private Step onSeal(AcceptorRequest.Seal seal) {
        List<TransactionId> reported =
                unlearned.navigableKeySet().stream().filter(seal::covers).toList();
        Ballot highest = Ballot.ZERO;
        for (TransactionId id : reported) {
            highest = Ballot.max(highest, state(id).promised());
        }
        boolean outdated = false;
        for (AcceptorRequest.Seal existing : seals) {
            if (existing.overlaps(seal)) {
                highest = Ballot.max(highest, existing.ballot());
                outdated |= existing.leaderTerm() > seal.leaderTerm();
            }
        }
        if (outdated || highest.isAbove(seal.ballot())) {
            return unchanged(new AcceptorReply.SealRefused(seal, highest));
        }
        AcceptorReply reply = new AcceptorReply.Sealed(seal, reported);
        boolean alreadySealed = seals.stream().anyMatch(existing -> existing.includes(seal));
        return new Step(alreadySealed ? null : new AcceptorRecord.SealSet(seal), reply);
    }

    private Step onList(AcceptorRequest.ListUnlearned list) {
        TransactionId after = list.after();
        NavigableSet<TransactionId> all = unlearned.navigableKeySet();
        SortedSet<TransactionId> rest = after == null ? all : all.tailSet(after, false);
        return unchanged(
                new AcceptorReply.Unlearned(rest.stream().limit(list.limit()).toList()));
    }

    private Step onForget(AcceptorRequest.Forget forget) {
        Horizon existing = horizon(forget.incarnation());
        if (forget.horizon().compareTo(existing) <= 0) {
            return unchanged(new AcceptorReply.Forgotten(forget.incarnation(), existing));
        }
        return new Step(
                new AcceptorRecord.HorizonPassed(forget.incarnation(), forget.horizon()),
                new AcceptorReply.Forgotten(forget.incarnation(), forget.horizon()));
    }

    private Step onRounds(AcceptorRequest.TakeRounds request) {
        long first = Math.max(request.atLeast(), Math.addExact(lastReservedRound, 1));
        long last = Math.addExact(first, request.count() - 1);
        return new Step(new AcceptorRecord.RoundsUsed(last), new AcceptorReply.RoundsTaken(first, last));
    }

    private static Step unchanged(AcceptorReply reply) {
        return new Step(null, reply);
    }

    private Step refuseBelowSeal(TransactionId id, Ballot sealed) {
        return unchanged(
                new AcceptorReply.Refused(id, Ballot.max(sealed, state(id).promised())));
    }

    private static Step reject(TransactionId id, Reason reason) {
        return unchanged(new AcceptorReply.Rejected(id, reason));
    }

    /**
     * Applies a record to the acceptor's state.
     *
     * @throws IllegalStateException if the record is inconsistent with earlier records
     */
    public void apply(AcceptorRecord record) {
        switch (record) {
            case AcceptorRecord.OfTransaction r -> store(state(r.transaction()).apply(r));
            case AcceptorRecord.SealSet r -> {
                seals.removeIf(r.seal()::includes);
                seals.add(r.seal());
            }
            case AcceptorRecord.HorizonPassed r -> forget(r.incarnation(), r.horizon());
            case AcceptorRecord.RoundsUsed r -> lastReservedRound = Math.max(lastReservedRound, r.last());
        }
    }

    private void store(AcceptorState state) {
        TransactionId id = state.transaction();
        if (state.learned()) {
            unlearned.remove(id);
            learned.add(id);
        } else {
            unlearned.put(id, state);
        }
    }

    /**
     * Advances the horizon, which is the floor of the acceptor's replica. Transactions that are not LEARNED are kept
     * until the replica releases them, although requests for them are now rejected (Q6).
     */
    private void forget(long incarnation, Horizon newHorizon) {
        Horizon horizon = newHorizon.compareTo(horizon(incarnation)) > 0 ? newHorizon : horizon(incarnation);
        horizons.put(incarnation, horizon);
        learned.forget(incarnation, horizon);
        seals.removeIf(
                seal -> seal.incarnation() == incarnation && seal.horizon().compareTo(horizon) <= 0);
    }

    /** Returns the state of a transaction, or {@link AcceptorState#unknown} if the acceptor has none. */
    public AcceptorState state(TransactionId id) {
        AcceptorState state = unlearned.get(id);
        if (state != null) {
            return state;
        }
        return learned.contains(id) ? AcceptorState.known(id) : AcceptorState.unknown(id);
    }

    /** Returns one record that captures all state to retain for the transaction, or null if there is none. */
    public AcceptorRecord.@Nullable OfTransaction kept(TransactionId id) {
        AcceptorState state = unlearned.get(id);
        if (state != null) {
            return new AcceptorRecord.FullState(state);
        }
        return learned.contains(id) && !isForgotten(id) ? new AcceptorRecord.MarkedLearned(id) : null;
    }

    /** Returns records that capture the state that is not specific to a transaction: horizons, seals and rounds. */
    public List<AcceptorRecord> groupRecords() {
        List<AcceptorRecord> records = new ArrayList<>();
        horizons.forEach((incarnation, horizon) -> records.add(new AcceptorRecord.HorizonPassed(incarnation, horizon)));
        seals.forEach(seal -> records.add(new AcceptorRecord.SealSet(seal)));
        if (lastReservedRound > 0) {
            records.add(new AcceptorRecord.RoundsUsed(lastReservedRound));
        }
        return records;
    }

    /** Returns whether the transaction is at or below the horizon of its incarnation. */
    public boolean isForgotten(TransactionId id) {
        return horizon(id.incarnation()).covers(id);
    }

    /** Returns whether a transaction that is not LEARNED sorts at or before the given one. */
    public boolean holdsAnyUpTo(TransactionId id) {
        return unlearned.floorKey(id) != null;
    }

    /** Returns the number of transactions that have a vote, promise or accepted value and are not LEARNED yet. */
    public int size() {
        return unlearned.size();
    }

    private Horizon horizon(long incarnation) {
        return horizons.getOrDefault(incarnation, Horizon.NONE);
    }

    /** Returns the highest ballot among the seals that cover the transaction, or ballot 0 if none does. */
    private Ballot highestSealBallot(TransactionId id) {
        Ballot sealed = Ballot.ZERO;
        for (AcceptorRequest.Seal seal : seals) {
            sealed = seal.covers(id) ? Ballot.max(sealed, seal.ballot()) : sealed;
        }
        return sealed;
    }
}
