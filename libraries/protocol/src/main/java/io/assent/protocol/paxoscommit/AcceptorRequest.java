package io.assent.protocol.paxoscommit;

import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.Horizon;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request or notification that is sent to an {@link Acceptor}. */
public sealed interface AcceptorRequest {

    /** A request that concerns one transaction. */
    sealed interface OfTransaction extends AcceptorRequest {
        TransactionId transaction();
    }

    /**
     * Submits YES votes at ballot 0. A participant sends its vote after it has durably prepared, or the leader of the
     * birth term relays the vote for a participant that only replies to PREPARE. NO votes are never submitted this way,
     * because every abort uses a ballot above 0 (Q5).
     *
     * @param registered the participant list (J) as proposed by the leader of the birth term
     * @param prepared the prepared participants; at least one, and all in {@code registered}
     */
    record VoteBundle(TransactionId transaction, Registered registered, List<String> prepared)
            implements OfTransaction {
        public VoteBundle {
            prepared = prepared.stream().distinct().sorted().toList();
            checkProtocol(transaction);
            if (prepared.isEmpty() || !prepared.stream().allMatch(registered::contains)) {
                throw new IllegalArgumentException(
                        "A vote bundle requires at least one vote, and only votes of registered participants: "
                                + prepared + ", " + registered);
            }
        }
    }

    /** Phase 1a: requests a promise for all instances of a transaction, even one that the acceptor has not seen. */
    record Phase1a(TransactionId transaction, Ballot ballot) implements OfTransaction {
        public Phase1a {
            checkProtocol(transaction);
            checkAboveZero(ballot);
        }
    }

    /** Phase 2a: requests that the acceptor accept a proposal. */
    record Phase2a(TransactionId transaction, Ballot ballot, Proposal proposal) implements OfTransaction {
        public Phase2a {
            checkProtocol(transaction);
            checkAboveZero(ballot);
        }
    }

    /**
     * Notifies the acceptor that its own replica has applied the transaction's LEARNED record, or a floor that covers
     * the transaction. No leader needs the acceptor's votes and promises for it any more.
     */
    record Learned(TransactionId transaction) implements OfTransaction {}

    /**
     * Seals a range of transactions before a FORGET (Q6) or SETTLED (Q9).
     *
     * <p>A seal is a promise for every transaction born between a term and a horizon, whether or not the acceptor has
     * seen it. In that range, the acceptor then rejects votes and promises no other ballot. Only the proposer of this
     * seal or of a later one can still recover the reported transactions, by running phases 1 and 2 with the seal's
     * ballot.
     *
     * @param incarnation the group's incarnation
     * @param fromTerm the first birth term for which the ballot is valid; ballots of different acceptor lists are not
     *     comparable
     * @param horizon the last birth in the range
     * @param leaderTerm the term of the sealing leader; the seal is rejected if a leader of a later term has sealed an
     *     overlapping range, because a value that was not reported to that leader must never be chosen, however high
     *     the ballot
     * @param ballot a ballot that the proposer uses for no other purpose
     */
    record Seal(long incarnation, long fromTerm, Horizon horizon, long leaderTerm, Ballot ballot)
            implements AcceptorRequest {
        public Seal {
            checkAboveZero(ballot);
            if (fromTerm > horizon.term()) {
                throw new IllegalArgumentException(
                        "A seal from term " + fromTerm + " to " + horizon + " has an empty range");
            }
        }

        /** Returns whether the transaction was born in the sealed range. */
        boolean covers(TransactionId id) {
            return id.incarnation() == incarnation && id.birthTerm() >= fromTerm && horizon.covers(id);
        }

        /** Returns whether a transaction could be in the ranges of both seals. */
        boolean overlaps(Seal other) {
            return incarnation == other.incarnation
                    && fromTerm <= other.horizon.term()
                    && other.fromTerm <= horizon.term();
        }

        /** Returns whether this seal makes the other one redundant. */
        boolean includes(Seal other) {
            return incarnation == other.incarnation
                    && fromTerm <= other.fromTerm
                    && horizon.compareTo(other.horizon) >= 0
                    && leaderTerm >= other.leaderTerm
                    && ballot.compareTo(other.ballot) >= 0;
        }
    }

    /**
     * Requests a page of the transactions that are held and not marked as LEARNED. A new leader sends this to a
     * majority of the acceptors of each earlier term (1.3).
     *
     * @param after the last id of the previous page, or null for the first page
     * @param limit the maximum page size, at least 1
     */
    record ListUnlearned(@Nullable TransactionId after, int limit) implements AcceptorRequest {
        public ListUnlearned {
            if (limit < 1) {
                throw new IllegalArgumentException("The page limit must be at least 1, but is " + limit);
            }
        }
    }

    /** Notifies the acceptor that its own replica has applied a FORGET or SETTLED, so everything up to the given position is decided. */
    record Forget(long incarnation, Horizon horizon) implements AcceptorRequest {}

    /**
     * Reserves rounds for this replica's proposals. The reservation is durable when the reply is sent, so the same
     * storage never issues these rounds again, even after a restart.
     *
     * @param atLeast the lowest acceptable round, at least 1; a proposer raises it to get past a higher promise
     * @param count the number of rounds to reserve, at least 1
     */
    record TakeRounds(long atLeast, int count) implements AcceptorRequest {
        public TakeRounds {
            if (atLeast < 1 || count < 1) {
                throw new IllegalArgumentException("The lowest round and the round count must be at least 1, but are "
                        + atLeast + " and " + count);
            }
        }
    }

    private static void checkProtocol(TransactionId transaction) {
        if (!transaction.protocol().asksAcceptors()) {
            throw new IllegalArgumentException(
                    "The transaction " + transaction + " has no acceptors because it uses " + transaction.protocol());
        }
    }

    private static void checkAboveZero(Ballot ballot) {
        if (ballot.isZero()) {
            throw new IllegalArgumentException("Ballot 0 is reserved for votes");
        }
    }
}
