package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.Horizon;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An acceptor's reply to an {@link AcceptorRequest}. A reply is sent only after all records that the acceptor has
 * written so far are durable.
 */
public sealed interface AcceptorReply extends ReplicaRequest.Response {

    /** Phase 2b of ballot 0: the participant list (J) and the given votes are accepted. */
    record VotesAccepted(TransactionId transaction, Registered registered, List<String> prepared)
            implements AcceptorReply {}

    /**
     * Phase 1b: promises the ballot and reports the previously accepted values.
     *
     * @param registrar the value accepted in the registrar's instance, or null
     * @param branches the values accepted in the participants' instances, by participant id
     */
    record Phase1b(
            TransactionId transaction,
            Ballot ballot,
            @Nullable Acceptance<RegistrarValue> registrar,
            SortedMap<String, Acceptance<BranchValue>> branches)
            implements AcceptorReply {
        public Phase1b {
            branches = Collections.unmodifiableSortedMap(new TreeMap<>(branches));
        }
    }

    /** Phase 2b: the proposal of this ballot is accepted. */
    record Phase2b(TransactionId transaction, Ballot ballot) implements AcceptorReply {}

    /** A conflicting ballot has been promised. A proposer may retry with a higher one; a vote has arrived too late. */
    record Refused(TransactionId transaction, Ballot promised) implements AcceptorReply {}

    /** The request is rejected and should not be retried at this acceptor. */
    record Rejected(TransactionId transaction, Reason reason) implements AcceptorReply {}

    /** The reason why a request is rejected. */
    enum Reason {
        /**
         * A different participant list, or a different value in the same ballot, was already accepted. This is a
         * protocol violation and requires an alert.
         */
        CONTRADICTION,
        /** The transaction is covered by a seal that precedes a FORGET or SETTLED, so no new ballot can start. */
        SEALED,
        /** The transaction is at or below the floor. Only the log can tell whether its outcome is still retained. */
        FORGOTTEN,
        /** The outcome is in the group's log, where every leader can read it. No ballot is needed. */
        LEARNED
    }

    /**
     * The request was addressed to another replica, another storage incarnation (Q1) or another group. It had no
     * effect, and this reply does not count towards a majority.
     *
     * @param self the acceptor that received the request
     */
    record Misaddressed(AcceptorId self) implements AcceptorReply {}

    /**
     * The seal is in place.
     *
     * @param held the transactions in the sealed range that this acceptor holds and has not marked as LEARNED; phase 1a
     *     with the seal's ballot retrieves the accepted values of these or any other transactions in the range
     */
    record Sealed(AcceptorRequest.Seal seal, List<TransactionId> held) implements AcceptorReply {
        public Sealed {
            held = List.copyOf(held);
        }
    }

    /** The seal is rejected, because a higher ballot or a later leader's seal applies to part of the range. */
    record SealRefused(AcceptorRequest.Seal seal, Ballot promised) implements AcceptorReply {}

    /**
     * One page of the transactions that are held and not marked as LEARNED, in birth order. A page that is shorter than
     * the requested limit is the last one.
     */
    record Unlearned(List<TransactionId> held) implements AcceptorReply {
        public Unlearned {
            held = List.copyOf(held);
        }
    }

    /** Acknowledges an {@link AcceptorRequest.Learned} notification. */
    record LearnedAcknowledged() implements AcceptorReply {}

    /** Confirms that the acceptor has forgotten everything up to the given horizon. */
    record Forgotten(long incarnation, Horizon horizon) implements AcceptorReply {}

    /** Confirms that the rounds from {@code first} to {@code last}, inclusive, are reserved for the requester. */
    record RoundsTaken(long first, long last) implements AcceptorReply {}
}
