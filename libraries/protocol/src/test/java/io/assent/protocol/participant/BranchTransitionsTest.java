package io.assent.protocol.participant;

import static io.assent.protocol.participant.BranchScript.aborted;
import static io.assent.protocol.participant.BranchScript.abortedInOnePhase;
import static io.assent.protocol.participant.BranchScript.acknowledged;
import static io.assent.protocol.participant.BranchScript.commit;
import static io.assent.protocol.participant.BranchScript.committed;
import static io.assent.protocol.participant.BranchScript.heuristic;
import static io.assent.protocol.participant.BranchScript.inquire;
import static io.assent.protocol.participant.BranchScript.onePhase;
import static io.assent.protocol.participant.BranchScript.outcome;
import static io.assent.protocol.participant.BranchScript.prepare;
import static io.assent.protocol.participant.BranchScript.prepared;
import static io.assent.protocol.participant.BranchScript.recovered;
import static io.assent.protocol.participant.BranchScript.runningReadOnly;
import static io.assent.protocol.participant.BranchScript.state;
import static io.assent.protocol.participant.BranchScript.unknown;
import static io.assent.protocol.participant.BranchScript.voted;
import static io.assent.protocol.participant.BranchScript.votedNo;
import static io.assent.protocol.participant.BranchScript.votedNoButPrepared;
import static io.assent.protocol.participant.BranchScript.working;
import static io.assent.protocol.participant.BranchScript.workingReadOnly;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.participant.BranchAction.CommitOnePhase;
import io.assent.protocol.participant.BranchAction.CommitPrepared;
import io.assent.protocol.participant.BranchAction.EndAndPrepare;
import io.assent.protocol.participant.BranchAction.ReadFacts;
import io.assent.protocol.participant.BranchAction.RollBackLive;
import io.assent.protocol.participant.BranchEvent.CommitEnded;
import io.assent.protocol.participant.BranchEvent.DeadlinePassed;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.PrepareEnded;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how a branch, one participant's part of a transaction, handles each coordinator message in each state (table
 * 1.7 of the rules). A live branch has work that is not yet prepared. A fencing inquiry asks for the branch's state and
 * aborts the branch if it has not voted.
 */
@Tag("L8")
@Tag("P1")
@Tag("P2")
@Tag("P4")
@Tag("P11")
@Tag("1.7")
class BranchTransitionsTest {

    private static final String OTHER_TOKEN =
            "the message has a different token, so an earlier branch with unprepared work was lost";
    private static final String NOT_KNOWN =
            "it was prepared before a restart, so its token and call count are no longer known";
    private static final String TOMBSTONE = "an earlier attempt or another instance already recorded its abort";

    @Nested
    class NotVoted {

        @Test
        void prepareOfAnUnknownBranchPersistsAnAbortBeforeVotingNo() {
            unknown()
                    .receive(prepare())
                    .completeEmptyRead()
                    .completeTombstone()
                    .expectActions(votedNo(AbortTexts.NO_LIVE_BRANCH));
        }

        @Test
        void commitOfAnUnknownBranchReportsAHeuristicHazardAfterThreeEmptyReads_P4() {
            unknown()
                    .receive(commit())
                    .completeEmptyRead()
                    .expectActions(new ReadFacts(true))
                    .on(FactsRead.of(Facts.NONE))
                    .expectActions(new ReadFacts(true))
                    .on(FactsRead.of(Facts.NONE))
                    .expectActions(
                            heuristic(HeuristicKind.HAZARD),
                            new BranchAction.ReportNotice(Notice.COMMIT_WITHOUT_FACTS));
        }

        @Test
        void onePhaseCommitOfAnUnknownBranchPersistsAnAbortBeforeReplying() {
            unknown()
                    .receive(onePhase())
                    .completeEmptyRead()
                    .completeTombstone()
                    .expectActions(abortedInOnePhase(AbortTexts.NO_LIVE_BRANCH));
        }

