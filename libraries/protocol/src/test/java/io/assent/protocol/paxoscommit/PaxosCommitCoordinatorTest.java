package io.assent.protocol.paxoscommit;

import static io.assent.protocol.paxoscommit.PaxosCommitScript.BANK_A;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.BANK_B;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.TERM;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.aborting;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.begun;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.committing;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.preparing;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.promising;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.proposing;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.recovering;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.reservingRound;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.takenOver;
import static io.assent.protocol.paxoscommit.PaxosCommitScript.voted;
import static io.assent.protocol.paxoscommit.PaxosFixtures.A;
import static io.assent.protocol.paxoscommit.PaxosFixtures.B;
import static io.assent.protocol.paxoscommit.PaxosFixtures.C;
import static io.assent.protocol.paxoscommit.PaxosFixtures.T;
import static io.assent.protocol.paxoscommit.PaxosFixtures.ballot;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase1a;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Timer;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how the Paxos Commit coordinator reaches an outcome with its acceptors (sections 3.2 and 3.3, rules Q3 to Q8).
 * Acceptors are the replicas that persist the votes. A seal closes a range of transactions to new votes.
 */
@Tag("U2")
@Tag("Q3")
@Tag("Q4")
@Tag("Q8")
class PaxosCommitCoordinatorTest {

    private static final LogRecord.Learned COMMITTED = new LogRecord.Learned(
            T, List.of(BANK_A.withVote(Vote.YES), BANK_B.withVote(Vote.YES)), Outcome.COMMITTED, 1_000);
    private static final LogRecord.Learned ABORTED = new LogRecord.Learned(T, List.of(), Outcome.ABORTED, 1_000);
    private static final Member[] NO_MEMBERS = {};
    private static final AcceptorReply FORGOTTEN = new AcceptorReply.Rejected(T, AcceptorReply.Reason.FORGOTTEN);

    // The normal case (3.2)

    @Test
    void sendsCommitOnceAMajorityAcceptsAllVotesWithoutWaitingForTheLog() {
        voted().expectAcceptorRequests("accept votes of bank-a", "accept votes of bank-b")
                .exchangeWith(C)
                .expectNoActions()
                .expectNoOutcome()
                .exchangeWith(A)
                .expectActions("log LEARNED COMMITTED", "send COMMIT bank-a", "send COMMIT bank-b")
                .expectOutcome(Outcome.COMMITTED)
                .receiveAck(BANK_A)
                .receiveAck(BANK_B)
                .expectNoActions()
                .expectPhase(Phase.COMMITTING)
                .applyNextRecord()
                .expectActions("log ACKED bank-a,bank-b")
                .expectPhase(Phase.COMMITTED)
                .expectNotRemovable()
                .applyNextRecord()
                .expectRemovable();
    }

    @Test
    void commitCompletesWhenAllMembersAcknowledgeAfterTheOutcomeIsLogged() {
        committing()
                .applyNextRecord()
                .receiveAck(BANK_B)
                .expectNoActions()
                .receiveAck(BANK_A)
                .expectActions("log ACKED bank-b,bank-a")
                .expectPhase(Phase.COMMITTED);
    }

    @Test
    void commitsWhenAMajorityOfAcceptorsReportVotesReceivedDirectlyFromParticipants() {
        PaxosCommitScript script = preparing().voteDirectly(BANK_A, A, B).voteDirectly(BANK_B, A, B);
        List<CoordinatorEvent> reports = List.of(report(A), report(B));
        script.receiveHeldReplies(reports).expectPhase(Phase.COMMITTING).expectOutcome(Outcome.COMMITTED);
    }

    private static CoordinatorEvent report(AcceptorId by) {
        List<String> both = List.of("bank-a", "bank-b");
        return new CoordinatorEvent.ReplicaReplied(
                new AcceptorCall(by, new AcceptorRequest.VoteBundle(T, PaxosFixtures.PARTICIPANTS, both)),
                new AcceptorReply.VotesAccepted(T, PaxosFixtures.PARTICIPANTS, both));
    }

