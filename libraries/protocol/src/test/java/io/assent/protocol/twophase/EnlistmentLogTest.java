package io.assent.protocol.twophase;

import static io.assent.protocol.twophase.TwoPhaseScript.A;
import static io.assent.protocol.twophase.TwoPhaseScript.B;
import static io.assent.protocol.twophase.TwoPhaseScript.DEADLINE;
import static io.assent.protocol.twophase.TwoPhaseScript.T;
import static io.assent.protocol.twophase.TwoPhaseScript.begun;
import static io.assent.protocol.twophase.TwoPhaseScript.begunWithKey;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.AbortReason.Code;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TestIds;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests when a leader logs the branches that have enlisted themselves, and how a later leader continues with them. */
@Tag("L9")
@Tag("L12")
class EnlistmentLogTest {

    private static final Member SELF_A = A.withWork("ka", 0);
    private static final Member SELF_B = B.withWork("kb", 0);

    /** Returns the branch as the initiator lists it after one response. */
    private static CommitMember listed(Member branch) {
        return CommitMember.of(branch.withWork(branch.token(), 1));
    }

    private static TwoPhaseScript keyed() {
        return begunWithKey("key").applyNextRecord();
    }

    private static TwoPhaseScript adopt(TwoPhaseScript earlier) {
        return earlier.changeLeader()
                .expectActions("log ADOPT")
                .applyNextRecord()
                .expectPhase(Phase.ACTIVE);
    }

    private static TwoPhaseScript adoptedWithBothBranches() {
        return adopt(keyed().enlist(SELF_A).applyNextRecord().enlist(SELF_B).applyNextRecord());
    }

    // Enlistment

    @Test
    void logsNothingForATransactionThatIsNotInTheLog() {
        begun(IntentLog.PREPARE).enlist(SELF_A).expectAccepted().expectNoActions();
    }

    @Test
    void logsASelfEnlistedBranchWithoutItsVoteIfTheTransactionIsInTheLog() {
        for (TwoPhaseScript script : List.of(keyed(), begun(IntentLog.BEGIN).applyNextRecord())) {
            assertThat(script.enlist(SELF_A.withVote(Vote.YES)).record())
                    .isEqualTo(new LogRecord.Enlisted(T, List.of(SELF_A), 1_000, DEADLINE));
            script.applyNextRecord().expectNoActions().expectPhase(Phase.ACTIVE);
        }
    }

    /** The first request may still be waiting for its record. */
    @Test
    void logsARepeatedEnlistmentAgain() {
        keyed().enlist(SELF_A).expectActions("log ENLIST a").enlist(SELF_A).expectActions("log ENLIST a");
    }

    @Test
    void doesNotLogARejectedEnlistment() {
        keyed().enlist(SELF_A)
                .enlist(A.withWork("other", 0))
                .expectRejected(RequestRefusal.BRANCH_CONFLICT)
                .expectNoActions();
    }

    /** The initiator can change such a branch without a record, so a later leader would restore outdated values. */
    @Test
    void neverLogsABranchThatTheInitiatorHasEnlisted() {
        keyed().enlist(A).expectNoActions().enlist(SELF_B).expectActions("log ENLIST b");
    }

    @Test
    void lateRecordDoesNotDisturbTheCommit() {
        keyed().enlist(SELF_A)
                .commit(CommitMember.of(A.withWork("ka", 1).withVote(Vote.YES)))
                .expectActions("log DECIDE")
                .applyNewestRecord()
                .expectActions("send COMMIT a")
                .applyNextRecord()
                .expectNoActions()
                .expectOutcome(Outcome.COMMITTED);
    }

    // A branch that only its caller has enlisted

    @Test
    void expectedBranchTakesItsEndpointFromTheCommitRequestOfAnyLeader() {
        for (TwoPhaseScript script : List.of(
                begun().enlist(SELF_A.asExpected()).enlist(SELF_A.asExpected()),
                adopt(keyed().enlist(SELF_A.asExpected()).applyNextRecord()))) {
            assertThat(script.role().members()).noneMatch(script.role()::dependsOnInstanceOf);
            assertThat(script.commit(listed(SELF_A))
                            .expectPhase(Phase.PREPARING)
                            .role()
                            .members())
                    .containsExactly(A.withWork("ka", 1));
        }
    }

    @Test
    void commitRequestWithoutAnExpectedBranchAbortsAndSendsItNothing() {
        for (TwoPhaseScript script : List.of(
                begun().enlist(SELF_A.asExpected()).commit(),
                begun().enlist(SELF_A.asExpected()).commit(listed(SELF_B)),
                begun().enlist(SELF_A.asExpected()).commit(listed(A.withWork("other", 0))))) {
            script.expectNoActions().expectPhase(Phase.ABORTED).expectAbortReason(AbortReason.Code.BRANCH_MISMATCH);
        }
        adopt(keyed().enlist(SELF_A.asExpected()).applyNextRecord())
                .commit(listed(SELF_B))
                .applyNextRecord()
                .expectPhase(Phase.ABORTED);
    }

