package io.assent.protocol.participant;

import static io.assent.protocol.participant.BranchScript.abortedInOnePhase;
import static io.assent.protocol.participant.BranchScript.acknowledged;
import static io.assent.protocol.participant.BranchScript.belowHorizon;
import static io.assent.protocol.participant.BranchScript.commit;
import static io.assent.protocol.participant.BranchScript.expired;
import static io.assent.protocol.participant.BranchScript.heuristic;
import static io.assent.protocol.participant.BranchScript.inquire;
import static io.assent.protocol.participant.BranchScript.onePhase;
import static io.assent.protocol.participant.BranchScript.outcome;
import static io.assent.protocol.participant.BranchScript.prepare;
import static io.assent.protocol.participant.BranchScript.prepareOfTerm;
import static io.assent.protocol.participant.BranchScript.prepared;
import static io.assent.protocol.participant.BranchScript.state;
import static io.assent.protocol.participant.BranchScript.unknown;
import static io.assent.protocol.participant.BranchScript.voted;
import static io.assent.protocol.participant.BranchScript.votedNo;
import static io.assent.protocol.participant.BranchScript.working;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.participant.BranchAction.CommitOnePhase;
import io.assent.protocol.participant.BranchAction.CommitPrepared;
import io.assent.protocol.participant.BranchAction.ReadFacts;
import io.assent.protocol.participant.BranchAction.RollBack;
import io.assent.protocol.participant.BranchAction.RollBackLive;
import io.assent.protocol.participant.BranchAction.WriteTombstone;
import io.assent.protocol.participant.BranchEvent.CommitEnded;
import io.assent.protocol.participant.BranchEvent.DeadlinePassed;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.HorizonPassed;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.BranchEvent.OutcomeLearned;
import io.assent.protocol.participant.BranchEvent.PrepareEnded;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.RollbackEnded;
import io.assent.protocol.participant.BranchEvent.TombstoneEnded;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how a branch handles uncertain resource operations, leader terms, outcome lookups and expiry. A branch is one
 * participant's part of a transaction. An operation is uncertain if its result is unknown. A lookup asks the
 * coordinator for the outcome. A tombstone is a persisted abort that makes late work fail.
 */
@Tag("L2")
@Tag("P1")
@Tag("P2")
@Tag("P4")
@Tag("P5")
@Tag("P6")
@Tag("P7")
class ParticipantBranchTest {
    @Nested
    class UncertainResults {

        @Test
        void readsStoredStateBeforeVotingAfterAnUncertainPrepare_P1() {
            working()
                    .receive(prepare())
                    .on(new PrepareEnded(PrepareResult.UNKNOWN))
                    .completeRead(Facts.PREPARED)
                    .expectActions(voted(Vote.YES));
            working()
                    .receive(prepare())
                    .on(new PrepareEnded(PrepareResult.UNKNOWN))
                    .completeEmptyRead()
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo(AbortTexts.PREPARE_FAILED));
            working()
                    .receive(prepare())
                    .on(new PrepareEnded(PrepareResult.UNKNOWN))
                    .completeRead(Facts.ABORTED)
                    .expectActions(votedNo(AbortTexts.PREPARE_FAILED));
        }

        @Test
        void withholdsTheVoteAfterAnUncertainPrepareUntilStoredStateIsReadable_P1() {
            working()
                    .receive(prepare())
                    .on(new PrepareEnded(PrepareResult.UNKNOWN))
                    .completeRead(Facts.UNREADABLE)
                    .expectNotice(Notice.UNANSWERED)
                    .receive(prepare())
                    .completeRead(Facts.PREPARED)
                    .expectActions(voted(Vote.YES));
        }

        @Test
        void deadlineAfterAnUncertainPrepareLeavesTheBranchInDoubtIfStoredStateIsPrepared() {
            BranchScript script = working()
                    .receive(prepare())
                    .on(new PrepareEnded(PrepareResult.UNKNOWN))
                    .completeRead(Facts.UNREADABLE)
                    .on(new DeadlinePassed())
                    .completeRead(Facts.PREPARED)
                    .expectNoActions();
            assertThat(script.branch().isInDoubt()).isTrue();
        }