    @Test
    void emptyTransactionCommitsThroughTheLogWithoutAcceptors() {
        begun().commit(NO_MEMBERS)
                .expectActions("log LEARNED COMMITTED")
                .expectNoAcceptorRequests()
                .expectPhase(Phase.DECIDING)
                .expectNoOutcome()
                .applyNextRecord()
                .expectPhase(Phase.COMMITTED)
                .expectRemovable();
        begun().commit(NO_MEMBERS).applyNextRecordInTerm(TERM + 1).expectPhase(Phase.DEPOSED);
    }

    // Aborts (Q8)

    @Test
    void abortBeforePrepareNotifiesUnenlistedBranchesListedInTheRequest() {
        begun().enlist(BANK_A).abort(BANK_B).expectActions("send ABORT bank-a", "send ABORT bank-b");
        preparing().abort(PaxosCommitScript.member("bank-c")).expectNoActions().expectPhase(Phase.DECIDING);
    }

    @Test
    void abortBeforePrepareNeedsNoBallotOrLogRecord_Q8() {
        begun().abort().expectNoActions().expectPhase(Phase.ABORTED).expectRemovable();
        begun().enlist(BANK_A)
                .abort()
                .expectActions("send ABORT bank-a")
                .expectPhase(Phase.ABORTING)
                .expectOutcome(Outcome.ABORTED)
                .fireTimer()
                .expectPhase(Phase.ABORTED)
                .expectRemovable();
        begun().fireTimer().expectPhase(Phase.ABORTED);
        begun().enlist(BANK_A).fireTimer().expectPhase(Phase.ABORTING).expectAbortReason(AbortReason.Code.TIMEOUT);
        begun().commit(BANK_A, BANK_B.withVote(Vote.NO))
                .expectActions("send ABORT bank-a")
                .expectPhase(Phase.ABORTING)
                .expectAbortReason(AbortReason.Code.VOTE_NO);
        begun().commit(BANK_B.withVote(Vote.NO)).expectNoActions().expectPhase(Phase.ABORTED);
    }

    @Test
    void abortBeforePrepareCompletesWhenAllMembersHaveReplied() {
        List<Reply> last = List.of(
                new Reply.Acknowledged(T, "bank-b"),
                new Reply.Expired(T, "bank-b"),
                new Reply.Heuristic(T, "bank-b", HeuristicKind.COMMIT));
        for (Reply reply : last) {
            begun().enlist(BANK_A)
                    .enlist(BANK_B)
                    .abort()
                    .receiveAck(BANK_A)
                    .expectPhase(Phase.ABORTING)
                    .receive(reply)
                    .expectNoActions()
                    .expectPhase(Phase.ABORTED)
                    .expectRemovable();
        }
    }

    @Test
    void abortAfterPrepareIsReportedOnlyOnceAMajorityAcceptsTheAbort_Q8() {
        aborting()
                .expectActions("log LEARNED ABORTED", "send ABORT bank-b")
                .expectAbortReason(AbortReason.Code.VOTE_NO)
                .receiveAck(BANK_B)
                .expectPhase(Phase.ABORTING)
                .applyNextRecord()
                .expectPhase(Phase.ABORTED)
                .expectRemovable();
        aborting()
                .applyNextRecord()
                .receiveAck(BANK_B)
                .expectPhase(Phase.ABORTED)
                .expectRemovable();
        aborting()
                .applyNextRecord()
                .receive(new Reply.Expired(T, "bank-b"))
                .expectPhase(Phase.ABORTED)
                .expectRemovable();
        preparing()
                .abort()
                .expectNoOutcome()
                .expectAcceptorRequests("reserve round 1")
                .expectAbortReason(AbortReason.Code.INITIATOR);
        preparing()
                .fireTimer()
                .expectNoOutcome()
                .expectAcceptorRequests("reserve round 1")
                .expectAbortReason(AbortReason.Code.UNREACHABLE);
        preparing()
                .commit(BANK_A)
                .expectAcceptorRequests("reserve round 1")
                .expectAbortReason(AbortReason.Code.BRANCH_MISMATCH);
    }

