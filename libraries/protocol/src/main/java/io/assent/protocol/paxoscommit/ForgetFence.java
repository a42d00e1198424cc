package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.LeaderTable;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Seals the acceptors on behalf of one leader before the horizon (Q6) or the floor (Q9) advances over PAXOS_COMMIT transactions.
 *
 * <p>A majority of each acceptor list must seal the range up to the new position. Every transaction that they report and
 * whose outcome is not in the log must then be recovered. Querying the acceptors without sealing is not enough, because
 * they could accept more votes afterwards. A leader that is blocked by an earlier leader's seal seals the range again
 * with a higher ballot.
 *
 * <p>This class is not thread-safe.
 */
public final class ForgetFence {

    private final LeaderTable table;
    private final Supplier<GroupState> state;
    private final AcceptorAccess access;
    private final Predicate<TransactionId> undecided;
    private final Recover recover;
    private final long sealTimeoutMillis;
    private Horizon sealed = Horizon.NONE;
    private Horizon resealUpTo = Horizon.NONE;
    private long minRound = 1;

    /** Whether an acceptor has rejected the current attempt's ballot as too low, so that a retry need not wait. */
    private boolean outbid;

    private @Nullable SealAttempt currentAttempt;

    /** Sends the leader's requests to acceptors. */
    public interface AcceptorAccess {
        /** Returns this node's acceptor if it is in the list, otherwise null. */
        AcceptorList.@Nullable Entry own(AcceptorList acceptors);

        /** Sends a request once and passes the reply to the callback, or null if no reply arrives. */
        void send(AcceptorList.Entry to, AcceptorRequest request, Consumer<@Nullable AcceptorReply> callback);
    }

    /** Recovers the outcome of a transaction by using the ballot of a seal. */
    public interface Recover {
        void recover(TransactionId id, Ballot ballot);
    }

    /** A range of terms that share an acceptor list, and the acceptors that have sealed it so far. */
    private record Range(AcceptorList acceptors, long fromTerm, Horizon to, Set<AcceptorId> sealedBy) {
        boolean isSealed() {
            return acceptors.isMajority(sealedBy);
        }

        boolean covers(TransactionId id) {
            return id.protocol().asksAcceptors()
                    && id.birthTerm() >= fromTerm
                    && Horizon.of(id).compareTo(to) <= 0;
        }
    }

    /**
     * A sealing attempt in progress.
     *
     * @param reported the transactions that must be recovered before the attempt is complete
     */
    private record SealAttempt(long startedAt, Horizon target, List<Range> ranges, Set<TransactionId> reported) {}

    /**
     * Creates a fence that has not sealed anything yet.
     *
     * @param table the leader's transactions and term
     * @param state supplies the applied state of the leader's replica
     * @param undecided whether a transaction still needs a ballot; see {@link Settlement#isUndecided}
     * @param sealTimeoutMillis the time after which an incomplete seal is retried with a higher ballot, since a reply
     *     may have been lost
     */
    public ForgetFence(
            LeaderTable table,
            Supplier<GroupState> state,
            AcceptorAccess access,
            Predicate<TransactionId> undecided,
            Recover recover,
            long sealTimeoutMillis) {
        this.table = table;
        this.state = state;
        this.access = access;
        this.undecided = undecided;
        this.recover = recover;
        this.sealTimeoutMillis = sealTimeoutMillis;
    }

    /**
     * Returns the position up to which a majority of every list is sealed and all reported transactions are LEARNED.
     */
    public Horizon sealed() {
        return sealed;
    }

    /** Returns how far the horizon may advance towards {@code wanted} now, and starts sealing if that is required. */
    public Horizon allow(Horizon wanted, long now) {
        Horizon floor = state.get().floor();
        if (wanted.compareTo(floor) <= 0 || rangesUpTo(wanted).isEmpty()) {
            return wanted;
        }
        sealUpTo(wanted, now);
        if (wanted.compareTo(sealed) <= 0) {
            return wanted;
        }
        // The stored outcomes and the participants expect the horizon to be a birth.
        Horizon reached = Horizon.max(sealed, floor);
        return reached.isEndOfTerm() ? state.get().horizon() : reached;
    }

    /** Starts sealing up to the target, unless it is sealed already or another seal is in progress. */
    public void sealUpTo(Horizon target, long now) {
        if (target.compareTo(sealed) > 0) {
            seal(target, now);
        }
    }

