package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.B;
import static io.assent.protocol.state.GroupFixtures.READER;
import static io.assent.protocol.state.GroupFixtures.abort;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.adopt;
import static io.assent.protocol.state.GroupFixtures.assertFinished;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enroll;
import static io.assent.protocol.state.GroupFixtures.enrollWithoutMembers;
import static io.assent.protocol.state.GroupFixtures.founded;
import static io.assent.protocol.state.GroupFixtures.onePhase;
import static io.assent.protocol.state.GroupFixtures.onePhaseResult;
import static io.assent.protocol.state.GroupFixtures.open;
import static io.assent.protocol.state.GroupStates.finishedCount;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.OpenTransaction.Phase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a log record applies only in a Raft term that may change its transaction (G1), and the result that each
 * record returns (G5). The term in which a transaction began owns it until a later leader adopts it.
 */
@Tag("G1")
@Tag("G5")
@Tag("D3")
class TermFenceTest {

    private static final long BIRTH = 5;
    private static final TransactionId T = TestIds.born(BIRTH, 0);

    private final GroupState state = founded();

    private ApplyResult apply(LogRecord record, long term) {
        return state.apply(record, term);
    }

    // DECIDE

    @Test
    void G1_decisionInTheOriginalTermCommitsAnUnloggedTransaction() {
        assertThat(apply(decide(T, A, READER), BIRTH)).isEqualTo(Known.COMMITTED);
        assertThat(open(state, T).phase()).isEqualTo(Phase.COMMITTED);
        assertThat(open(state, T).members()).containsExactly(A, READER);
        assertThat(open(state, T).decidedAt()).isEqualTo(3_000);
    }

    @Test
    void G1_rejectsADecisionInALaterTermForAnUnloggedTransaction() {
        assertThat(apply(decide(T, A), BIRTH + 1)).isEqualTo(Known.DEAD);
        assertThat(state.read(T)).isEqualTo(new TransactionStatus.Absent(BIRTH + 1, false));
    }

    @Test
    void G1_rejectsADecisionFromATermThatDoesNotOwnTheTransaction() {
        apply(enroll(T, A), BIRTH);
        assertThat(apply(decide(T, A), BIRTH + 1)).isEqualTo(new ApplyResult.OwnedBy(BIRTH));
        assertThat(open(state, T).phase()).isEqualTo(Phase.ENROLLED);
    }

    @Test
    void G1_rejectsTheOriginalLeadersDecisionAfterANewLeaderAdoptsTheTransaction() {
        apply(enroll(T, A), BIRTH);
        apply(adopt(T), BIRTH + 1);
        assertThat(apply(decide(T, A), BIRTH)).isEqualTo(new ApplyResult.OwnedBy(BIRTH + 1));
        assertThat(open(state, T).phase()).isEqualTo(Phase.ENROLLED);
    }

    @Test
    void G1_newLeaderCanCommitATransactionAfterAdoptingIt() {
        apply(enroll(T, A), BIRTH);
        apply(adopt(T), BIRTH + 2);
        assertThat(apply(decide(T, A), BIRTH + 2)).isEqualTo(Known.COMMITTED);
    }

    @Test
    void G1_commitWithOnlyReadOnlyVotesFinishesImmediatelyAndKeepsItsMembers() {
        assertThat(apply(decide(T, READER), BIRTH)).isEqualTo(Known.COMMITTED);
        assertFinished(state, T, Outcome.COMMITTED, new MemberVote("reader", Vote.READ_ONLY));
    }

    @Test
    void G1_commitWithoutMembersFinishesImmediately() {
        assertThat(apply(decide(T), BIRTH)).isEqualTo(Known.COMMITTED);
        assertFinished(state, T, Outcome.COMMITTED);
    }

    @Test
    void G1_secondDecisionDoesNotChangeTheMembers() {
        apply(decide(T, A), BIRTH);
        assertThat(apply(decide(T, A, B), BIRTH)).isEqualTo(Known.COMMITTED);
        assertThat(open(state, T).members()).containsExactly(A);
    }

    @Test
    void G1_secondEnrollRecordDoesNotChangeRecordedMembers() {
        apply(enroll(T, A), BIRTH);
        apply(enroll(T, A, B), BIRTH);
        assertThat(open(state, T).members()).containsExactly(A);
    }

    @Test
    void G1_secondEnrollRecordSetsTheMembersIfTheFirstHadNone() {
        apply(enrollWithoutMembers(T), BIRTH);
        assertThat(apply(enroll(T, A), BIRTH)).isEqualTo(Known.APPLIED);
        apply(enrollWithoutMembers(T), BIRTH);
        assertThat(open(state, T).members()).containsExactly(A);
    }

    // ENROLL, ONE_PHASE

