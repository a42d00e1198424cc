package io.assent.protocol.participant;

import static io.assent.protocol.participant.BranchScript.BANK;
import static io.assent.protocol.participant.BranchScript.TERM;
import static io.assent.protocol.participant.BranchScript.TOKEN;
import static io.assent.protocol.participant.BranchScript.members;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction.CommitPrepared;
import io.assent.protocol.participant.BranchAction.EndAndPrepare;
import io.assent.protocol.participant.BranchAction.QueryPeers;
import io.assent.protocol.participant.BranchAction.WriteKnown;
import io.assent.protocol.participant.BranchEvent.CommitEnded;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.KnownWritten;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.BranchEvent.OutcomeLearned;
import io.assent.protocol.participant.BranchEvent.OutcomeNotLearned;
import io.assent.protocol.participant.BranchEvent.PeerReplied;
import io.assent.protocol.participant.BranchEvent.PreCommitTimedOut;
import io.assent.protocol.participant.BranchEvent.PrepareEnded;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a branch in three-phase commit, including recovery through peers (sections 1.7, 2 and 4 of the rules). A branch
 * is one participant's part of a transaction. Its peers are the other participants. A lookup asks the coordinator for
 * the outcome.
 */
@Tag("1.7")
@Tag("2")
@Tag("F4")
@Tag("V")
@Tag("T1")
@Tag("T2")
@Tag("T3")
@Tag("T4")
@Tag("4")
class ThreePhaseBranchTest {

    private static final TransactionId T = BranchScript.id(Protocol.THREE_PHASE);
    private static final List<Member> MEMBERS = members(BANK, "bank-b");
    private static final List<Member> PEERS = members("bank-b");

    private static final Message PREPARE = new Message.Prepare(T, BANK, TERM, MEMBERS, 10_000, TOKEN, 1);
    private static final Message PRE_COMMIT = new Message.PreCommit(T, BANK, TERM, MEMBERS);
    private static final Message COMMIT = new Message.Commit(T, BANK, TERM, MEMBERS);
    private static final Message ABORT = new Message.Abort(T, BANK, TERM);
    private static final Message PEER_INQUIRY = new Message.Inquire(T, BANK, 99, false, "bank-b");

    private static final BranchAction ACK = new BranchAction.Reply(new Reply.Acknowledged(T, BANK));
    private static final BranchAction YES = new BranchAction.Reply(new Reply.Voted(T, BANK, Vote.YES, null));

    private static BranchScript working() {
        return BranchScript.unknown(T)
                .on(new BranchEvent.WorkRequested(null, true, false))
                .expectActions(new BranchAction.BeginWork(true, true))
                .on(new BranchEvent.WorkBegan(TOKEN, 0))
                .expectActions(new BranchAction.GrantWork())
                .on(new BranchEvent.UnitEnded(true))
                .expectNoActions();
    }

    private static BranchScript prepared() {
        return working()
                .receive(PREPARE)
                .expectActions(new EndAndPrepare())
                .on(new PrepareEnded(PrepareResult.PREPARED))
                .expectActions(YES);
    }

    private static BranchScript preCommitted() {
        return prepared()
                .receive(PRE_COMMIT)
                .expectActions(new WriteKnown(MEMBERS))
                .on(new KnownWritten(true))
                .expectActions(ACK);
    }

    private static BranchScript committed() {
        return preCommitted()
                .receive(COMMIT)
                .expectActions(new CommitPrepared())
                .on(new CommitEnded(true))
                .expectActions(ACK);
    }

    private static BranchScript aborted() {
        return prepared()
                .receive(ABORT)
                .completeRead(Facts.PREPARED)
                .completeRollbackAndTombstone()
                .expectActions(ACK);
    }

    private static BranchScript recovered() {
        return BranchScript.unknown(T)
                .on(new BranchEvent.FoundPrepared(null, null))
                .expectNoActions();
    }

    private static FactsRead storedWithMembers(Facts facts) {
        return new FactsRead(facts, null, null, MEMBERS);
    }

    private static BranchAction state(BranchState state, String... participants) {
        return new BranchAction.Reply(new Reply.StateReported(T, BANK, state, List.of(participants)));
    }

    private static PeerReplied peer(BranchState state, String... participants) {
        return new PeerReplied(TERM, new Reply.StateReported(T, "bank-b", state, List.of(participants)));
    }

    @Test
    void insertsABranchRowEvenForWorkDeclaredReadOnly_P3() {
        working();
    }

    @Test
    void rollsBackWhenTheResourceReportsReadOnlyAtPrepare_T1() {
        working().receive(PREPARE).on(new PrepareEnded(PrepareResult.READ_ONLY)).completeLiveRollbackAndTombstone();
    }