        @Test
        void abortOfAnUnknownBranchIsPersistedBeforeItIsAcknowledged() {
            unknown()
                    .receive(BranchScript.abort())
                    .completeEmptyRead()
                    .completeRollbackAndTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void inquiryAboutAnUnknownBranchReturnsNotVotedAndWritesNothing() {
            unknown().receive(inquire(false)).completeEmptyRead().expectActions(state(BranchState.NOT_VOTED));
        }

        @Test
        void fencingInquiryAboutAnUnknownBranchPersistsAnAbortBeforeReplying() {
            unknown()
                    .receive(inquire(true))
                    .completeEmptyRead()
                    .completeTombstone()
                    .expectActions(state(BranchState.ABORTED));
        }

        @Test
        void deadlineDoesNotAffectAnUnknownBranch() {
            unknown().on(new DeadlinePassed()).expectNoActions();
        }
    }

    @Nested
    class Working {

        @Test
        void liveBranchPreparesBeforeVotingYes_P1() {
            BranchScript script = working()
                    .receive(prepare())
                    .expectActions(new EndAndPrepare())
                    .on(new PrepareEnded(PrepareResult.PREPARED))
                    .expectActions(voted(Vote.YES));
            assertThat(script.branch().isInDoubt()).isTrue();
        }

        @Test
        void failedPrepareRollsBackAndPersistsTheAbortBeforeVotingNo_P1() {
            working()
                    .receive(prepare())
                    .expectActions(new EndAndPrepare())
                    .on(new PrepareEnded(PrepareResult.FAILED))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo(AbortTexts.PREPARE_FAILED));
            working()
                    .receive(prepare())
                    .on(new PrepareEnded(PrepareResult.FAILED, "the disk is full"))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(votedNo(AbortTexts.PREPARE_FAILED + ": the disk is full"));
        }

        @Test
        void branchWithoutChangesVotesReadOnlyAndCanBeDropped() {
            BranchScript script = working()
                    .receive(prepare())
                    .expectActions(new EndAndPrepare())
                    .on(new PrepareEnded(PrepareResult.READ_ONLY))
                    .expectActions(voted(Vote.READ_ONLY));
            assertThat(script.branch().mayBeDropped()).isTrue();
            script.receive(prepare())
                    .completeEmptyRead()
                    .completeTombstone()
                    .expectActions(votedNo(AbortTexts.NO_LIVE_BRANCH));
        }

        @Test
        void commitBeforeTheVoteRaisesAnAlertAndGetsNoReply_P11() {
            working().receive(commit()).expectNotice(Notice.COMMIT_BEFORE_VOTE);
        }

        @Test
        void commitRollsBackALateReadOnlyCallAndIsAcknowledgedOnceTheStoredBranchHasCommitted_P11() {
            // A delayed duplicate of a read-only call opened a second branch, which has no branch row.
            BranchScript script = workingReadOnly()
                    .receive(commit())
                    .expectActions(new RollBackLive())
                    .on(new BranchEvent.RollbackEnded())
                    .completeRead(Facts.COMMITTED)
                    .expectActions(acknowledged());
            assertThat(script.branch().mayBeDropped()).isTrue();

            workingReadOnly()
                    .receive(commit())
                    .expectActions(new RollBackLive())
                    .on(new BranchEvent.RollbackEnded())
                    .completeRead(Facts.PREPARED)
                    .expectActions(new CommitPrepared())
                    .on(new CommitEnded(true))
                    .expectActions(acknowledged());
        }

        @Test
        void commitAfterALateReadOnlyCallWritesNoTombstone_P4() {
            workingReadOnly()
                    .receive(commit())
                    .expectActions(new RollBackLive())
                    .on(new BranchEvent.RollbackEnded())
                    .completeEmptyRead()
                    .expectActions(new ReadFacts(true));
        }

        @Test
        void commitGetsNoReplyWhileALateReadOnlyCallRuns() {
            runningReadOnly().receive(commit()).expectNotice(Notice.UNANSWERED);
        }

