package io.assent.protocol.paxoscommit;

import io.assent.protocol.TransactionId;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.TransactionStatus;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Supplier;

/**
 * Advances a group's floor on behalf of one leader, so that acceptors can drop transactions long before the retention
 * horizon passes them (Q9).
 *
 * <p>The leader periodically calls {@link #nextTarget}, has the {@link ForgetFence} seal up to that target, and then
 * appends the record that {@link #settle} returns. It starts a ballot only if {@link #isUndecided} allows it (Q10).
 *
 * <p>This class is not thread-safe.
 */
public final class Settlement {

    private final long term;
    private final Supplier<GroupState> state;

    /** The birth of this leader's latest PAXOS_COMMIT transaction. */
    private Horizon latestBirth = Horizon.NONE;

    /** The latest birth in any term at the previous call of {@link #nextTarget}. */
    private Horizon previousBirth = Horizon.NONE;

    private Horizon target = Horizon.NONE;
    private Horizon submitted = Horizon.NONE;

    /**
     * Creates the settlement of a leader that has applied all entries of earlier terms.
     *
     * @param state supplies the applied state of the leader's replica
     */
    public Settlement(long term, Supplier<GroupState> state) {
        this.term = term;
        this.state = state;
    }

    /** Notes that this leader has begun a PAXOS_COMMIT transaction. */
    public void begun(TransactionId id) {
        latestBirth = Horizon.of(id);
    }

    /**
     * Returns whether only the acceptors can determine the outcome of a transaction. A ballot for any other transaction
     * is forbidden: at or below the floor, it could commit votes that a minority holds and that no seal reported (Q10).
     */
    public boolean isUndecided(TransactionId id) {
        return id.protocol().asksAcceptors()
                && !submitted.covers(id)
                && state.get().read(id) instanceof TransactionStatus.Absent absent
                && !absent.cannotCommit();
    }

    /**
     * Chooses the next floor, or returns empty if the floor cannot or need not advance.
     *
     * <p>The target covers only transactions that had begun before the previous call. Most of those are LEARNED at the
     * acceptors, which keeps the replies to the seal short.
     *
     * @param inTable the transactions in the leader's table
     */
    public Optional<Horizon> nextTarget(Collection<TransactionId> inTable) {
        target = state.get().isReady() ? belowUndecided(previousBirth, inTable) : Horizon.NONE;
        previousBirth = Horizon.max(latestBirth, endOfLastEarlierTerm());
        return Optional.of(target).filter(this::isAboveFloor);
    }

    /** Returns the end of the last earlier term in which a PAXOS_COMMIT transaction may have begun. */
    private Horizon endOfLastEarlierTerm() {
        SortedMap<Long, ?> earlier = state.get().acceptors().all().headMap(term);
        return earlier.isEmpty() ? Horizon.NONE : Horizon.endOf(earlier.lastKey());
    }

    /**
     * Returns the SETTLED record once the target is sealed. The caller must append it. Returns at most one record per
     * target.
     *
     * @param sealed the position up to which a majority is sealed and every reported transaction is LEARNED
     * @param inTable the transactions in the leader's table
     */
    public Optional<LogRecord> settle(Horizon sealed, Collection<TransactionId> inTable) {
        if (!isAboveFloor(target) || sealed.compareTo(target) < 0) {
            return Optional.empty();
        }
        // A ballot may have started since the target was chosen.
        Horizon floor = belowUndecided(target, inTable);
        target = Horizon.NONE;
        if (!isAboveFloor(floor)) {
            return Optional.empty();
        }
        submitted = floor;
        return Optional.of(new LogRecord.Settled(floor));
    }

    /** Lowers a position until it covers no undecided transaction. Missing acknowledgements do not matter here. */
    private Horizon belowUndecided(Horizon position, Collection<TransactionId> inTable) {
        return inTable.stream()
                .filter(id -> position.covers(id) && isUndecided(id))
                .map(Horizon::before)
                .min(Horizon::compareTo)
                .orElse(position);
    }

    private boolean isAboveFloor(Horizon position) {
        return position.compareTo(Horizon.max(submitted, state.get().floor())) > 0;
    }
}