        @Test
        void reportsNoAbortWhileAnotherConnectionLocksTheBranchRow_P2() {
            unknown()
                    .receive(prepare())
                    .completeEmptyRead()
                    .expectActions(new WriteTombstone())
                    .on(new TombstoneEnded(TombstoneResult.KEY_HELD))
                    .expectNotice(Notice.UNANSWERED);
            unknown()
                    .receive(inquire(true))
                    .completeEmptyRead()
                    .on(new TombstoneEnded(TombstoneResult.KEY_HELD))
                    .expectActions(state(BranchState.UNKNOWN));
        }

        @Test
        void abortRetriesTheRollbackWhileTheBranchRowIsLocked_P2() {
            BranchScript script = unknown().receive(BranchScript.abort()).completeEmptyRead();
            for (int i = 0; i < 4; i++) {
                script.expectActions(new RollBack())
                        .on(new RollbackEnded())
                        .expectActions(new WriteTombstone())
                        .on(new TombstoneEnded(TombstoneResult.KEY_HELD));
            }
            script.expectNotice(Notice.UNANSWERED);
        }

        @Test
        void abortReportsAHeuristicCommitWhenTheBranchRowIsCommitted_P2() {
            unknown()
                    .receive(BranchScript.abort())
                    .completeEmptyRead()
                    .on(new RollbackEnded())
                    .on(new TombstoneEnded(TombstoneResult.COMMITTED))
                    .expectActions(
                            heuristic(HeuristicKind.COMMIT), new BranchAction.ReportNotice(Notice.ABORT_AFTER_COMMIT));
        }

        @Test
        void acknowledgesAfterACommitErrorOnlyOnceStoredStateShowsCommitted_P4() {
            BranchScript script = prepared().receive(commit()).on(new CommitEnded(false));
            script.completeRead(Facts.COMMITTED).expectActions(acknowledged());
        }

        @Test
        void retriesAFailedCommitWhileTheBranchIsStillPrepared_P4() {
            BranchScript script = prepared().receive(commit());
            for (int i = 0; i < 3; i++) {
                script.expectActions(new CommitPrepared())
                        .on(new CommitEnded(false))
                        .completeRead(Facts.PREPARED);
            }
            script.expectNotice(Notice.UNANSWERED).receive(commit()).expectActions(new CommitPrepared());
        }

        @Test
        void failedCommitReportsAHeuristicHazardAfterThreeEmptyReads_P4() {
            prepared()
                    .receive(commit())
                    .on(new CommitEnded(false))
                    .completeEmptyRead()
                    .expectActions(new ReadFacts(true))
                    .on(FactsRead.of(Facts.NONE))
                    .on(FactsRead.of(Facts.NONE))
                    .expectActions(
                            heuristic(HeuristicKind.HAZARD),
                            new BranchAction.ReportNotice(Notice.COMMIT_WITHOUT_FACTS));
        }

        @Test
        void repliesFromStoredStateAfterAnUncertainCommitOrRollback_P4() {
            uncertainCommit().receive(prepare()).completeRead(Facts.PREPARED).expectActions(voted(Vote.YES));
            uncertainCommit()
                    .receive(inquire(true))
                    .completeRead(Facts.COMMITTED)
                    .expectActions(state(BranchState.COMMITTED));
            uncertainRollback()
                    .receive(prepare())
                    .completeRead(Facts.ABORTED)
                    .expectActions(votedNo(AbortTexts.COORDINATOR_ABORTED));
        }

