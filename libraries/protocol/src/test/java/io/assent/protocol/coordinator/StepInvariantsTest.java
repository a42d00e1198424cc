package io.assent.protocol.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.twophase.TwoPhaseCoordinator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the run-time checks with steps that the state machines never take. */
class StepInvariantsTest {

    private static final TransactionId ID = TestIds.born(5, 0);
    private static final Member A = Member.of("a", "http://a").withVote(Vote.YES);
    private static final Member B = Member.of("b", "http://b").withVote(Vote.YES);

    private final CoordinatorRole preparing = state(Phase.PREPARING, null);
    private final CoordinatorRole deciding = state(Phase.DECIDING, null);
    private final CoordinatorRole committing = state(Phase.COMMITTING, Known.COMMITTED);
    private final CoordinatorRole aborting = state(Phase.ABORTING, Known.ABORTED);

    private static CoordinatorRole state(Phase phase, @Nullable Known applied) {
        Origin origin = new Origin(ID, 5, IntentLog.OFF, 0, 30_000, null, null);
        return new TwoPhaseCoordinator(
                origin, phase, List.of(A, B), true, false, false, false, applied, null, 0, Acknowledgements.NONE);
    }

    private static void assertViolates(
            String invariant, CoordinatorRole before, CoordinatorRole next, LogRecord.OfTransaction... records) {
        assertThatIllegalStateException()
                .isThrownBy(() -> Step.between(before, next, List.of(records), null))
                .withMessageContainingAll(invariant, ID.toString());
    }

    @Test
    void rejectsAChangeOfTheOutcome() {
        assertViolates("I2", committing, aborting);
        assertViolates("I2", aborting, committing);
    }

    @Test
    void rejectsASecondDecision() {
        assertViolates("I2", aborting, deciding, new LogRecord.Decided(ID, List.of(A, B), 1));
        assertViolates("I2", aborting, state(Phase.DELEGATING, null), new LogRecord.OnePhase(ID, A, 0, 1));
        assertViolates("I2", deciding, state(Phase.ABORT_DISPATCHED, null), new LogRecord.Aborted(ID));
    }

    @Test
    void rejectsACommitWithoutTheVoteOfEveryMember() {
        for (List<Member> members :
                List.of(List.of(A), List.of(A, B.withVote(null)), List.of(A, B.withVote(Vote.NO)))) {
            assertViolates("I3", preparing, deciding, new LogRecord.Decided(ID, members, 1));
            assertViolates("I3", preparing, committing, new LogRecord.Learned(ID, members, Outcome.COMMITTED, 1));
        }
    }

    @Test
    void rejectsAOnePhaseCommitWithTwoMembers() {
        assertViolates("I1", preparing, state(Phase.DELEGATING, null), new LogRecord.OnePhase(ID, A, 0, 1));
    }

    @Test
    void rejectsARecordThatContradictsTheReportedOutcome() {
        assertViolates("I6", deciding, committing, new LogRecord.Learned(ID, List.of(), Outcome.ABORTED, 1));
    }

    @Test
    void rejectsAMessageThatTheOutcomeDoesNotJustify() {
        assertViolates("I7", preparing, state(Phase.DECIDING, Known.COMMITTED));
        Step abort = new Step(deciding, List.of(), aborting.pendingMessages(), null);
        assertThatIllegalStateException()
                .isThrownBy(new StepInvariants(preparing, abort)::check)
                .withMessageContaining("I7");
    }

    @Test
    void followsTheLogIfAOnePhaseMemberHasReportedBothOutcomes() {
        LogRecord.OnePhaseResult reported = new LogRecord.OnePhaseResult(ID, Outcome.ABORTED, 1);

        Step step = state(Phase.RECORDING, Known.ABORTED)
                .on(new CoordinatorEvent.Applied(reported, Known.COMMITTED, null), 1);

        assertThat(step.next().outcome()).isEqualTo(Outcome.COMMITTED);
    }
}