    @Test
    void ownEnlistmentOfABranchPrevailsOverItsCallers() {
        assertThat(begun().enlist(SELF_A.asExpected())
                        .enlist(SELF_A)
                        .enlist(SELF_A.asExpected())
                        .expectAccepted()
                        .enlist(A.withWork("other", 0).asExpected())
                        .expectRejected(RequestRefusal.BRANCH_CONFLICT)
                        .role()
                        .members())
                .containsExactly(SELF_A);
    }

    // A planned change of leader

    @Test
    void passesOnAnActiveTransactionWithItsSelfEnlistedBranches() {
        adopt(begun().enlist(SELF_A)
                        .enlist(SELF_B)
                        .handOver()
                        .expectActions("log ENLIST a,b")
                        .applyNextRecord())
                .expectMembers(SELF_A, SELF_B);
    }

    @Test
    void passesOnAnAdoptedTransactionWithoutAFurtherRecord() {
        adopt(adoptedWithBothBranches().handOver().expectNoActions()).expectMembers(SELF_A, SELF_B);
    }

    @Test
    void cannotPassOnABranchThatTheInitiatorHasEnlisted() {
        assertThat(begun().enlist(SELF_A).enlist(B).role().handOver()).isNull();
    }

    @Test
    void enlistmentAfterAFailedHandoverRepeatsTheEarlierBranches_G4() {
        adopt(begun().enlist(SELF_A)
                        .handOver()
                        .enlist(SELF_B)
                        .expectActions("log ENLIST a,b")
                        .applyNewestRecord())
                .expectMembers(SELF_A, SELF_B);
    }

    @Test
    void abortAfterAFailedHandoverWaitsForTheLog() {
        begun().enlist(SELF_A).handOver().abort().expectActions("log ABORTED").expectNoOutcome();
    }

    // The later leader

    @Test
    void laterLeaderCommitsIfTheRequestListsEveryBranch() {
        adoptedWithBothBranches()
                .commit(listed(SELF_A), listed(SELF_B))
                .expectActions("log ENROLL with members", "send PREPARE a", "send PREPARE b")
                .applyNextRecord()
                .receiveVote("a", Vote.YES)
                .receiveVote("b", Vote.YES)
                .applyNextRecord()
                .expectOutcome(Outcome.COMMITTED);
    }

    @Test
    void laterLeaderAbortsEveryBranchIfTheRequestOmitsOne() {
        adoptedWithBothBranches()
                .commit(listed(SELF_A))
                .expectAbortReason(Code.BRANCH_MISMATCH)
                .applyNextRecord()
                .expectActions("send ABORT a", "send ABORT b");
    }

    @Test
    void laterLeaderRejectsAnotherTokenForABranch() {
        adoptedWithBothBranches()
                .enlist(B.withWork("restarted", 0))
                .expectRejected(RequestRefusal.BRANCH_CONFLICT)
                .commit(listed(SELF_A), listed(B.withWork("restarted", 0)))
                .expectAbortReason(Code.BRANCH_MISMATCH);
    }

    @Test
    void laterLeaderKnowsTheTokenOfABranchThatTheInitiatorHadEnlistedWithoutOne() {
        adopt(keyed().enlist(A).enlist(SELF_B).applyNextRecord().enlist(SELF_A).applyNextRecord())
                .commit(listed(A.withWork("restarted", 0)), listed(SELF_B))
                .expectAbortReason(Code.BRANCH_MISMATCH);
    }

    @Test
    void laterLeaderAbortsARequestWithoutABranchList() {
        adoptedWithBothBranches().commit().expectAbortReason(Code.COORDINATOR_LOST);
    }

    @Test
    void laterLeaderLogsFurtherEnlistments() {
        adopt(adopt(keyed().enlist(SELF_A).applyNextRecord())
                        .enlist(SELF_B)
                        .expectActions("log ENLIST a,b")
                        .applyNextRecord())
                .expectMembers(SELF_A, SELF_B);
    }

    @Test
    void placeholderInALogOfClusterVersion3MakesALeaderAbort() {
        GroupState state = new GroupState(TestIds.GROUP);
        state.apply(new LogRecord.Founded(TestIds.INCARNATION, TestIds.KEY, 0, List.of()), 1);
        state.apply(
                new LogRecord.Enrolled(
                        T, List.of(A.withWork("none", 0).withVote(Vote.NO)), 1_000, DEADLINE, null, null),
                T.birthTerm());
        Origin origin = new Origin(T, T.birthTerm() + 1, IntentLog.OFF, 1_000, DEADLINE, null, null);

        Step step = TwoPhaseCoordinator.takeOver(state.open(T), origin);

        assertThat(step.append()).singleElement().isInstanceOf(LogRecord.Aborted.class);
        assertThat(step.next().reason().code()).isEqualTo(Code.COORDINATOR_LOST);
    }
}