        @Test
        void preparedBranchMissingFromTheResourceRollsBackOnlyOnAnAbortDecision_P4() {
            uncertainCommit().receive(prepare()).completeEmptyRead().expectNotice(Notice.UNANSWERED);
            uncertainCommit().receive(inquire(false)).completeEmptyRead().expectActions(state(BranchState.UNKNOWN));
            uncertainCommit().on(new DeadlinePassed()).expectNoActions();
            uncertainRollback()
                    .receive(BranchScript.abort())
                    .completeEmptyRead()
                    .completeRollbackAndTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void fencingInquiryDeterminesTheStateOfAMissingBranchByWritingATombstone_P2() {
            fenceMissingBranch(TombstoneResult.STANDS).expectActions(state(BranchState.ABORTED));
            fenceMissingBranch(TombstoneResult.COMMITTED).expectActions(state(BranchState.COMMITTED));
            fenceMissingBranch(TombstoneResult.KEY_HELD).expectActions(state(BranchState.UNKNOWN));
        }

        /** Expects no rollback: the branch may still be prepared, and then only the outcome may end it. */
        private BranchScript fenceMissingBranch(TombstoneResult found) {
            return uncertainCommit()
                    .receive(inquire(true))
                    .completeEmptyRead()
                    .expectActions(new BranchAction.WriteTombstone())
                    .on(new TombstoneEnded(found));
        }

        private BranchScript uncertainCommit() {
            return prepared().receive(commit()).on(new CommitEnded(false)).completeRead(Facts.UNREADABLE);
        }

        private BranchScript uncertainRollback() {
            return prepared()
                    .receive(BranchScript.abort())
                    .on(new RollbackEnded())
                    .on(new TombstoneEnded(TombstoneResult.UNKNOWN));
        }

        @Test
        void resolvesAnUncertainOnePhaseCommitFromStoredState_P4() {
            onePhaseUnknown().completeRead(Facts.COMMITTED).expectActions(outcome(Outcome.COMMITTED));
            onePhaseUnknown()
                    .completeEmptyRead()
                    .completeLiveRollbackAndTombstone()
                    .expectActions(abortedInOnePhase(AbortTexts.ONE_PHASE_COMMIT_FAILED));
            onePhaseUnknown()
                    .completeEmptyRead()
                    .on(new RollbackEnded())
                    .on(new TombstoneEnded(TombstoneResult.KEY_HELD))
                    .expectNotice(Notice.UNANSWERED);
            onePhaseUnknown()
                    .completeEmptyRead()
                    .on(new RollbackEnded())
                    .on(new TombstoneEnded(TombstoneResult.COMMITTED))
                    .expectActions(outcome(Outcome.COMMITTED));
        }

        private BranchScript onePhaseUnknown() {
            return working()
                    .receive(onePhase())
                    .expectActions(new CommitOnePhase())
                    .on(new CommitEnded(false));
        }
    }

    @Nested
    class LeaderTerms {

        @Test
        void prepareOfAnOlderTermGetsNoReply_P6() {
            prepared()
                    .receive(prepareOfTerm(6, BranchScript.TOKEN, 1))
                    .expectActions(voted(Vote.YES))
                    .receive(prepareOfTerm(5, BranchScript.TOKEN, 1))
                    .expectNotice(Notice.STALE_TERM);
        }

        @Test
        void keepsTheTermAndMembersOfTheNewestPrepare() {
            ParticipantBranch branch =
                    prepared().receive(prepareOfTerm(6, BranchScript.TOKEN, 1)).branch();
            assertThat(branch.seenTerm()).isEqualTo(6);
            assertThat(branch.members())
                    .extracting(io.assent.protocol.Member::participant)
                    .containsExactly("bank-a", "bank-b");
        }
    }

    @Nested
    class OutcomeLookups {

        @Test
        void commitsWithoutReplyingWhenALookupReturnsCommitted() {
            learned(LookupOutcome.COMMITTED)
                    .expectActions(new CommitPrepared())
                    .on(new CommitEnded(true))
                    .expectNoActions();
            learned(LookupOutcome.COMMITTED)
                    .on(new CommitEnded(false))
                    .completeRead(Facts.PREPARED)
                    .expectActions(new CommitPrepared());
        }

        @Test
        void rollsBackWithoutReplyingWhenALookupReturnsAborted() {
            learned(LookupOutcome.ABORTED).completeRollbackAndTombstone().expectNoActions();
        }

        @Test
        void staysInDoubtWhenALookupReturnsPending() {
            BranchScript script = learned(LookupOutcome.PENDING).expectNoActions();
            assertThat(script.branch().isInDoubt()).isTrue();
        }

        @Test
        void raisesAnAlertAndStaysInDoubtWhenALookupReturnsExpired_P7() {
            BranchScript script =
                    learned(LookupOutcome.EXPIRED).completeRead(Facts.PREPARED).expectNotice(Notice.EXPIRED_IN_DOUBT);
            assertThat(script.branch().isInDoubt()).isTrue();
        }

        @Test
        void raisesNoAlertWhenALookupReturnsExpiredForABranchThatAnotherInstanceFinished_P9() {
            learned(LookupOutcome.EXPIRED).completeRead(Facts.COMMITTED).expectNoActions();
            BranchScript script =
                    learned(LookupOutcome.EXPIRED).completeRead(Facts.FORGOTTEN).expectNoActions();
            assertThat(script.branch().isInDoubt()).isFalse();
        }

