package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.B;
import static io.assent.protocol.state.GroupFixtures.READER;
import static io.assent.protocol.state.GroupFixtures.abort;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.assertFinished;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.founded;
import static io.assent.protocol.state.GroupFixtures.heuristic;
import static io.assent.protocol.state.GroupFixtures.onePhase;
import static io.assent.protocol.state.GroupFixtures.onePhaseResult;
import static io.assent.protocol.state.GroupFixtures.open;
import static io.assent.protocol.state.GroupFixtures.resolved;
import static io.assent.protocol.state.GroupStates.finishedCount;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.OpenTransaction.Phase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how acknowledgements, heuristic reports and their resolutions finish a transaction in the replicated state
 * (section 0 of the rules).
 */
@Tag("G1")
@Tag("G3")
@Tag("1.9")
class TransactionCompletionTest {

    private static final TransactionId T = TestIds.born(5, 0);
    private static final MemberVote A_COMMITTED = new MemberVote("a", Vote.YES);
    private static final MemberVote B_COMMITTED = new MemberVote("b", Vote.YES);
    private static final MemberVote READER_LEFT = new MemberVote("reader", Vote.READ_ONLY);

    private final GroupState state = founded();

    @Test
    void commitFinishesWhenEveryYesVoterHasAcknowledged() {
        state.apply(decide(T, A, READER, B), 5);
        assertThat(state.apply(acknowledged(T, "b"), 5)).isEqualTo(Known.COMMITTED);
        assertThat(open(state, T).unacknowledgedMembers()).containsExactly(A);
        assertThat(state.apply(acknowledged(T, "a"), 6)).isEqualTo(Known.COMMITTED);
        assertFinished(state, T, Outcome.COMMITTED, A_COMMITTED, READER_LEFT, B_COMMITTED);
        assertThat(state.open()).isEmpty();
    }

    @Test
    void ignoresAcknowledgementsFromReadOnlyVotersAndNonMembers() {
        state.apply(decide(T, A, READER), 5);
        state.apply(acknowledged(T, "reader", "stranger"), 5);
        assertThat(open(state, T).unacknowledgedMembers()).containsExactly(A);
    }

    @Test
    void duplicateAcknowledgementHasNoEffect_G3() {
        state.apply(decide(T, A, B), 5);
        state.apply(acknowledged(T, "a"), 5);
        state.apply(acknowledged(T, "a"), 5);
        assertThat(open(state, T).acknowledged()).containsExactly("a");
        state.apply(acknowledged(T, "a", "b"), 5);
        assertThat(state.apply(acknowledged(T, "a", "b"), 5)).isEqualTo(Known.COMMITTED);
        assertFinished(state, T, Outcome.COMMITTED, A_COMMITTED, B_COMMITTED);
    }

    @Test
    void ignoresAnAcknowledgementBeforeTheDecision() {
        state.apply(GroupFixtures.enroll(T, A), 5);
        state.apply(acknowledged(T, "a"), 5);
        state.apply(decide(T, A), 5);
        assertThat(open(state, T).unacknowledgedMembers()).containsExactly(A);
    }

    @Test
    void heuristicOutcomeKeepsACommittedTransactionOpenUntilAnOperatorResolvesIt() {
        state.apply(decide(T, A), 5);
        assertThat(state.apply(heuristic(T, "a"), 5)).isEqualTo(Known.APPLIED);
        state.apply(acknowledged(T, "a"), 5);
        assertThat(open(state, T).phase()).isEqualTo(Phase.COMMITTED);
        assertThat(open(state, T).heuristics()).containsExactly(new HeuristicOutcome("a", HeuristicKind.HAZARD, false));
        assertThat(state.apply(resolved(T, "a"), 6)).isEqualTo(Known.APPLIED);
        assertFinished(state, T, Outcome.COMMITTED, A_COMMITTED);
    }

