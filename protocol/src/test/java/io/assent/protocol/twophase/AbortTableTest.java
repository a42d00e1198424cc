package io.assent.protocol.twophase;

import static io.assent.protocol.twophase.CoordinatorScript.A;
import static io.assent.protocol.twophase.CoordinatorScript.B;
import static io.assent.protocol.twophase.CoordinatorScript.BIRTH_TERM;
import static io.assent.protocol.twophase.CoordinatorScript.T;
import static io.assent.protocol.twophase.CoordinatorScript.begun;
import static io.assent.protocol.twophase.CoordinatorScript.preparing;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Timer;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Table 1.2, row by row: a transaction that aborts. */
@Tag("G5")
@Tag("1.2")
class AbortTableTest {

    @Test
    void table12_abortingNotDispatchedIsOverWhenAllAcknowledged() {
        preparing()
                .abort()
                .acknowledges("a")
                .does()
                .mayLeave(false)
                .acknowledges("b")
                .does()
                .is(Phase.ABORTED)
                .mayLeave(true);
    }

    @Test
    void table12_anAbortIsToldToWhoIsNamedAndNotEnlisted() {
        begun().enlist(A)
                .abort(A, B.withVote(Vote.READ_ONLY))
                .does("send ABORT a", "send ABORT b")
                .acknowledges("b")
                .acknowledges("a")
                .is(Phase.ABORTED)
                .mayLeave(true);
        preparing()
                .abort(Member.of("c", "http://c"))
                .does("send ABORT a", "send ABORT b", "send ABORT c")
                .is(Phase.ABORTING);
    }

    @Test
    void table12_aMissingVoteIsExplainedByWhatIsKnownOfItsMember() {
        assertThat(preparing().timer().role().reason())
                .isEqualTo(
                        AbortReason.ofBranch(AbortReason.Code.UNREACHABLE, "a", "No vote arrived before the deadline"));
        assertThat(preparing().timer(Map.of("b", "It answered 404.")).role().reason())
                .isEqualTo(AbortReason.ofBranch(
                        AbortReason.Code.UNREACHABLE, "b", "No vote arrived before the deadline. It answered 404."));
    }

    @Test
    void table12_whatAnAbortNamesWronglyDoesNotStopIt() {
        CommitMember without = new CommitMember("c", null, null, null, false, null, null, null);
        CommitMember elsewhere = CommitMember.of(Member.of("a", "http://elsewhere"));
        CommitMember twice = CommitMember.of(B);
        assertThat(CommitMember.membersToNotify(List.of(A), List.of(without, elsewhere, twice, twice)))
                .containsExactly(A, B);
    }

    @Test
    void table12_whoIsOnlyNamedInAnAbortNeverBecomesAMember() {
        CoordinatorScript script = begun(IntentLog.BEGIN)
                .enlist(A.withVote(Vote.YES))
                .abort(B)
                .does("log ABORTED")
                .elsewhere(new LogRecord.Decided(T, List.of(A.withVote(Vote.READ_ONLY)), 1), BIRTH_TERM)
                .logApplies()
                .tells(Outcome.COMMITTED);
        assertThat(script.role().members()).extracting(Member::participant).containsExactly("a");
    }

    @Test
    void table12_abortingIsBestEffortAndEndsWhenItsTimeIsOver() {
        CoordinatorScript script = preparing().abort().acknowledges("a");
        assertThat(script.role().timer()).isEqualTo(Timer.ABORT_NOTICE);
        script.timer()
                .does()
                .is(Phase.ABORTED)
                .mayLeave(true)
                .tells(Outcome.ABORTED)
                .owes();
    }

    @Test
    void table12_abortingAbsentParticipantsAreToldAgainUntilThen() {
        preparing().abort().acknowledges("a").owes("ABORT b");
    }

    @Test
    void table12_anExpiredReplyToAbortIsTheEndOfTheMatter() {
        preparing()
                .abort()
                .hears(new Reply.Expired(T, "a"))
                .owes("ABORT b")
                .hears(new Reply.Expired(T, "b"))
                .is(Phase.ABORTED);
    }

    @Test
    void table12_abortingDispatchedWritesFirstAndSaysNothing_M26() {
        begun(IntentLog.PREPARE)
                .enlist(A)
                .enlist(B)
                .commit()
                .votes("a", Vote.NO)
                .does("log ABORTED")
                .is(Phase.ABORT_DISPATCHED)
                .tells(null)
                .owes()
                .mayLeave(false);
    }

    private static CoordinatorScript abortDispatched() {
        return begun(IntentLog.PREPARE)
                .enlist(A)
                .enlist(B)
                .commit()
                .does("log ENROLL with members", "send PREPARE a", "send PREPARE b")
                .logApplies()
                .does()
                .abort()
                .does("log ABORTED");
    }

    @Test
    void table12_abortingAppliedTellsAbort() {
        abortDispatched()
                .logApplies()
                .does("send ABORT a", "send ABORT b")
                .is(Phase.ABORTING)
                .tells(Outcome.ABORTED);
    }

    @Test
    void table12_abortingDispatchedEndsWhenItsTimeIsOverToo() {
        abortDispatched()
                .logApplies()
                .timer()
                .does()
                .is(Phase.ABORTED)
                .mayLeave(true)
                .owes();
    }

    @Test
    void table12_abortingFindsCommittedAndObeys() {
        List<Member> decided = List.of(A.withVote(Vote.YES), B.withVote(Vote.YES));
        abortDispatched()
                .elsewhere(new LogRecord.Decided(T, decided, 1), BIRTH_TERM)
                .logApplies()
                .does("send COMMIT a", "send COMMIT b")
                .is(Phase.COMMITTING)
                .tells(Outcome.COMMITTED);
    }

    @Test
    void table12_abortingFindsOnePhaseAndAsksTheMember() {
        abortDispatched()
                .elsewhere(new LogRecord.OnePhase(T, A, 1, 2), BIRTH_TERM)
                .logApplies()
                .does("send INQUIRE with fence a")
                .is(Phase.DELEGATED)
                .tells(null);
    }

    @Test
    void table12_abortingFindsItDeadAndTellsAbort() {
        begun(IntentLog.PREPARE)
                .enlist(A)
                .enlist(B)
                .commit()
                .abort()
                .logAppliesInTerm(BIRTH_TERM + 1)
                .does("send ABORT a", "send ABORT b")
                .logAppliesInTerm(BIRTH_TERM + 1)
                .does()
                .is(Phase.ABORTING);
    }

    @Test
    void table12_abortingFindsItExpiredAndSendsNothing() {
        abortDispatched()
                .logAnswers(Known.EXPIRED)
                .does()
                .is(Phase.EXPIRED)
                .tells(null)
                .owes();
    }

    @Test
    void table12_abortingFindsItOwnedByAnotherAndSaysNothing_G5() {
        abortDispatched()
                .elsewhere(new LogRecord.Adopted(T), BIRTH_TERM + 1)
                .logApplies()
                .does()
                .is(Phase.DEPOSED)
                .tells(null)
                .owes();
    }

    @Test
    void table12_abortDispatchedIgnoresVotesTimersAndRequests() {
        abortDispatched()
                .votes("a", Vote.YES)
                .votes("b", Vote.YES)
                .does()
                .timer()
                .does()
                .abort()
                .accepts()
                .does()
                .commit()
                .accepts()
                .does()
                .is(Phase.ABORT_DISPATCHED);
    }
}