        @Test
        void onePhaseCommitCommitsALiveBranchWithoutPreparing() {
            working()
                    .receive(onePhase())
                    .expectActions(new CommitOnePhase())
                    .on(new CommitEnded(true))
                    .expectActions(outcome(Outcome.COMMITTED));
        }

        @Test
        void liveBranchRollsBackAndPersistsAnAbortBeforeAcknowledging_P2() {
            working()
                    .receive(BranchScript.abort())
                    .completeRollbackAndTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void inquiryAboutALiveBranchReturnsNotVoted() {
            working().receive(inquire(false)).expectActions(state(BranchState.NOT_VOTED));
        }

        @Test
        void fencingInquiryRollsBackALiveBranchAndReturnsAborted() {
            working()
                    .receive(inquire(true))
                    .completeLiveRollbackAndTombstone()
                    .expectActions(state(BranchState.ABORTED));
        }

        @Test
        void deadlineRollsBackALiveBranch() {
            working()
                    .on(new DeadlinePassed())
                    .completeLiveRollbackAndTombstone()
                    .expectNoActions();
        }

        @Test
        void votesNoAfterARestartLosesTheLiveBranch() {
            unknown()
                    .receive(prepare())
                    .completeEmptyRead()
                    .completeTombstone()
                    .expectActions(votedNo(AbortTexts.NO_LIVE_BRANCH));
        }
    }

    @Nested
    class Prepared {

        @Test
        void preparedBranchRepeatsItsYesVote() {
            prepared().receive(prepare()).expectActions(voted(Vote.YES));
        }

        @Test
        void votesNoButStaysPreparedWhenPrepareHasADifferentToken_L8() {
            BranchScript script =
                    prepared().receive(prepare("other", 1)).expectActions(votedNoButPrepared(OTHER_TOKEN));
            assertThat(script.branch().isInDoubt()).isTrue();
        }

        @Test
        void recoveredBranchVotesNoWhenItCannotVerifyTheTokenOrCallCount_L8() {
            BranchScript script = recovered().receive(prepare()).expectActions(votedNoButPrepared(NOT_KNOWN));
            assertThat(script.branch().isInDoubt()).isTrue();
            recovered().receive(prepare(null, 1)).expectActions(votedNoButPrepared(NOT_KNOWN));
        }

        @Test
        void recoveredBranchVotesNoEvenIfPrepareHasNoTokenOrCallCount_L8() {
            recovered().receive(prepare(null, null)).expectActions(votedNoButPrepared(NOT_KNOWN));
        }

        @Test
        void recoveredBranchRepeatsYesWhenItsTokenAndCallCountWerePersisted_L8() {
            unknown()
                    .receive(prepare())
                    .expectActions(new ReadFacts(false))
                    .on(new FactsRead(Facts.PREPARED, BranchScript.TOKEN, 1, List.of()))
                    .expectActions(voted(Vote.YES));
        }

        @Test
        void preparedBranchCommitsBeforeAcknowledging() {
            prepared()
                    .receive(commit())
                    .expectActions(new CommitPrepared())
                    .on(new CommitEnded(true))
                    .expectActions(acknowledged());
        }