    @Nested
    class PreCommit {

        @Test
        void persistsPreCommitBeforeAcknowledging_F4() {
            BranchScript script = prepared().receive(PRE_COMMIT).expectActions(new WriteKnown(MEMBERS));
            script.on(new KnownWritten(true)).expectActions(ACK);
            assertThat(script.branch().isInDoubt()).isTrue();
        }

        @Test
        void readsStoredStateAfterAnUncertainPreCommitWrite() {
            prepared()
                    .receive(PRE_COMMIT)
                    .on(new KnownWritten(false))
                    .expectActions(new BranchAction.ReadFacts(false))
                    .on(storedWithMembers(Facts.PRE_COMMITTED))
                    .expectActions(ACK);
        }

        @Test
        void retriesAPreCommitWriteThatWasNotPersisted() {
            prepared()
                    .receive(PRE_COMMIT)
                    .on(new KnownWritten(false))
                    .completeRead(Facts.PREPARED)
                    .expectActions(new WriteKnown(MEMBERS))
                    .on(new KnownWritten(true))
                    .expectActions(ACK);
        }

        @Test
        void acknowledgesARepeatedPreCommit() {
            preCommitted().receive(PRE_COMMIT).expectActions(ACK);
            committed().receive(PRE_COMMIT).expectActions(ACK);
        }

        @Test
        void preCommitWithoutAYesVoteRaisesAnAlertAndGetsNoReply_P11() {
            working().receive(PRE_COMMIT).expectNotice(Notice.PRE_COMMIT_BEFORE_VOTE);
            aborted().receive(PRE_COMMIT).expectNotice(Notice.COMMIT_AFTER_ABORT);
            BranchScript.unknown(T).receive(PRE_COMMIT).completeEmptyRead().expectNotice(Notice.PRE_COMMIT_BEFORE_VOTE);
        }

        @Test
        void rollsBackWhenPreCommitDoesNotListTheBranchAsAMember_L2() {
            prepared()
                    .receive(new Message.PreCommit(T, BANK, TERM, PEERS))
                    .completeRead(Facts.PREPARED)
                    .completeRollbackAndTombstone()
                    .expectActions(ACK);
        }

        @Test
        void twoPhaseBranchIgnoresPreCommit() {
            Message stray = new Message.PreCommit(BranchScript.T, BANK, TERM, MEMBERS);
            BranchScript.prepared().receive(stray).expectNotice(Notice.UNANSWERED);
        }
    }

    @Nested
    class PreCommitted {

        @Test
        void preCommittedBranchRepeatsItsYesVote() {
            preCommitted().receive(PREPARE).expectActions(YES);
        }

        @Test
        void preCommittedBranchCommitsBeforeAcknowledging() {
            committed();
        }

        @Test
        void preCommittedBranchRejectsAnAbort_P11() {
            preCommitted().receive(ABORT).expectNotice(Notice.ABORT_AFTER_PRE_COMMIT);
            preCommitted().on(new OutcomeLearned(LookupOutcome.ABORTED)).expectNotice(Notice.ABORT_AFTER_PRE_COMMIT);
        }

        @Test
        void preCommittedBranchRejectsOnePhaseCommit_P11() {
            preCommitted()
                    .receive(new Message.CommitOnePhase(T, BANK, TERM, TOKEN, 1))
                    .expectNotice(Notice.ONE_PHASE_AFTER_PRE_COMMIT);
        }

        @Test
        void preCommittedBranchRejectsNewWork() {
            preCommitted()
                    .on(new BranchEvent.WorkRequested(TOKEN, true, true))
                    .expectActions(new BranchAction.RefuseWork(Refusal.BRANCH_PREPARED));
        }

        @Test
        void doesNotCommitWhenALookupReturnsCommittedBeforeThePreCommitTimeout_V() {
            preCommitted().on(new OutcomeLearned(LookupOutcome.COMMITTED)).expectNoActions();
        }

        @Test
        void commitsWhenALookupReturnsCommittedAfterThePreCommitTimeout() {
            preCommitted()
                    .on(new PreCommitTimedOut())
                    .expectNoActions()
                    .on(new OutcomeLearned(LookupOutcome.COMMITTED))
                    .expectActions(new CommitPrepared());
        }

        @Test
        void preCommittedBranchCommitsWhenNoCoordinatorIsReachable() {
            preCommitted()
                    .on(new OutcomeNotLearned(false))
                    .expectActions(new BranchAction.ReadFacts(false))
                    .on(storedWithMembers(Facts.PRE_COMMITTED))
                    .expectActions(new CommitPrepared())
                    .on(new CommitEnded(true))
                    .expectNoActions();
        }

