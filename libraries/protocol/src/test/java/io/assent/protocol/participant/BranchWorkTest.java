package io.assent.protocol.participant;

import static io.assent.protocol.participant.BranchScript.abortedInOnePhase;
import static io.assent.protocol.participant.BranchScript.acknowledged;
import static io.assent.protocol.participant.BranchScript.belowHorizon;
import static io.assent.protocol.participant.BranchScript.committed;
import static io.assent.protocol.participant.BranchScript.expired;
import static io.assent.protocol.participant.BranchScript.inquire;
import static io.assent.protocol.participant.BranchScript.onePhase;
import static io.assent.protocol.participant.BranchScript.outcome;
import static io.assent.protocol.participant.BranchScript.prepare;
import static io.assent.protocol.participant.BranchScript.prepared;
import static io.assent.protocol.participant.BranchScript.running;
import static io.assent.protocol.participant.BranchScript.state;
import static io.assent.protocol.participant.BranchScript.unknown;
import static io.assent.protocol.participant.BranchScript.voted;
import static io.assent.protocol.participant.BranchScript.votedNo;
import static io.assent.protocol.participant.BranchScript.working;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.participant.BranchAction.BeginWork;
import io.assent.protocol.participant.BranchAction.CancelUnit;
import io.assent.protocol.participant.BranchAction.CommitOnePhase;
import io.assent.protocol.participant.BranchAction.DisconnectUnit;
import io.assent.protocol.participant.BranchAction.EndAndPrepare;
import io.assent.protocol.participant.BranchAction.GrantWork;
import io.assent.protocol.participant.BranchAction.RefuseWork;
import io.assent.protocol.participant.BranchAction.ReportVote;
import io.assent.protocol.participant.BranchAction.RollBack;
import io.assent.protocol.participant.BranchAction.RollBackLive;
import io.assent.protocol.participant.BranchEvent.CommitEnded;
import io.assent.protocol.participant.BranchEvent.DeadlinePassed;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareEnded;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.RollbackEnded;
import io.assent.protocol.participant.BranchEvent.UnitEnded;
import io.assent.protocol.participant.BranchEvent.VoteRequested;
import io.assent.protocol.participant.BranchEvent.WorkAbandoned;
import io.assent.protocol.participant.BranchEvent.WorkBegan;
import io.assent.protocol.participant.BranchEvent.WorkNotBegun;
import io.assent.protocol.participant.BranchEvent.WorkRequested;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how a branch admits application work, and how it handles messages that arrive during that work. A branch is one
 * participant's part of a transaction. Its token and call count let PREPARE detect work that was lost or that the
 * initiator does not know about.
 */
@Tag("L8")
@Tag("P3")
@Tag("P5")
@Tag("P7")
@Tag("P10")
@Tag("1.5")
class BranchWorkTest {

    private static final String TOMBSTONE = "an earlier attempt or another instance already recorded its abort";
    private static final String OTHER_TOKEN =
            "the message has a different token, so an earlier branch with unprepared work was lost";
    private static final String NO_TOKEN = "the branch has a token, but the message has none";
    private static final WorkRequested NEXT_CALL = new WorkRequested(BranchScript.TOKEN, true, true);

    @Nested
    class TokenAndCallCountChecks_L8 {

        @Test
        void secondCallIncrementsTheCallCount() {
            working()
                    .on(NEXT_CALL)
                    .expectActions(new GrantWork())
                    .on(new UnitEnded(true))
                    .receive(prepare(BranchScript.TOKEN, 2))
                    .expectActions(new EndAndPrepare());
        }

        @Test
        void secondUnitOfWorkInTheSameCallKeepsTheCallCount() {
            WorkRequested sameCall = new WorkRequested(BranchScript.TOKEN, false, true);
            working()
                    .on(sameCall)
                    .expectActions(new GrantWork())
                    .on(new UnitEnded(true))
                    .receive(prepare())
                    .expectActions(new EndAndPrepare());
        }

        @Test
        void votesNoWhenTheInitiatorMissedTheResponseToACall() {
            working()
                    .on(NEXT_CALL)
                    .on(new UnitEnded(true))
                    .receive(prepare())
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo("its call count is 2, but the initiator's response count is 1"));
        }