    @Test
    void G1_rejectsAnEnrollRecordInALaterTermForAnUnloggedTransaction() {
        assertThat(apply(enroll(T, A), BIRTH + 1)).isEqualTo(Known.DEAD);
        assertThat(state.open()).isEmpty();
    }

    @Test
    void G1_enrollRecordStoresTheOwningTermBeginTimeAndDeadline() {
        assertThat(apply(enroll(T, A), BIRTH)).isEqualTo(Known.APPLIED);
        assertThat(open(state, T).owner()).isEqualTo(BIRTH);
        assertThat(open(state, T).createdAt()).isEqualTo(1_000);
        assertThat(open(state, T).deadline()).isEqualTo(2_000);
    }

    @Test
    void G1_rejectsTheOriginalLeadersEnrollRecordAfterANewLeaderAdoptsTheTransaction() {
        apply(enrollWithoutMembers(T), BIRTH);
        apply(adopt(T), BIRTH + 1);
        assertThat(apply(enroll(T, A), BIRTH)).isEqualTo(new ApplyResult.OwnedBy(BIRTH + 1));
        assertThat(open(state, T).members()).isNull();
    }

    @Test
    void G1_rejectsAOnePhaseCommitFromATermThatDoesNotOwnTheTransaction() {
        assertThat(apply(onePhase(T), BIRTH + 1)).isEqualTo(Known.DEAD);
        apply(enroll(T, A), BIRTH);
        assertThat(apply(onePhase(T), BIRTH + 1)).isEqualTo(new ApplyResult.OwnedBy(BIRTH));
        assertThat(open(state, T).phase()).isEqualTo(Phase.ENROLLED);
    }

    @Test
    void G1_pendingOnePhaseCommitCannotBeDecidedAbortedOrAdopted() {
        assertThat(apply(onePhase(T), BIRTH)).isEqualTo(Known.ONE_PHASE);
        for (LogRecord record : new LogRecord[] {decide(T, A), enroll(T, B), onePhase(T), abort(T), adopt(T)}) {
            assertThat(apply(record, BIRTH)).as("%s", record).isEqualTo(Known.ONE_PHASE);
            assertThat(apply(record, BIRTH + 1)).as("%s", record).isEqualTo(Known.ONE_PHASE);
        }
        assertThat(open(state, T).phase()).isEqualTo(Phase.ONE_PHASE);
        assertThat(open(state, T).owner()).isEqualTo(BIRTH);
    }

    @Test
    void G1_acceptsTheFirstOnePhaseResultInAnyTermAndIgnoresASecond() {
        apply(onePhase(T), BIRTH);
        assertThat(apply(onePhaseResult(T, Outcome.COMMITTED), BIRTH + 7)).isEqualTo(Known.COMMITTED);
        assertFinished(state, T, Outcome.COMMITTED, new MemberVote("a", Vote.YES));
        assertThat(apply(onePhaseResult(T, Outcome.ABORTED), BIRTH + 8)).isEqualTo(Known.COMMITTED);
        assertFinished(state, T, Outcome.COMMITTED, new MemberVote("a", Vote.YES));
    }

    @Test
    void G1_abortedOnePhaseResultFinishesTheTransaction() {
        apply(onePhase(T), BIRTH);
        assertThat(apply(onePhaseResult(T, Outcome.ABORTED), BIRTH + 1)).isEqualTo(Known.ABORTED);
        assertFinished(state, T, Outcome.ABORTED);
    }

    @Test
    void G1_rejectsAOnePhaseResultWithoutAPendingOnePhaseCommit() {
        apply(enroll(T, A), BIRTH);
        assertThat(apply(onePhaseResult(T, Outcome.COMMITTED), BIRTH + 1)).isEqualTo(new ApplyResult.OwnedBy(BIRTH));
        assertThat(apply(onePhaseResult(TestIds.born(BIRTH, 1), Outcome.COMMITTED), BIRTH + 1))
                .isEqualTo(Known.DEAD);
        assertThat(open(state, T).phase()).isEqualTo(Phase.ENROLLED);
    }

    // ABORTED

    @Test
    void G1_abortOfAnUnloggedTransactionInItsOriginalTermPreventsALaterCommit_M19() {
        assertThat(apply(abort(T), BIRTH)).isEqualTo(Known.ABORTED);
        assertThat(apply(decide(T, A), BIRTH)).isEqualTo(Known.ABORTED);
        assertThat(apply(enroll(T, A), BIRTH)).isEqualTo(Known.ABORTED);
        assertFinished(state, T, Outcome.ABORTED);
    }

    @Test
    void G1_abortOfAnUnloggedTransactionInALaterTermStoresNothing() {
        assertThat(apply(abort(T), BIRTH + 1)).isEqualTo(Known.DEAD);
        assertThat(state.read(T)).isInstanceOf(TransactionStatus.Absent.class);
    }