        @Test
        void recoveredPreCommittedBranchCommitsWhenNoCoordinatorIsReachable() {
            recovered()
                    .on(new OutcomeNotLearned(false))
                    .expectActions(new BranchAction.ReadFacts(false))
                    .on(storedWithMembers(Facts.PRE_COMMITTED))
                    .expectActions(new CommitPrepared());
        }

        @Test
        void preCommittedBranchDoesNotCommitOnItsOwnWhileACoordinatorIsReachable() {
            preCommitted()
                    .on(new OutcomeNotLearned(true))
                    .on(storedWithMembers(Facts.PRE_COMMITTED))
                    .expectNoActions();
        }

        @Test
        void retriesAFailedCommitWhileTheBranchIsStillPreCommitted() {
            preCommitted()
                    .receive(COMMIT)
                    .on(new CommitEnded(false))
                    .expectActions(new BranchAction.ReadFacts(false))
                    .on(storedWithMembers(Facts.PRE_COMMITTED))
                    .expectActions(new CommitPrepared());
        }
    }

    @Nested
    class Prepared {

        @Test
        void preparedBranchPersistsTheDecisionWithoutCommittingWhenALookupReturnsCommitted_V() {
            prepared()
                    .on(new OutcomeLearned(LookupOutcome.COMMITTED))
                    .expectActions(new WriteKnown(MEMBERS))
                    .on(new KnownWritten(true))
                    .expectNoActions();
        }

        @Test
        void staysInDoubtWhenNoCoordinatorOrPeerProvidesTheOutcome_T2() {
            BranchScript script = prepared().on(new OutcomeNotLearned(false)).completeRead(Facts.PREPARED);
            script.expectActions(new QueryPeers(PEERS, TERM));
            script.on(peer(BranchState.PREPARED)).expectNoActions();
            script.on(peer(BranchState.UNKNOWN)).expectNoActions();
            script.on(peer(BranchState.NOT_VOTED)).expectNoActions();
            assertThat(script.branch().isInDoubt()).isTrue();
        }

        @Test
        void queriesNoPeersBeforeTheDeadlineWhileACoordinatorIsReachable() {
            prepared()
                    .on(new OutcomeNotLearned(true))
                    .completeRead(Facts.PREPARED)
                    .expectNoActions();
        }

        @Test
        void queriesPeersAfterTheDeadline() {
            prepared()
                    .on(new BranchEvent.DeadlinePassed())
                    .on(new OutcomeNotLearned(true))
                    .completeRead(Facts.PREPARED)
                    .expectActions(new QueryPeers(PEERS, TERM));
        }

        @Test
        void recoveredBranchQueriesNoPeersEvenIfALatePrepareListsMembers() {
            recovered()
                    .on(new OutcomeNotLearned(false))
                    .completeRead(Facts.PREPARED)
                    .expectNoActions();
            FactsRead durable = new FactsRead(Facts.PREPARED, TOKEN, 1, List.of());
            recovered()
                    .receive(PREPARE)
                    .expectActions(new BranchAction.ReadFacts(false))
                    .on(durable)
                    .expectActions(YES)
                    .on(new OutcomeNotLearned(false))
                    .on(durable)
                    .expectNoActions();
        }

        @Test
        void recoveredBranchPersistsALookupResultWithoutTheMembersOfALatePrepare_T4() {
            recovered()
                    .receive(PREPARE)
                    .on(new FactsRead(Facts.PREPARED, "another", 1, List.of()))
                    .on(new OutcomeLearned(LookupOutcome.COMMITTED))
                    .expectActions(new WriteKnown(List.of()))
                    .on(new KnownWritten(true))
                    .expectNoActions()
                    .receive(PEER_INQUIRY)
                    .expectActions(state(BranchState.PRE_COMMITTED));
        }

        @Test
        void preCommitAddsTheMemberListToADecisionLearnedByLookup() {
            recovered()
                    .on(new OutcomeLearned(LookupOutcome.COMMITTED))
                    .on(new KnownWritten(true))
                    .receive(PRE_COMMIT)
                    .expectActions(new WriteKnown(MEMBERS))
                    .on(new KnownWritten(true))
                    .expectActions(ACK)
                    .receive(PEER_INQUIRY)
                    .expectActions(state(BranchState.PRE_COMMITTED, BANK, "bank-b"));
        }

        @Test
        void queriesNoPeersAfterAPreCommitFromALaterLeader() {
            prepared()
                    .receive(new Message.PreCommit(T, BANK, TERM + 1, MEMBERS))
                    .on(new KnownWritten(false))
                    .completeRead(Facts.PREPARED)
                    .on(new KnownWritten(false))
                    .completeRead(Facts.UNREADABLE)
                    .on(new OutcomeNotLearned(false))
                    .completeRead(Facts.PREPARED)
                    .expectNoActions();
        }

