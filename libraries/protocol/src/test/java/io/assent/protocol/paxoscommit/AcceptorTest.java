package io.assent.protocol.paxoscommit;

import static io.assent.protocol.paxoscommit.BranchValue.PREPARED;
import static io.assent.protocol.paxoscommit.PaxosFixtures.A;
import static io.assent.protocol.paxoscommit.PaxosFixtures.B;
import static io.assent.protocol.paxoscommit.PaxosFixtures.T;
import static io.assent.protocol.paxoscommit.PaxosFixtures.THREE_ACCEPTORS;
import static io.assent.protocol.paxoscommit.PaxosFixtures.acceptor;
import static io.assent.protocol.paxoscommit.PaxosFixtures.ballot;
import static io.assent.protocol.paxoscommit.PaxosFixtures.born;
import static io.assent.protocol.paxoscommit.PaxosFixtures.forget;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase1a;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase2a;
import static io.assent.protocol.paxoscommit.PaxosFixtures.proposal;
import static io.assent.protocol.paxoscommit.PaxosFixtures.reply;
import static io.assent.protocol.paxoscommit.PaxosFixtures.seal;
import static io.assent.protocol.paxoscommit.PaxosFixtures.votes;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply.Reason;
import io.assent.protocol.state.Horizon;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests acceptor behavior that spans transactions: addressing, seals, deletion and round reservation. A seal closes a
 * range of transactions to new votes so that their records can be deleted. A transaction is learned once the log has
 * its outcome.
 */
@Tag("Q1")
@Tag("Q6")
@Tag("3.1")
class AcceptorTest {

    private static final AcceptorRequest.Learned LEARNED = new AcceptorRequest.Learned(T);

    private static AcceptorReply rejected(Reason reason) {
        return new AcceptorReply.Rejected(T, reason);
    }

    @Test
    void rejectsRequestsForAnotherReplicaIncarnationOrGroup() {
        Acceptor acceptor = acceptor(A);
        AcceptorReply misaddressed = new AcceptorReply.Misaddressed(A);
        assertThat(acceptor.on(B, votes("bank-a")).reply()).isEqualTo(misaddressed);
        assertThat(acceptor.on(new AcceptorId(A.replica(), A.incarnation() + 1), votes("bank-a")))
                .isEqualTo(new Acceptor.Step(null, misaddressed));
        TransactionId elsewhere = TransactionId.issue(
                new TransactionId.Birth(TestIds.GROUP + 1, 1, 1, 1), Protocol.PAXOS_COMMIT, 0, TestIds.KEY);
        assertThat(reply(acceptor, new AcceptorRequest.Phase1a(elsewhere, ballot(3))))
                .isEqualTo(misaddressed);
    }

    @Test
    void sealReplyListsOnlyTransactionsWithoutALearnedOutcome() {
        Acceptor acceptor = acceptor(A, votes("bank-a"));
        AcceptorReply.Sealed sealed = (AcceptorReply.Sealed) reply(acceptor, seal(3));
        assertThat(sealed.held()).containsExactly(T);
        reply(acceptor, LEARNED);
        assertThat(((AcceptorReply.Sealed) reply(acceptor, seal(3))).held()).isEmpty();
    }

    @Test
    void sealRejectsVotesAndLowerBallotsForKnownAndUnknownTransactionsInItsRange() {
        for (Acceptor acceptor : List.of(acceptor(A, seal(3)), acceptor(A, votes("bank-a"), seal(3)))) {
            assertThat(reply(acceptor, votes("bank-a"))).isEqualTo(rejected(Reason.SEALED));
            assertThat(reply(acceptor, phase1a(4))).isEqualTo(rejected(Reason.SEALED));
            assertThat(reply(acceptor, phase1a(2))).isEqualTo(new AcceptorReply.Refused(T, ballot(3)));
            assertThat(reply(acceptor, phase2a(2, Proposal.ABORT))).isEqualTo(new AcceptorReply.Refused(T, ballot(3)));
            assertThat(reply(acceptor, phase1a(3))).isInstanceOf(AcceptorReply.Phase1b.class);
            assertThat(reply(acceptor, phase2a(3, Proposal.ABORT))).isEqualTo(new AcceptorReply.Phase2b(T, ballot(3)));
        }
        TransactionId above = born(5, 11);
        assertThat(reply(acceptor(A, seal(3)), new AcceptorRequest.Phase1a(above, ballot(3))))
                .isInstanceOf(AcceptorReply.Phase1b.class);
    }