        @Test
        void rollsBackWhenCommitDoesNotListTheBranchAsAMember_L2() {
            prepared()
                    .receive(commit("bank-b", "bank-c"))
                    .completeRollbackAndTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void onePhaseCommitWithAMatchingTokenCommitsAPreparedBranch() {
            prepared()
                    .receive(onePhase())
                    .expectActions(new CommitPrepared())
                    .on(new CommitEnded(true))
                    .expectActions(outcome(Outcome.COMMITTED));
        }

        @Test
        void onePhaseCommitWithAWrongOrUnverifiableTokenRollsBackAPreparedBranch_L8() {
            prepared()
                    .receive(onePhase("other", 1))
                    .completeRollbackAndTombstone()
                    .expectActions(abortedInOnePhase(OTHER_TOKEN));
            recovered().receive(onePhase()).completeRollbackAndTombstone().expectActions(abortedInOnePhase(NOT_KNOWN));
        }

        @Test
        void preparedBranchRollsBackAndPersistsAnAbortBeforeAcknowledging_P2() {
            prepared()
                    .receive(BranchScript.abort())
                    .completeRollbackAndTombstone()
                    .expectActions(acknowledged());
        }

        @Test
        void preparedBranchReportsPreparedEvenToAFencingInquiry() {
            prepared().receive(inquire(false)).expectActions(state(BranchState.PREPARED));
            prepared().receive(inquire(true)).expectActions(state(BranchState.PREPARED));
        }

        @Test
        void preparedBranchStaysInDoubtAfterTheDeadline() {
            BranchScript script = prepared().on(new DeadlinePassed()).expectNoActions();
            assertThat(script.branch().isInDoubt()).isTrue();
        }

        @Test
        void recoversAPreparedBranchFromStoredStateAfterARestart() {
            assertThat(recovered().branch().isInDoubt()).isTrue();
            BranchScript script = unknown().receive(inquire(true)).completeRead(Facts.PREPARED);
            script.expectActions(state(BranchState.PREPARED));
        }
    }

    @Nested
    class Committed {

        @Test
        void committedBranchDoesNotReplyToPrepare() {
            committed().receive(prepare()).expectNotice(Notice.LATE_PREPARE);
        }

        @Test
        void committedBranchAcknowledgesARepeatedCommit() {
            committed().receive(commit()).expectActions(acknowledged());
            unknown().receive(commit()).completeRead(Facts.COMMITTED).expectActions(acknowledged());
        }

        @Test
        void committedBranchRepliesCommittedToOnePhaseCommit() {
            committed().receive(onePhase()).expectActions(outcome(Outcome.COMMITTED));
        }

        @Test
        void abortOfACommittedBranchReportsAHeuristicCommitAndRaisesAnAlert_P11() {
            BranchAction alert = new BranchAction.ReportNotice(Notice.ABORT_AFTER_COMMIT);
            committed().receive(BranchScript.abort()).expectActions(heuristic(HeuristicKind.COMMIT), alert);
        }

        @Test
        void inquiryAboutACommittedBranchReturnsCommitted() {
            committed().receive(inquire(false)).expectActions(state(BranchState.COMMITTED));
            committed().receive(inquire(true)).expectActions(state(BranchState.COMMITTED));
        }

        @Test
        void deadlineDoesNotAffectACommittedBranch() {
            committed().on(new DeadlinePassed()).expectNoActions();
        }
    }

    @Nested
    class Aborted {

        @Test
        void abortedBranchVotesNo() {
            aborted().receive(prepare()).expectActions(votedNo(AbortTexts.COORDINATOR_ABORTED));
            unknown().receive(prepare()).completeRead(Facts.ABORTED).expectActions(votedNo(TOMBSTONE));
        }

        @Test
        void commitOfAnAbortedBranchReportsAHeuristicRollbackAndRaisesAnAlert_P11() {
            BranchAction alert = new BranchAction.ReportNotice(Notice.COMMIT_AFTER_ABORT);
            aborted().receive(commit()).expectActions(heuristic(HeuristicKind.ROLLBACK), alert);
        }

        @Test
        void abortedBranchRepliesAbortedToOnePhaseCommit() {
            aborted().receive(onePhase()).expectActions(abortedInOnePhase(AbortTexts.COORDINATOR_ABORTED));
        }

        @Test
        void abortedBranchAcknowledgesARepeatedAbort() {
            aborted().receive(BranchScript.abort()).expectActions(acknowledged());
        }

        @Test
        void inquiryAboutAnAbortedBranchReturnsAborted() {
            aborted().receive(inquire(false)).expectActions(state(BranchState.ABORTED));
            aborted().receive(inquire(true)).expectActions(state(BranchState.ABORTED));
        }

        @Test
        void deadlineDoesNotAffectAnAbortedBranch() {
            aborted().on(new DeadlinePassed()).expectNoActions();
        }
    }
}