    @Test
    void heuristicReportCountsAsTheParticipantsAcknowledgement() {
        state.apply(decide(T, A, B), 5);
        state.apply(heuristic(T, "a"), 5);
        assertThat(open(state, T).unacknowledgedMembers()).containsExactly(B);
        state.apply(resolved(T, "a"), 5);
        assertThat(open(state, T).unacknowledgedMembers()).containsExactly(B);
        state.apply(acknowledged(T, "b"), 5);
        assertFinished(state, T, Outcome.COMMITTED, A_COMMITTED, B_COMMITTED);
    }

    @Test
    void G1_heuristicReportRecordsAnUnknownTransactionAsAborted() {
        assertThat(state.apply(heuristic(T, "a"), 9)).isEqualTo(Known.APPLIED);
        assertThat(open(state, T).phase()).isEqualTo(Phase.ABORTED);
        assertThat(state.apply(decide(T, A), 5)).isEqualTo(Known.ABORTED);
        state.apply(resolved(T, "a"), 9);
        assertFinished(state, T, Outcome.ABORTED);
    }

    @Test
    void G1_heuristicReportReopensAFinishedTransactionWithoutChangingItsOutcome() {
        TransactionId aborted = TestIds.born(5, 1);
        state.apply(decide(T, A, READER), 5);
        state.apply(acknowledged(T, "a"), 5);
        state.apply(abort(aborted), 5);
        state.apply(heuristic(T, "a"), 6);
        state.apply(heuristic(aborted, "b"), 6);
        assertThat(open(state, T).phase()).isEqualTo(Phase.COMMITTED);
        assertThat(MemberVote.of(open(state, T).members())).containsExactly(A_COMMITTED, READER_LEFT);
        assertThat(open(state, T).unacknowledgedMembers()).isEmpty();
        assertThat(open(state, aborted).phase()).isEqualTo(Phase.ABORTED);
        state.apply(resolved(T, "a"), 6);
        state.apply(resolved(aborted, "b"), 6);
        assertFinished(state, T, Outcome.COMMITTED, A_COMMITTED, READER_LEFT);
        assertFinished(state, aborted, Outcome.ABORTED);
        assertThat(finishedCount(state)).isEqualTo(2);
    }

    @Test
    void duplicateHeuristicReportHasNoEffect_G3() {
        state.apply(decide(T, A), 5);
        state.apply(heuristic(T, "a"), 5);
        byte[] once = GroupFixtures.snapshot(state);
        state.apply(heuristic(T, "a"), 5);
        assertThat(GroupFixtures.snapshot(state)).isEqualTo(once);
    }

    @Test
    void duplicateHeuristicReportDoesNotUndoAnOperatorsResolution() {
        state.apply(decide(T, A, B), 5);
        state.apply(heuristic(T, "a"), 5);
        state.apply(resolved(T, "a"), 5);
        state.apply(heuristic(T, "a"), 5);
        assertThat(open(state, T).heuristics()).containsExactly(new HeuristicOutcome("a", HeuristicKind.HAZARD, true));
    }

    @Test
    void transactionWithTwoHeuristicOutcomesStaysOpenUntilBothAreResolved() {
        state.apply(decide(T, A, B), 5);
        state.apply(heuristic(T, "a"), 5);
        state.apply(heuristic(T, "b"), 5);
        state.apply(resolved(T, "a"), 5);
        assertThat(open(state, T).phase()).isEqualTo(Phase.COMMITTED);
        state.apply(resolved(T, "b"), 5);
        assertFinished(state, T, Outcome.COMMITTED, A_COMMITTED, B_COMMITTED);
    }

    @Test
    void ignoresAResolutionForAParticipantWithoutAHeuristicOutcome() {
        state.apply(decide(T, A), 5);
        state.apply(heuristic(T, "a"), 5);
        state.apply(resolved(T, "b"), 5);
        assertThat(open(state, T).heuristics()).containsExactly(new HeuristicOutcome("a", HeuristicKind.HAZARD, false));
    }

    @Test
    void onePhaseCommitFinishesWithoutAnAcknowledgementAndKeepsItsMember() {
        state.apply(onePhase(T), 5);
        state.apply(onePhaseResult(T, Outcome.COMMITTED), 5);
        assertFinished(state, T, Outcome.COMMITTED, A_COMMITTED);
        assertThat(state.open()).isEmpty();
    }
}