    /**
     * A deposed leader that has not applied LEARNED could mistake an empty promise for missing votes, and abort a
     * committed transaction. It therefore gets no promise, with or without a seal.
     */
    @Test
    void rejectsVotesAndBallotsOnceTheOutcomeIsLearned_Q6() {
        for (Acceptor acceptor : List.of(
                acceptor(A, votes("bank-a"), LEARNED),
                acceptor(A, phase2a(2, Proposal.ABORT), LEARNED),
                acceptor(A, votes("bank-a"), LEARNED, seal(3)),
                acceptor(A, votes("bank-a"), seal(3), LEARNED))) {
            assertThat(reply(acceptor, phase1a(3))).isEqualTo(rejected(Reason.LEARNED));
            assertThat(reply(acceptor, phase2a(3, Proposal.ABORT))).isEqualTo(rejected(Reason.LEARNED));
            assertThat(acceptor.on(A, LEARNED))
                    .isEqualTo(new Acceptor.Step(null, new AcceptorReply.LearnedAcknowledged()));
        }
        assertThat(reply(acceptor(A, votes("bank-a"), LEARNED), votes("bank-a")))
                .isEqualTo(rejected(Reason.LEARNED));
    }

    @Test
    void rejectsASealBelowThePromisedBallot() {
        Acceptor acceptor = acceptor(A, phase1a(7));
        assertThat(reply(acceptor, seal(6))).isEqualTo(new AcceptorReply.SealRefused(seal(6), ballot(7)));
        assertThat(reply(acceptor, seal(9))).isInstanceOf(AcceptorReply.Sealed.class);
        assertThat(reply(acceptor, seal(8))).isEqualTo(new AcceptorReply.SealRefused(seal(8), ballot(9)));
        assertThat(acceptor.on(A, seal(9)).record()).isNull();
    }

    /**
     * Once a majority has reported no votes to the later leader, a vote that arrives afterwards must never be chosen.
     */
    @Test
    void rejectsASealFromADeposedLeaderEvenWithAHigherBallot_Q6() {
        Acceptor withLateVotes = acceptor(A);
        Acceptor sealed = acceptor(B, seal(8, 3));
        reply(withLateVotes, votes("bank-a", "bank-b"));
        assertThat(reply(withLateVotes, seal(7, 5))).isInstanceOf(AcceptorReply.Sealed.class);
        assertThat(reply(sealed, seal(7, 5))).isEqualTo(new AcceptorReply.SealRefused(seal(7, 5), ballot(3)));
        assertThat(reply(sealed, phase1a(5))).isEqualTo(rejected(Reason.SEALED));
        assertThat(reply(sealed, seal(8, 4))).isInstanceOf(AcceptorReply.Sealed.class);
        assertThat(reply(sealed, seal(9, 5))).isInstanceOf(AcceptorReply.Sealed.class);
        assertThat(reply(sealed, seal(8, 6))).isInstanceOf(AcceptorReply.SealRefused.class);
    }

    @Test
    void acceptsASealWithALowerBallotForADisjointRangeOfTerms() {
        Acceptor acceptor = acceptor(A, seal(30));
        AcceptorRequest.Seal later = new AcceptorRequest.Seal(
                TestIds.INCARNATION, 6, new Horizon(8, 1), PaxosFixtures.LEADER_TERM, ballot(4));
        assertThat(reply(acceptor, later)).isInstanceOf(AcceptorReply.Sealed.class);
    }