    /** Schedules a new seal, because an existing seal blocks the recovery of the given transaction. */
    public void scheduleSealFor(TransactionId id) {
        if (undecided.test(id)) {
            resealUpTo = Horizon.max(resealUpTo, Horizon.of(id));
        }
    }

    /** Completes the current seal if it is finished, and starts a seal that {@link #scheduleSealFor} has scheduled. */
    public void work(long now) {
        SealAttempt running = currentAttempt;
        if (running != null && isComplete(running)) {
            sealed = Horizon.max(sealed, running.target());
            currentAttempt = null;
        }
        if (!resealUpTo.equals(Horizon.NONE) && seal(resealUpTo, now)) {
            resealUpTo = Horizon.NONE;
        }
    }

    private boolean isComplete(SealAttempt running) {
        return running.ranges().stream().allMatch(Range::isSealed)
                && running.reported().stream().noneMatch(undecided);
    }

    /**
     * Starts sealing up to the target. Returns false if the group is not initialized or another attempt is in progress
     * and has neither timed out nor been outbid.
     */
    private boolean seal(Horizon target, long now) {
        LogRecord.Founded founded = state.get().founded();
        SealAttempt running = currentAttempt;
        if (founded == null || (running != null && !outbid && now - running.startedAt() < sealTimeoutMillis)) {
            return false;
        }
        outbid = false;
        SealAttempt attempt = new SealAttempt(now, target, rangesUpTo(target), new TreeSet<>());
        currentAttempt = attempt;
        attempt.ranges().forEach(range -> reserveRoundAndSeal(attempt, range, founded.incarnation()));
        return true;
    }

    /**
     * Splits the terms between the floor and the target by acceptor list, because ballots of different lists are not
     * comparable.
     */
    private List<Range> rangesUpTo(Horizon target) {
        List<Range> ranges = new ArrayList<>();
        GroupState current = state.get();
        for (Map.Entry<Long, AcceptorList> entry :
                current.acceptors().above(current.floor()).entrySet()) {
            if (entry.getKey() > target.term()) {
                break;
            }
            Horizon to = target;
            Range last = ranges.isEmpty() ? null : ranges.getLast();
            if (last != null && last.acceptors().equals(entry.getValue())) {
                continue;
            }
            if (last != null) {
                ranges.set(
                        ranges.size() - 1,
                        new Range(
                                last.acceptors(), last.fromTerm(), Horizon.endOf(entry.getKey() - 1), last.sealedBy()));
            }
            ranges.add(new Range(entry.getValue(), entry.getKey(), to, new TreeSet<>()));
        }
        return ranges;
    }

    private void reserveRoundAndSeal(SealAttempt attempt, Range range, long incarnation) {
        AcceptorList.Entry own = access.own(range.acceptors());
        if (own == null) {
            return; // A replica outside the list has no ballot. Storage mismatches are reported to the operator.
        }
        access.send(own, new AcceptorRequest.TakeRounds(minRound, 1), reply -> {
            if (reply instanceof AcceptorReply.RoundsTaken taken) {
                Ballot ballot = Ballot.of(range.acceptors(), taken.first(), own.id());
                AcceptorRequest.Seal seal =
                        new AcceptorRequest.Seal(incarnation, range.fromTerm(), range.to(), table.term(), ballot);
                range.acceptors()
                        .acceptors()
                        .forEach(acceptor -> access.send(
                                acceptor, seal, response -> onSealReply(attempt, range, acceptor, response)));
            }
        });
    }

    private void onSealReply(
            SealAttempt attempt, Range range, AcceptorList.Entry from, @Nullable AcceptorReply response) {
        if (!attempt.equals(currentAttempt)) {
            return;
        }
        if (response instanceof AcceptorReply.Sealed report) {
            range.sealedBy().add(from.id());
            Set<TransactionId> found = new TreeSet<>(report.held());
            // Also recover the leader's transactions that no acceptor reported, since the seal blocks their own
            // ballots.
            table.ids().stream().filter(range::covers).forEach(found::add);
            for (TransactionId id : found) {
                if (undecided.test(id) && attempt.reported().add(id)) {
                    recover.recover(id, report.seal().ballot());
                }
            }
        } else if (response instanceof AcceptorReply.SealRefused refused) {
            long needed = refused.promised().roundAbove(range.acceptors());
            outbid |= needed > minRound;
            minRound = Math.max(minRound, needed);
        }
    }
}