    @Test
    void abortChosenByTheAcceptorsTimesOutOnlyAfterItIsLearned_L7() {
        PaxosCommitScript script = aborting();
        assertThat(script.role().timer()).isEqualTo(Timer.NONE);

        script.fireTimer().expectNotRemovable().applyNextRecord();

        assertThat(script.role().timer()).isEqualTo(Timer.ABORT_NOTICE);
        script.fireTimer().expectPhase(Phase.ABORTED).expectRemovable();
    }

    @Test
    void commitsDespiteATimeoutWhenAMajorityAlreadyAcceptedAllVotes_Q8() {
        PaxosCommitScript script = voted();
        script.sendAndHoldReplies(A);
        script.sendAndHoldReplies(B);
        script.fireTimer()
                .exchangeWith(A)
                .expectAcceptorRequests("promise ballot 3")
                .exchangeWith(A)
                .exchangeWith(C)
                .expectAcceptorRequests("accept ballot 3: {bank-a=PREPARED, bank-b=PREPARED}")
                .exchangeWith(A)
                .exchangeWith(C)
                .expectActions("log LEARNED COMMITTED", "send COMMIT bank-a", "send COMMIT bank-b")
                .expectOutcome(Outcome.COMMITTED);
    }

    @Test
    void commitsAtAnyStageOfAnAbortBallotWhenLateRepliesShowThatAMajorityAcceptedAllVotes() {
        for (int stage = 0; stage < 4; stage++) {
            PaxosCommitScript script = voted();
            List<CoordinatorEvent> a = script.sendAndHoldReplies(A);
            List<CoordinatorEvent> b = script.sendAndHoldReplies(B);
            script.fireTimer();
            // Stop while the leader reserves a round, collects promises or proposes.
            if (stage > 0) {
                script.exchangeWith(A);
            }
            if (stage > 1) {
                script.exchangeWith(A);
            }
            if (stage > 2) {
                script.exchangeWith(C);
            }
            script.receiveHeldReplies(a)
                    .expectNoOutcome()
                    .receiveHeldReplies(b)
                    .expectActions("log LEARNED COMMITTED", "send COMMIT bank-a", "send COMMIT bank-b")
                    .expectPhase(Phase.COMMITTING);
        }
    }

    @Test
    void laterRequestsCannotChangeAChosenOutcome() {
        committing().abort().expectRejected(RequestRefusal.ALREADY_COMMITTED);
        committing().commit(BANK_A).expectRejected(RequestRefusal.BRANCH_MISMATCH);
        aborting().abort().expectNoActions();
    }

    // Ballots above 0 (3.3)

    @Test
    void startsAHigherBallotWhenAnAcceptorRejectsAVote() {
        voted().givenAcceptorReceived(B, phase1a(4))
                .exchangeWith(B)
                .expectAcceptorRequests("reserve round 2")
                .exchangeWith(A)
                .expectAcceptorRequests("promise ballot 6");
    }

    @Test
    void startsANewRoundWhenALateVoteRejectionRevealsAHigherBallot() {
        for (boolean proposes : new boolean[] {false, true}) {
            PaxosCommitScript script = voted().givenAcceptorReceived(C, phase1a(5));
            List<CoordinatorEvent> late = script.sendAndHoldReplies(C);
            script.fireTimer().exchangeWith(A).expectAcceptorRequests("promise ballot 3");
            if (proposes) {
                script.exchangeWith(A).exchangeWith(B).expectAcceptorRequests("accept ballot 3: ABORTED");
            }
            script.receiveHeldReplies(late).expectNoActions().expectAcceptorRequests("reserve round 2");
        }
    }

    @Test
    void startsANewRoundWhenAPromiseReplyIsLost() {
        PaxosCommitScript script = promising();
        script.sendAndHoldReplies(B);
        script.exchangeWith(B).expectAcceptorRequests("reserve round 2");
    }

    @Test
    void startsANewRoundWhenAnAcceptorHasPromisedAHigherBallot() {
        promising().givenAcceptorReceived(B, phase1a(5)).exchangeWith(B).expectAcceptorRequests("reserve round 2");
        proposing()
                .givenAcceptorReceived(B, phase1a(5))
                .exchangeWith(B)
                .expectAcceptorRequests("reserve round 2")
                .exchangeWith(A)
                .expectAcceptorRequests("promise ballot 6");
    }