    /** Recovery also uses acceptors that have never seen the transaction (Q6). */
    @Test
    void transactionListedInASealReplyCanBeRecoveredInTheSealsBallot() {
        Acceptor voted = acceptor(A, votes("bank-a", "bank-b"));
        Acceptor withoutVotes = acceptor(B);
        assertThat(((AcceptorReply.Sealed) reply(voted, seal(3))).held()).containsExactly(T);
        assertThat(((AcceptorReply.Sealed) reply(withoutVotes, seal(3))).held()).isEmpty();
        Map<AcceptorId, AcceptorReply.Phase1b> promises = Map.of(
                A, (AcceptorReply.Phase1b) reply(voted, phase1a(3)),
                B, (AcceptorReply.Phase1b) reply(withoutVotes, phase1a(3)));
        Proposal proposal = Recovery.propose(THREE_ACCEPTORS, promises);
        assertThat(proposal).isEqualTo(proposal(PREPARED, PREPARED));
        Tally tally = Tally.of(THREE_ACCEPTORS);
        for (Acceptor acceptor : List.of(voted, withoutVotes)) {
            assertThat(reply(acceptor, phase2a(3, proposal))).isInstanceOf(AcceptorReply.Phase2b.class);
            tally = tally.with(acceptor.self(), ballot(3), proposal);
        }
        assertThat(tally.outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void keepsOnlyAMarkerForALearnedTransactionUntilItExpires() {
        Acceptor acceptor = acceptor(A, votes("bank-a"), LEARNED);
        assertThat(acceptor.size()).isZero();
        assertThat(acceptor.kept(T)).isEqualTo(new AcceptorRecord.MarkedLearned(T));
        Acceptor above = acceptor(A, new AcceptorRequest.Forget(TestIds.INCARNATION, new Horizon(5, 2)));
        reply(above, votes("bank-a"));
        reply(above, LEARNED);
        assertThat(above.kept(T)).isEqualTo(new AcceptorRecord.MarkedLearned(T));
        assertThat(above.isForgotten(T)).isFalse();

        reply(acceptor, forget());
        assertThat(acceptor.kept(T)).isNull();
        Acceptor unlearned = acceptor(A, votes("bank-a"), forget());
        assertThat(unlearned.size()).isEqualTo(1);
        assertThat(unlearned.kept(T)).isInstanceOf(AcceptorRecord.FullState.class);
    }

    @Test
    void rejectsVotesAndBallotsForAnExpiredTransaction() {
        for (Acceptor acceptor :
                List.of(acceptor(A, forget()), acceptor(A, votes("bank-a"), LEARNED, seal(3), forget()))) {
            assertThat(reply(acceptor, votes("bank-a"))).isEqualTo(rejected(Reason.FORGOTTEN));
            assertThat(reply(acceptor, phase1a(4))).isEqualTo(rejected(Reason.FORGOTTEN));
            assertThat(reply(acceptor, phase2a(4, Proposal.ABORT))).isEqualTo(rejected(Reason.FORGOTTEN));
            assertThat(acceptor.on(A, LEARNED))
                    .isEqualTo(new Acceptor.Step(null, new AcceptorReply.LearnedAcknowledged()));
        }
    }

    /** An operator may need the record, and LEARNED may arrive late. */
    @Test
    void keepsAnExpiredTransactionUntilItsOutcomeIsLearnedButRejectsProposals_Q6() {
        for (Acceptor acceptor : List.of(
                acceptor(A, phase1a(3)),
                acceptor(A, votes("bank-a"), phase1a(3)),
                acceptor(A, votes("bank-a"), seal(3), phase1a(3)),
                acceptor(A, phase2a(2, Proposal.ABORT)),
                acceptor(A, phase2a(2, Proposal.ABORT), phase1a(3)),
                acceptor(A, phase2a(2, Proposal.ABORT), seal(3), phase1a(3)))) {
            AcceptorRecord held = acceptor.kept(T);
            reply(acceptor, forget());
            assertThat(acceptor.kept(T)).isNotNull().isEqualTo(held);
            assertThat(reply(acceptor, phase2a(3, Proposal.ABORT))).isEqualTo(rejected(Reason.FORGOTTEN));
            reply(acceptor, LEARNED);
            assertThat(acceptor.size()).isZero();
            assertThat(acceptor.kept(T)).isNull();
            assertThat(reply(acceptor, phase2a(3, Proposal.ABORT))).isEqualTo(rejected(Reason.FORGOTTEN));
        }
    }

    /**
     * This is safe because a majority that promised the ballot shares an acceptor with the sealed majority. That
     * acceptor would have rejected either the seal or the promise.
     */
    @Test
    void sealedAcceptorAcceptsAProposalInAHigherBallot_Q6() {
        for (Acceptor acceptor : List.of(
                acceptor(A, seal(3)),
                acceptor(A, votes("bank-a"), seal(3)),
                acceptor(A, votes("bank-a"), seal(3), phase1a(3)),
                acceptor(A, phase2a(2, Proposal.ABORT), seal(3), phase1a(3)))) {
            assertThat(reply(acceptor, phase2a(4, Proposal.ABORT))).isEqualTo(new AcceptorReply.Phase2b(T, ballot(4)));
            assertThat(reply(acceptor, phase2a(3, Proposal.ABORT))).isEqualTo(new AcceptorReply.Refused(T, ballot(4)));
        }
    }

    @Test
    void acceptsAProposalInTheSealsBallotWithoutASeparatePromise_Q6() {
        for (Acceptor acceptor : List.of(acceptor(A, seal(3)), acceptor(A, votes("bank-a"), seal(3)))) {
            assertThat(reply(acceptor, phase2a(3, Proposal.ABORT))).isEqualTo(new AcceptorReply.Phase2b(T, ballot(3)));
        }
    }

    @Test
    void repeatedSealOmitsATransactionWhoseOutcomeWasLearnedMeanwhile_Q6() {
        for (Acceptor acceptor : List.of(
                acceptor(A, seal(3), phase1a(3)),
                acceptor(A, votes("bank-a"), seal(3), phase1a(3)),
                acceptor(A, phase2a(2, Proposal.ABORT), seal(3), phase1a(3)))) {
            assertThat(((AcceptorReply.Sealed) reply(acceptor, seal(3))).held()).containsExactly(T);
            reply(acceptor, LEARNED);
            assertThat(((AcceptorReply.Sealed) reply(acceptor, seal(3))).held()).isEmpty();
        }
    }

    @Test
    void retentionHorizonNeverMovesBackwards() {
        Acceptor acceptor = acceptor(A, forget());
        AcceptorRequest lower = new AcceptorRequest.Forget(TestIds.INCARNATION, new Horizon(4, 0));
        assertThat(acceptor.on(A, lower))
                .isEqualTo(
                        new Acceptor.Step(null, new AcceptorReply.Forgotten(TestIds.INCARNATION, new Horizon(5, 10))));
        acceptor.apply(new AcceptorRecord.HorizonPassed(TestIds.INCARNATION, new Horizon(4, 0)));
        assertThat(acceptor.isForgotten(T)).isTrue();
    }

    @Test
    void listsTransactionsWithoutALearnedOutcomeInPages() {
        Acceptor acceptor = acceptor(A, votes("bank-a"), LEARNED);
        for (long sequence = 4; sequence < 9; sequence++) {
            reply(acceptor, new AcceptorRequest.Phase1a(born(5, sequence), ballot(4)));
        }
        assertThat(reply(acceptor, new AcceptorRequest.ListUnlearned(null, 2)))
                .isEqualTo(new AcceptorReply.Unlearned(List.of(born(5, 4), born(5, 5))));
        assertThat(reply(acceptor, new AcceptorRequest.ListUnlearned(born(5, 5), 9)))
                .isEqualTo(new AcceptorReply.Unlearned(List.of(born(5, 6), born(5, 7), born(5, 8))));
    }

    @Test
    void neverReservesTheSameRoundTwice() {
        Acceptor acceptor = acceptor(A);
        assertThat(reply(acceptor, new AcceptorRequest.TakeRounds(1, 1)))
                .isEqualTo(new AcceptorReply.RoundsTaken(1, 1));
        assertThat(reply(acceptor, new AcceptorRequest.TakeRounds(1, 100)))
                .isEqualTo(new AcceptorReply.RoundsTaken(2, 101));
        assertThat(reply(acceptor, new AcceptorRequest.TakeRounds(500, 2)))
                .isEqualTo(new AcceptorReply.RoundsTaken(500, 501));
        acceptor.apply(new AcceptorRecord.RoundsUsed(3));
        assertThat(reply(acceptor, new AcceptorRequest.TakeRounds(1, 1)))
                .isEqualTo(new AcceptorReply.RoundsTaken(502, 502));
    }

    @Test
    void replayingRetainedRecordsRestoresTheState() {
        TransactionId other = born(6, 1);
        Acceptor acceptor = acceptor(
                A,
                votes("bank-a"),
                LEARNED,
                new AcceptorRequest.Phase1a(other, ballot(4)),
                forget(),
                new AcceptorRequest.Seal(
                        TestIds.INCARNATION, 6, new Horizon(6, 0), PaxosFixtures.LEADER_TERM, ballot(5)),
                new AcceptorRequest.TakeRounds(1, 9));
        Acceptor copy = acceptor(A);
        acceptor.groupRecords().forEach(copy::apply);
        copy.apply(acceptor.kept(other));
        assertThat(acceptor.kept(T)).isNull();
        assertThat(copy.groupRecords()).isEqualTo(acceptor.groupRecords()).hasSize(3);
        assertThat(copy.state(other)).isEqualTo(acceptor.state(other));
        assertThat(copy.isForgotten(T)).isTrue();
        assertThat(copy.size()).isEqualTo(1);
    }
}