        @Test
        void votesNoWhenPrepareHasTheTokenOfALostBranch() {
            working()
                    .receive(prepare("lost", 1))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo(OTHER_TOKEN));
        }

        @Test
        void branchWithATokenVotesNoWhenPrepareLacksTheTokenOrCallCount() {
            working()
                    .receive(prepare(null, 1))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo(NO_TOKEN));
            working()
                    .receive(prepare(BranchScript.TOKEN, null))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo("its call count is 1, but the message has no call count"));
        }

        @Test
        void onePhaseCommitAbortsWhenTheCallCountDiffers() {
            working()
                    .receive(onePhase(BranchScript.TOKEN, 2))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(abortedInOnePhase("its call count is 1, but the initiator's response count is 2"));
        }

        @Test
        void branchWithoutATokenVotesNoOnlyIfPrepareHasATokenOrAWrongCallCount() {
            durableWork().receive(prepare(null, null)).expectActions(new EndAndPrepare());
            durableWork().receive(prepare(null, 3)).expectActions(new EndAndPrepare());
            durableWork()
                    .receive(prepare(null, 2))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo("its call count is 3, but the initiator's response count is 2"));
            durableWork()
                    .receive(prepare("k", 3))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo(OTHER_TOKEN));
        }

        @Test
        void rejectsACallWithTheTokenOfALostBranch() {
            unknown().on(NEXT_CALL).expectActions(new RefuseWork(Refusal.BRANCH_LOST));
            working().on(new WorkRequested("lost", true, true)).expectActions(new RefuseWork(Refusal.BRANCH_LOST));
        }

        /** Returns a branch whose resource persists unprepared work. It has no token and has completed three calls. */
        private BranchScript durableWork() {
            return unknown()
                    .on(new WorkRequested(null, true, true))
                    .on(new WorkBegan(null, 2))
                    .expectActions(new GrantWork())
                    .on(new UnitEnded(true))
                    .expectNoActions();
        }
    }

    @Nested
    class WhileWorkIsRunning {

        @Test
        void abortCancelsRunningWorkAndIsAcknowledgedAfterTheWorkEnds() {
            running()
                    .receive(BranchScript.abort())
                    .expectActions(new CancelUnit())
                    .on(new UnitEnded(false))
                    .completeRollbackAndTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void prepareWaitsForRunningWorkToEnd_L8() {
            running()
                    .receive(prepare())
                    .expectNoActions()
                    .on(new UnitEnded(true))
                    .expectActions(new EndAndPrepare())
                    .on(new PrepareEnded(PrepareResult.PREPARED))
                    .expectActions(voted(Vote.YES));
        }

        @Test
        void onePhaseCommitWaitsForRunningWorkToEnd_L8() {
            running()
                    .receive(onePhase())
                    .expectNoActions()
                    .on(new UnitEnded(true))
                    .expectActions(new CommitOnePhase())
                    .on(new CommitEnded(true))
                    .expectActions(outcome(Outcome.COMMITTED));
        }

        @Test
        void votesNoWhenRunningWorkFailsWhilePrepareWaits_P10() {
            running()
                    .receive(prepare())
                    .expectNoActions()
                    .on(new UnitEnded(false, "a lock was not free in time"))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo(AbortTexts.WORK_FAILED + ": a lock was not free in time"));
        }

        @Test
        void cancelsWorkAndVotesNoWhenPrepareDoesNotCountTheRunningCall_L8() {
            running()
                    .receive(prepare(BranchScript.TOKEN, 0))
                    .expectActions(new CancelUnit())
                    .on(new UnitEnded(true))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo("its call count is 1, but the initiator's response count is 0"));
        }

        @Test
        void prepareFromANewLeaderReplacesAWaitingPrepare_P6() {
            running()
                    .receive(prepare())
                    .receive(BranchScript.prepareOfTerm(BranchScript.TERM + 1, BranchScript.TOKEN, 1))
                    .expectNoActions()
                    .receive(prepare())
                    .expectNotice(Notice.STALE_TERM)
                    .on(new UnitEnded(true))
                    .expectActions(new EndAndPrepare());
        }

        @Test
        @Tag("P15")
        void disconnectsWorkAndVotesNoWhenTheDeadlinePassesWhilePrepareWaits() {
            running()
                    .receive(prepare())
                    .on(new DeadlinePassed())
                    .expectActions(new DisconnectUnit(), new RollBackLive())
                    .on(new RollbackEnded())
                    .completeTombstone()
                    .expectActions(votedNo(AbortTexts.TIMED_OUT));
        }

        @Test
        void cancelsWorkAndVotesNoOnShutdownWhilePrepareWaits() {
            running()
                    .receive(prepare())
                    .on(new WorkAbandoned(BranchEvent.AbandonReason.SHUTDOWN))
                    .expectActions(new CancelUnit())
                    .on(new UnitEnded(false))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo(AbortTexts.SHUTTING_DOWN));
        }

        @Test
        @Tag("P12")
        void cancelsWorkAndLaterVotesNoWhenTheTransactionHasEnded() {
            running()
                    .on(new WorkAbandoned(BranchEvent.AbandonReason.TRANSACTION_ENDED))
                    .expectActions(new CancelUnit())
                    .on(new UnitEnded(false))
                    .completeLiveRollbackAndTombstone()
                    .expectNoActions()
                    .receive(prepare())
                    .expectActions(votedNo(AbortTexts.COORDINATOR_ABORTED));
        }

        @Test
        @Tag("P12")
        void preparedBranchIgnoresALateReportThatTheTransactionEnded() {
            BranchScript.prepared()
                    .on(new WorkAbandoned(BranchEvent.AbandonReason.TRANSACTION_ENDED))
                    .expectNoActions();
        }

        @Test
        void abortReplacesAWaitingPrepare() {
            running()
                    .receive(prepare())
                    .receive(BranchScript.abort())
                    .expectActions(new CancelUnit())
                    .on(new UnitEnded(true))
                    .completeRollbackAndTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void prepareDoesNotReplaceAWaitingAbort() {
            running()
                    .receive(BranchScript.abort())
                    .receive(prepare())
                    .expectNotice(Notice.UNANSWERED)
                    .on(new UnitEnded(true))
                    .completeRollbackAndTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void plainInquiryReturnsImmediatelyButAFencingInquiryCancelsRunningWork() {
            running().receive(inquire(false)).expectActions(state(BranchState.NOT_VOTED));
            running()
                    .receive(inquire(true))
                    .expectActions(new CancelUnit())
                    .on(new UnitEnded(true))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(state(BranchState.ABORTED));
        }

        @Test
        @Tag("P15")
        void deadlineRollsBackWithoutWaitingForRunningWork() {
            running()
                    .on(new DeadlinePassed())
                    .expectActions(new DisconnectUnit(), new RollBackLive())
                    .on(new RollbackEnded())
                    .completeTombstone()
                    .expectNoActions()
                    .on(NEXT_CALL)
                    .expectActions(new RefuseWork(Refusal.TRANSACTION_OVER))
                    .receive(prepare())
                    .expectActions(votedNo(AbortTexts.TIMED_OUT));
        }

        @Test
        @Tag("P15")
        void abortIsAcknowledgedAtTheDeadlineIfCancelledWorkNeverEnds() {
            running()
                    .receive(BranchScript.abort())
                    .expectActions(new CancelUnit())
                    .on(new DeadlinePassed())
                    .expectActions(new DisconnectUnit(), new RollBack())
                    .on(new RollbackEnded())
                    .completeTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void throwsWhenASecondUnitOfWorkStartsConcurrently() {
            BranchScript script = running();
            assertThatThrownBy(() -> script.on(NEXT_CALL)).isInstanceOf(IllegalStateException.class);
        }
    }

    @Nested
    class StartingAndEndingWork {

        @Test
        void failedUnitOfWorkRollsBackTheBranch_P10() {
            running()
                    .on(new UnitEnded(false))
                    .completeLiveRollbackAndTombstone()
                    .expectNoActions();
        }

        @Test
        void insertsTheBranchRowOnlyWhenWorkFirstWrites_P3() {
            unknown()
                    .on(new WorkRequested(null, true, false))
                    .expectActions(new BeginWork(true, false))
                    .on(new WorkBegan(BranchScript.TOKEN, 0))
                    .on(new UnitEnded(true))
                    .on(NEXT_CALL)
                    .expectActions(new BeginWork(false, true))
                    .on(new WorkBegan(null, 0))
                    .expectActions(new GrantWork())
                    .on(new UnitEnded(true))
                    .receive(prepare(BranchScript.TOKEN, 2))
                    .expectActions(new EndAndPrepare());
        }

        @Test
        void onePhaseCommitAbortsAReadOnlyBranch() {
            unknown()
                    .on(new WorkRequested(null, true, false))
                    .on(new WorkBegan(BranchScript.TOKEN, 0))
                    .on(new UnitEnded(true))
                    .receive(onePhase())
                    .completeLiveRollbackAndTombstone()
                    .expectActions(abortedInOnePhase(AbortTexts.READ_ONLY_ONE_PHASE));
        }

        @Test
        void rejectsLateWorkWhenTheResourceShowsTheBranchAbortedOrCommitted_P3() {
            workBlockedBy(Obstacle.TOMBSTONE)
                    .expectActions(new RefuseWork(Refusal.TRANSACTION_OVER))
                    .receive(prepare())
                    .expectActions(votedNo(TOMBSTONE));
            workBlockedBy(Obstacle.COMMITTED).expectActions(new RefuseWork(Refusal.TRANSACTION_OVER));
        }

        @Test
        void rejectsWorkWhenTheResourceShowsTheTransactionExpired_P7() {
            BranchScript script =
                    workBlockedBy(Obstacle.FORGOTTEN).expectActions(new RefuseWork(Refusal.TRANSACTION_OVER));
            assertThat(script.branch().belowHorizon()).isTrue();
            script.receive(prepare()).completeRead(Facts.FORGOTTEN).expectActions(expired());
        }

        @Test
        void rejectsWorkWhenAnotherInstanceHoldsTheBranch() {
            workBlockedBy(Obstacle.KEY_HELD).expectActions(new RefuseWork(Refusal.BRANCH_ELSEWHERE));
        }

        @Test
        void rejectsWorkAndKeepsNoStateWhenTheResourceFails() {
            BranchScript script = workBlockedBy(Obstacle.FAILED).expectActions(new RefuseWork(Refusal.UNAVAILABLE));
            assertThat(script.branch().mayBeDropped()).isTrue();
        }

        @Test
        void rollsBackAReadOnlyBranchWhenATombstoneBlocksItsFirstWrite() {
            unknown()
                    .on(new WorkRequested(null, true, false))
                    .on(new WorkBegan(BranchScript.TOKEN, 0))
                    .on(new UnitEnded(true))
                    .on(NEXT_CALL)
                    .on(new WorkNotBegun(Obstacle.TOMBSTONE))
                    .expectActions(new RefuseWork(Refusal.TRANSACTION_OVER), new RollBackLive())
                    .on(new RollbackEnded())
                    .completeTombstone()
                    .expectNoActions();
        }

        @Test
        void rejectsWorkOnceTheBranchIsPreparingOrTheTransactionHasEnded() {
            prepared().on(NEXT_CALL).expectActions(new RefuseWork(Refusal.BRANCH_PREPARED));
            working().receive(prepare()).on(NEXT_CALL).expectActions(new RefuseWork(Refusal.BRANCH_PREPARED));
            committed().on(NEXT_CALL).expectActions(new RefuseWork(Refusal.TRANSACTION_OVER));
            BranchScript.aborted().on(NEXT_CALL).expectActions(new RefuseWork(Refusal.TRANSACTION_OVER));
            belowHorizon()
                    .on(new WorkRequested(null, true, true))
                    .expectActions(new RefuseWork(Refusal.TRANSACTION_OVER));
            unknown()
                    .on(new DeadlinePassed())
                    .on(new WorkRequested(null, true, true))
                    .expectActions(new RefuseWork(Refusal.TRANSACTION_OVER));
        }

        private BranchScript workBlockedBy(Obstacle obstacle) {
            return unknown().on(new WorkRequested(null, true, true)).on(new WorkNotBegun(obstacle));
        }
    }

    @Nested
    class VoteBeforePrepare {

        @Test
        void reportsAnEarlyYesVoteOnlyAfterPreparing_P1() {
            BranchScript script = working()
                    .on(new VoteRequested())
                    .expectActions(new EndAndPrepare())
                    .on(new PrepareEnded(PrepareResult.PREPARED))
                    .expectActions(new ReportVote(Vote.YES));
            script.on(new VoteRequested()).expectActions(new ReportVote(Vote.YES));
        }

        @Test
        void reportsAnEarlyNoVoteWhenPrepareFails() {
            working()
                    .on(new VoteRequested())
                    .on(new PrepareEnded(PrepareResult.FAILED))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(new ReportVote(Vote.NO));
        }

        @Test
        void reportsAnEarlyYesVoteWhenStoredStateConfirmsAnUncertainPrepare() {
            working()
                    .on(new VoteRequested())
                    .on(new PrepareEnded(PrepareResult.UNKNOWN))
                    .completeRead(Facts.PREPARED)
                    .expectActions(new ReportVote(Vote.YES));
        }

        @Test
        void reportsAnEarlyNoVoteWhenThereIsNoLiveBranch() {
            unknown().on(new VoteRequested()).expectActions(new ReportVote(Vote.NO));
        }
    }
}