    @Test
    void abortsWhenLateRepliesShowThatAnEarlierBallotChoseAbort() {
        for (boolean again : new boolean[] {false, true}) {
            PaxosCommitScript script = proposing();
            List<CoordinatorEvent> a = script.sendAndHoldReplies(A);
            List<CoordinatorEvent> b = script.sendAndHoldReplies(B);
            script.givenAcceptorReceived(C, phase1a(5)).exchangeWith(C).expectAcceptorRequests("reserve round 2");
            if (again) {
                script.exchangeWith(A).expectAcceptorRequests("promise ballot 6");
            }
            script.receiveHeldReplies(a)
                    .expectNoOutcome()
                    .receiveHeldReplies(b)
                    .expectPhase(Phase.ABORTING)
                    .expectOutcome(Outcome.ABORTED);
        }
    }

    @Test
    void commitsWhenLateRepliesShowThatAnEarlierBallotChoseCommit() {
        for (boolean again : new boolean[] {false, true}) {
            PaxosCommitScript script = voted();
            script.sendAndHoldReplies(A);
            script.sendAndHoldReplies(B);
            script.fireTimer().exchangeWith(A).exchangeWith(A).exchangeWith(B);
            List<CoordinatorEvent> a = script.sendAndHoldReplies(A);
            List<CoordinatorEvent> b = script.sendAndHoldReplies(B);
            script.givenAcceptorReceived(C, phase1a(5)).exchangeWith(C).expectAcceptorRequests("reserve round 2");
            if (again) {
                script.exchangeWith(A).expectAcceptorRequests("promise ballot 6");
            }
            script.receiveHeldReplies(a)
                    .expectNoOutcome()
                    .receiveHeldReplies(b)
                    .expectPhase(Phase.COMMITTING)
                    .expectOutcome(Outcome.COMMITTED);
        }
    }

    @Test
    void ignoresRejectionsFromMisaddressedOrSealedAcceptors_Q1_Q6() {
        for (PaxosCommitScript script : List.of(voted(), promising(), proposing())) {
            Phase phase = script.role().phase();
            script.receiveAcceptorReply(B, new AcceptorReply.Misaddressed(B))
                    .expectNoActions()
                    .expectPhase(phase)
                    .receiveAcceptorReply(B, new AcceptorReply.Rejected(T, AcceptorReply.Reason.SEALED))
                    .expectNoActions()
                    .expectPhase(phase);
        }
    }

    @Test
    void recoveryEndsWithoutAnOutcomeWhenAnAcceptorNoLongerRetainsTheTransaction_Q6() {
        PaxosCommitScript reservingRound = recovering().receiveAcceptorReply(A, FORGOTTEN);
        PaxosCommitScript collectingPromises = recovering().exchangeWith(A).receiveAcceptorReply(C, FORGOTTEN);
        PaxosCommitScript proposing =
                recovering().exchangeWith(A).exchangeWith(A).exchangeWith(B).receiveAcceptorReply(C, FORGOTTEN);
        for (PaxosCommitScript script : List.of(reservingRound, collectingPromises, proposing)) {
            script.expectNoActions()
                    .expectPhase(Phase.EXPIRED)
                    .expectNoOutcome()
                    .expectRemovable();
        }
    }

    @Test
    void leaderIsDeposedWhenAnAcceptorNoLongerRetainsTheLeadersOwnTransaction_U2() {
        reservingRound()
                .receiveAcceptorReply(A, FORGOTTEN)
                .expectNoActions()
                .expectPhase(Phase.DEPOSED)
                .expectNoOutcome();
        for (PaxosCommitScript script : List.of(voted(), promising(), proposing())) {
            script.receiveAcceptorReply(B, FORGOTTEN)
                    .expectNoActions()
                    .expectPhase(Phase.DEPOSED)
                    .expectNoOutcome();
        }
    }

