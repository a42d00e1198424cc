package io.assent.protocol.state;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Determines the outcome of a transaction according to rules U1 to U6.
 *
 * <p>An unknown transaction is presumed aborted only when it provably can never commit. A read needs no leader, no
 * leader lease and no event loop: it is safe on any thread and on any replica, however stale.
 */
public final class OutcomeReader {

    private OutcomeReader() {}

    /**
     * A view of the transactions that the leader of one term holds in memory.
     *
     * <p>A leader that loses its term must replace the table and never clear it. Otherwise a concurrent reader could
     * mistake a removed transaction for one that was aborted.
     */
    public interface BirthTable {
        /** Returns the term of the leader that owns this table. */
        long term();

        /**
         * Returns the highest sequence number issued in this term, or -1 if none has been issued. The value increases
         * only after the transaction has been added to the table.
         */
        long issuedSequence();

        /** Returns whether the table has an entry for the transaction. */
        boolean contains(TransactionId id);
    }

    /** The possible results of an outcome query. */
    public enum Status {
        COMMITTED,
        ABORTED,
        /** The transaction is undecided, or this replica does not know its outcome yet. */
        PENDING,
        /** The transaction was forgotten or belongs to another incarnation. Nothing may be concluded about it. */
        EXPIRED,
        /** The leader of the id's birth term is still active and never issued the id. */
        NEVER_ISSUED
    }

    /**
     * The result of an outcome query.
     *
     * @param reason the abort reason if the abort was inferred from the transaction's absence, otherwise null
     * @param members the members and their votes if the transaction committed, otherwise empty
     */
    public record Result(Status status, @Nullable AbortReason reason, List<MemberVote> members) {

        private static Result of(Status status) {
            return new Result(status, null, List.of());
        }

        private static Result aborted(AbortReason.@Nullable Code code) {
            return new Result(Status.ABORTED, code == null ? null : AbortReason.of(code), List.of());
        }

        /**
         * Returns the outcome for one branch. A branch commits only if it voted YES and is a member of the commit
         * decision (L2). An id that was never issued is reported as PENDING, because the leader may still issue it.
         */
        public Status forBranch(String participant) {
            return switch (status) {
                case COMMITTED -> MemberVote.hasVotedYes(members, participant) ? Status.COMMITTED : Status.ABORTED;
                case NEVER_ISSUED -> Status.PENDING;
                case ABORTED, PENDING, EXPIRED -> status;
            };
        }

        /**
         * Returns whether the transaction committed with other participants than those listed. False for a null list.
         */
        public boolean committedWithOtherBranches(@Nullable List<CommitMember> named) {
            if (status != Status.COMMITTED || named == null) {
                return false;
            }
            List<Member> committed =
                    members.stream().map(m -> Member.of(m.participant(), "")).toList();
            return !CommitMember.haveSameParticipants(named, committed);
        }
    }

    /**
     * Determines the outcome of a transaction.
     *
     * @param state the applied state of a replica
     * @param table the table of this node's leader if it has not been replaced yet, or null if there is none
     */
    public static Result read(GroupState state, @Nullable BirthTable table, TransactionId id) {
        // Read the table before the state, because a transaction moves from the table to the state (U2).
        boolean birthLeader = table != null && table.term() == id.birthTerm() && state.isOfThisIncarnation(id);
        boolean issued = birthLeader && table != null && id.sequence() <= table.issuedSequence();
        boolean inTable = birthLeader && table != null && table.contains(id);
        return switch (state.read(id)) {
            case TransactionStatus.Open open -> ofOpen(open.transaction());
            case TransactionStatus.Finished finished ->
                finished.outcome() == Outcome.COMMITTED
                        ? new Result(Status.COMMITTED, null, finished.members())
                        : Result.aborted(null);
            case TransactionStatus.Expired expired -> Result.of(Status.EXPIRED);
            case TransactionStatus.Absent absent -> {
                boolean termEnded = absent.lastTerm() > id.birthTerm();
                if (id.protocol().asksAcceptors() ? absent.cannotCommit() : termEnded) {
                    yield Result.aborted(AbortReason.Code.PRESUMED);
                }
                if (!birthLeader || inTable) {
                    yield Result.of(Status.PENDING);
                }
                yield issued ? Result.aborted(AbortReason.Code.PRESUMED) : Result.of(Status.NEVER_ISSUED);
            }
        };
    }

    private static Result ofOpen(OpenTransaction transaction) {
        return switch (transaction.phase()) {
            case ENROLLED, ONE_PHASE -> Result.of(Status.PENDING);
            case ABORTED -> Result.aborted(null);
            case COMMITTED ->
                new Result(
                        Status.COMMITTED,
                        null,
                        MemberVote.of(transaction.members() == null ? List.of() : transaction.members()));
        };
    }
}