    @Test
    void G1_owningOrLaterTermCanAbortAnUndecidedTransaction() {
        for (long later : new long[] {0, 1, 9}) {
            TransactionId id = TestIds.born(BIRTH, 10 + later);
            apply(enroll(id, A), BIRTH);
            assertThat(apply(abort(id), BIRTH + later)).isEqualTo(Known.ABORTED);
            assertFinished(state, id, Outcome.ABORTED);
        }
    }

    @Test
    void G1_rejectsAnAbortFromATermBeforeTheOwningTerm() {
        apply(enroll(T, A), BIRTH);
        apply(adopt(T), BIRTH + 2);
        assertThat(apply(abort(T), BIRTH)).isEqualTo(new ApplyResult.OwnedBy(BIRTH + 2));
        assertThat(apply(abort(T), BIRTH + 1)).isEqualTo(new ApplyResult.OwnedBy(BIRTH + 2));
        assertThat(open(state, T).phase()).isEqualTo(Phase.ENROLLED);
    }

    @Test
    void G1_abortDoesNotUndoACommit() {
        apply(decide(T, A), BIRTH);
        assertThat(apply(abort(T), BIRTH)).isEqualTo(Known.COMMITTED);
        assertThat(apply(abort(T), BIRTH + 1)).isEqualTo(Known.COMMITTED);
        apply(acknowledged(T, "a"), BIRTH);
        assertThat(apply(abort(T), BIRTH)).isEqualTo(Known.COMMITTED);
        assertFinished(state, T, Outcome.COMMITTED, new MemberVote("a", Vote.YES));
    }

    // ADOPT

    @Test
    void G1_adoptionTransfersOwnershipToTheLaterTerm() {
        apply(enroll(T, A), BIRTH);
        assertThat(apply(adopt(T), BIRTH + 3)).isEqualTo(Known.APPLIED);
        assertThat(open(state, T).owner()).isEqualTo(BIRTH + 3);
        assertThat(open(state, T).members()).containsExactly(A);
    }

    @Test
    void G1_duplicateAdoptionHasNoEffect_G3() {
        apply(enroll(T, A), BIRTH);
        apply(adopt(T), BIRTH + 3);
        assertThat(apply(adopt(T), BIRTH + 3)).isEqualTo(Known.APPLIED);
        assertThat(open(state, T).owner()).isEqualTo(BIRTH + 3);
    }

    @Test
    void G1_rejectsAnAdoptionFromATermBeforeTheOwningTerm() {
        apply(enroll(T, A), BIRTH);
        apply(adopt(T), BIRTH + 3);
        assertThat(apply(adopt(T), BIRTH + 2)).isEqualTo(new ApplyResult.OwnedBy(BIRTH + 3));
        assertThat(open(state, T).owner()).isEqualTo(BIRTH + 3);
    }

    @Test
    void G1_rejectsAdoptionOfAnUnloggedOrDecidedTransaction() {
        assertThat(apply(adopt(T), BIRTH + 1)).isEqualTo(Known.DEAD);
        apply(decide(T, A), BIRTH);
        assertThat(apply(adopt(T), BIRTH + 1)).isEqualTo(Known.COMMITTED);
        assertThat(open(state, T).owner()).isEqualTo(BIRTH);
    }

    // G5

    @Test
    void G5_rejectedDecisionReturnsTheOwningTermInsteadOfImplyingAnAbort_M20() {
        apply(enroll(T, A), BIRTH);
        apply(adopt(T), BIRTH + 1);
        for (long term : new long[] {BIRTH, BIRTH + 2}) {
            assertThat(apply(decide(T, A), term)).isEqualTo(new ApplyResult.OwnedBy(BIRTH + 1));
        }
    }

    @Test
    void G5_rejectsRecordsOfAnotherGroupIncarnationAsExpired() {
        TransactionId other = TestIds.ofOtherIncarnation(BIRTH, 0);
        for (LogRecord record : new LogRecord[] {
            decide(other, A),
            enroll(other, A),
            onePhase(other),
            abort(other),
            adopt(other),
            onePhaseResult(other, Outcome.COMMITTED),
            acknowledged(other, "a"),
            GroupFixtures.heuristic(other, "a"),
            GroupFixtures.resolved(other, "a")
        }) {
            assertThat(apply(record, BIRTH)).as("%s", record).isEqualTo(Known.EXPIRED);
        }
        assertThat(state.open()).isEmpty();
        assertThat(finishedCount(state)).isZero();
    }

    @Test
    void lastTermAdvancesEvenForARejectedRecordAndNeverDecreases() {
        apply(decide(T, A), BIRTH + 4);
        assertThat(state.lastTerm()).isEqualTo(BIRTH + 4);
        state.advance(BIRTH + 6);
        assertThat(state.lastTerm()).isEqualTo(BIRTH + 6);
        state.advance(BIRTH);
        assertThat(state.lastTerm()).isEqualTo(BIRTH + 6);
    }
}