    @Test
    void abortInProgressRestartsInTheSealsBallotWhenTheTransactionIsSealed_Q6() {
        reservingRound().underSeal(ballot(9)).expectAcceptorRequests("promise ballot 9");
        promising().underSeal(ballot(9)).expectAcceptorRequests("promise ballot 9");
        proposing()
                .underSeal(ballot(9))
                .expectAcceptorRequests("promise ballot 9")
                .exchangeWith(B)
                .exchangeWith(C)
                .expectAcceptorRequests("accept ballot 9: ABORTED");
        preparing().underSeal(ballot(9)).expectPhase(Phase.PREPARING);
        committing().underSeal(ballot(9)).expectPhase(Phase.COMMITTING).expectNoAcceptorRequests();
    }

    // Another leader (table 1.3, Q4)

    @Test
    void recoveryLearnsTheMembersFromAcceptorsAndAbortsWhenAVoteIsMissing_Q4() {
        recovering()
                .voteDirectly(BANK_A, A, B)
                .commit()
                .expectRejected(RequestRefusal.ADOPTING)
                .expectAcceptorRequests("reserve round 1")
                .exchangeWith(A)
                .exchangeWith(A)
                .exchangeWith(B)
                .expectAcceptorRequests("accept ballot 3: {bank-a=PREPARED, bank-b=ABORTED}")
                .exchangeWith(B)
                .exchangeWith(C)
                .expectActions("log LEARNED ABORTED", "send ABORT bank-a", "send ABORT bank-b")
                .expectOutcome(Outcome.ABORTED)
                .expectAbortReason(AbortReason.Code.PRESUMED);
    }

    @Test
    void recoveryAbortsWhenAcceptorsHaveNoVotes_Q4() {
        recovering()
                .exchangeWith(A)
                .exchangeWith(B)
                .exchangeWith(C)
                .expectAcceptorRequests("accept ballot 3: ABORTED")
                .exchangeWith(B)
                .expectNoOutcome()
                .exchangeWith(C)
                .expectActions("log LEARNED ABORTED")
                .expectPhase(Phase.ABORTING)
                .applyNextRecord()
                .expectPhase(Phase.ABORTED)
                .expectRemovable();
    }

    @Test
    void newLeaderCompletesTransactionsWithALoggedOutcome() {
        takenOver(COMMITTED)
                .expectActions("send COMMIT bank-a", "send COMMIT bank-b")
                .expectPhase(Phase.COMMITTING)
                .receiveAck(BANK_A)
                .receiveAck(BANK_B)
                .expectActions("log ACKED bank-a,bank-b");
        takenOver(ABORTED, new LogRecord.HeuristicReported(T, "bank-a", HeuristicKind.COMMIT))
                .expectNoActions()
                .expectPhase(Phase.ABORTED)
                .expectRemovable();
        takenOver(
                        new LogRecord.Learned(T, List.of(BANK_A.withVote(Vote.YES)), Outcome.COMMITTED, 1_000),
                        new LogRecord.HeuristicReported(T, "bank-a", HeuristicKind.ROLLBACK))
                .expectActions("log ACKED bank-a")
                .expectPhase(Phase.COMMITTED);
    }

    @Test
    @Tag("L13")
    void aLostInstanceAbortsAtOnceBeforePrepareAndStartsABallotAfterIt() {
        Member open = BANK_A.withWork("token", 1);
        CoordinatorEvent lost = new CoordinatorEvent.InstanceLost(open.participant(), "Refused.", false);

        begun().enlist(open).on(lost).expectPhase(Phase.ABORTING);
        begun().commit(open, BANK_B).on(lost).expectPhase(Phase.DECIDING).expectNoOutcome();
    }

    @Test
    void repeatedCommitRequestRestoresTheFallbacksOfRecoveredMembers() {
        PaxosCommitScript script = recovering()
                .voteDirectly(BANK_A, A, B)
                .voteDirectly(BANK_B, A, B)
                .exchangeWith(A)
                .exchangeWith(A)
                .exchangeWith(B)
                .exchangeWith(A)
                .exchangeWith(B)
                .expectPhase(Phase.COMMITTING);
        Member first = script.role().members().getFirst();

        script.commit(
                        first.withFallback("http://any-a"),
                        Member.of("bank-b", "http://elsewhere").withFallback("http://any-b"))
                .applyNextRecord();

        assertThat(script.role().members()).extracting(Member::fallbackEndpoint).containsExactly("http://any-a", null);
    }
}