        @Test
        void raisesNoAlertWhenALookupReturnsCommittedForABranchThatAnotherInstanceFinishedAndDeleted_P9() {
            BranchScript script = learned(LookupOutcome.COMMITTED)
                    .on(new CommitEnded(false))
                    .completeRead(Facts.FORGOTTEN)
                    .expectNoActions();
            assertThat(script.branch().isInDoubt()).isFalse();
        }

        @Test
        void unpreparedBranchIgnoresALookupThatReturnsCommitted() {
            working().on(new OutcomeLearned(LookupOutcome.COMMITTED)).expectNoActions();
        }

        private BranchScript learned(LookupOutcome outcome) {
            return prepared().on(new OutcomeLearned(outcome));
        }
    }

    @Nested
    class ExpiredTransactions {

        @Test
        void repliesExpiredWhenTheTransactionExpiresDuringARetriedRollback_P7() {
            prepared()
                    .receive(BranchScript.abort())
                    .expectActions(new BranchAction.RollBack())
                    .on(new BranchEvent.RollbackEnded())
                    .expectActions(new BranchAction.WriteTombstone())
                    .on(new HorizonPassed())
                    .on(new TombstoneEnded(TombstoneResult.KEY_HELD))
                    .expectActions(new BranchAction.RollBack())
                    .on(new BranchEvent.RollbackEnded())
                    .expectActions(expired());
        }

        @Test
        void rollsBackLiveWorkAndRepliesExpiredWhenAnUncertainPrepareHasExpired_P7() {
            BranchScript.working()
                    .receive(prepare())
                    .on(new PrepareEnded(PrepareResult.UNKNOWN))
                    .completeRead(Facts.UNREADABLE)
                    .receive(commit())
                    .completeRead(Facts.FORGOTTEN)
                    .expectActions(new BranchAction.RollBackLive())
                    .on(new BranchEvent.RollbackEnded())
                    .expectActions(expired());
        }

        @Test
        void repliesExpiredToEveryMessageForAnExpiredTransactionAndWritesNothing_P7() {
            for (Message message :
                    new Message[] {prepare(), commit(), onePhase(), BranchScript.abort(), inquire(true)}) {
                belowHorizon().receive(message).completeEmptyRead().expectActions(expired());
            }
        }

        @Test
        void repliesExpiredWhenOnlyTheResourceKnowsThatTheTransactionExpired_P7() {
            unknown().receive(prepare()).completeRead(Facts.FORGOTTEN).expectActions(expired());
        }

        @Test
        void preparedBranchRaisesAnAlertAndStaysInDoubtWhenTheTransactionExpires_P7() {
            BranchScript script = prepared()
                    .on(new HorizonPassed())
                    .completeRead(Facts.PREPARED)
                    .expectNotice(Notice.EXPIRED_IN_DOUBT);
            assertThat(script.branch().isInDoubt()).isTrue();
            script.receive(commit()).on(new CommitEnded(true)).expectActions(acknowledged());
        }

        @Test
        void rollsBackLiveWorkWithoutATombstoneWhenTheTransactionExpires_P7() {
            working()
                    .on(new HorizonPassed())
                    .expectActions(new RollBackLive())
                    .on(new RollbackEnded())
                    .expectNoActions();
        }
    }

    @Test
    void throwsOnAMessageAddressedToAnotherBranch() {
        BranchScript script = unknown();
        Message other = new Message.Abort(BranchScript.T, "bank-b", 5);
        assertThatThrownBy(() -> script.receive(other)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void throwsOnTheResultOfAnOperationThatWasNotRequested() {
        BranchScript script = working();
        assertThatThrownBy(() -> script.on(new CommitEnded(true))).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void doesNotReplyToAMessageWhileAResourceOperationIsRunning_P5() {
        working().receive(prepare()).receive(BranchScript.abort()).expectNotice(Notice.UNANSWERED);
    }

    @Test
    void ignoresACommitWithoutMembers_P5() {
        prepared().receive(commit(new String[0])).expectNotice(Notice.UNANSWERED);
    }

    @Test
    void ignoresAPeerInquiryInTwoPhaseCommit_T1() {
        working()
                .receive(new Message.Inquire(BranchScript.T, BranchScript.BANK, 5, false, "bank-b"))
                .expectNotice(Notice.UNANSWERED);
    }
}