        @Test
        void ignoresAPeerReplyToAQueryFromAnEarlierTerm() {
            Message later = new Message.Prepare(T, BANK, TERM + 1, MEMBERS, 10_000, TOKEN, 1);
            BranchScript script = prepared().receive(later).expectActions(YES);
            script.on(peer(BranchState.ABORTED)).expectNoActions();
            script.on(new OutcomeNotLearned(false))
                    .completeRead(Facts.PREPARED)
                    .expectActions(new QueryPeers(PEERS, TERM + 1));
        }

        @Test
        void persistsTheDecisionForPeersBeforeCommitting() {
            prepared()
                    .receive(COMMIT)
                    .expectActions(new WriteKnown(MEMBERS))
                    .on(new KnownWritten(true))
                    .expectActions(new CommitPrepared())
                    .on(new CommitEnded(true))
                    .expectActions(ACK);
        }

        @Test
        void acceptsAPeersCommitDecisionOnlyIfItListsThisBranch_T4() {
            prepared().on(peer(BranchState.PRE_COMMITTED, BANK, "bank-b")).expectActions(new WriteKnown(MEMBERS));
            prepared().on(peer(BranchState.COMMITTED, BANK, "bank-b")).expectActions(new WriteKnown(MEMBERS));
            prepared().on(peer(BranchState.COMMITTED, "bank-b")).expectNoActions();
            prepared().on(peer(BranchState.COMMITTED)).expectNoActions();
        }

        @Test
        void rollsBackWhenAPeerReportsAborted() {
            prepared()
                    .on(peer(BranchState.ABORTED))
                    .completeRollbackAndTombstone()
                    .expectNoActions();
        }

        @Test
        void twoPhaseBranchNeitherQueriesPeersNorActsOnTheirReplies_T1() {
            BranchScript.prepared().on(new OutcomeNotLearned(false)).expectNoActions();
            BranchScript.prepared()
                    .on(new PeerReplied(
                            TERM, new Reply.StateReported(BranchScript.T, "bank-b", BranchState.ABORTED, List.of())))
                    .expectNoActions();
        }
    }

    @Nested
    class PeerInquiries {

        @Test
        void branchThatHasNotVotedPersistsAnAbortBeforeReplyingToAPeer() {
            BranchScript.unknown(T)
                    .receive(PEER_INQUIRY)
                    .completeEmptyRead()
                    .completeTombstone()
                    .expectActions(state(BranchState.ABORTED));
            working()
                    .receive(PEER_INQUIRY)
                    .completeLiveRollbackAndTombstone()
                    .expectActions(state(BranchState.ABORTED));
        }

        @Test
        void branchThatHasVotedReportsItsStateToAPeer() {
            prepared().receive(PEER_INQUIRY).expectActions(state(BranchState.PREPARED));
            preCommitted().receive(PEER_INQUIRY).expectActions(state(BranchState.PRE_COMMITTED, BANK, "bank-b"));
            committed().receive(PEER_INQUIRY).expectActions(state(BranchState.COMMITTED, BANK, "bank-b"));
            aborted().receive(PEER_INQUIRY).expectActions(state(BranchState.ABORTED));
        }

        @Test
        void repliesToAPeerFromStoredStateAfterARestart() {
            recovered()
                    .receive(PEER_INQUIRY)
                    .expectActions(new BranchAction.ReadFacts(false))
                    .on(storedWithMembers(Facts.PRE_COMMITTED))
                    .expectActions(state(BranchState.PRE_COMMITTED, BANK, "bank-b"));
            BranchScript.unknown(T)
                    .receive(PEER_INQUIRY)
                    .expectActions(new BranchAction.ReadFacts(false))
                    .on(storedWithMembers(Facts.COMMITTED))
                    .expectActions(state(BranchState.COMMITTED, BANK, "bank-b"));
        }

        @Test
        void reportsAnExpiredTransactionToAPeerAsExpiredRatherThanAborted_T3() {
            BranchScript.unknown(T)
                    .receive(PEER_INQUIRY)
                    .completeRead(Facts.FORGOTTEN)
                    .expectActions(new BranchAction.Reply(new Reply.Expired(T, BANK)));
        }

        @Test
        void higherTermInAPeerInquiryDoesNotMakeTheLeadersPrepareStale_P6() {
            prepared().receive(PEER_INQUIRY).receive(PREPARE).expectActions(YES);
        }
    }
}
