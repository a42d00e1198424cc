package io.assent.protocol.twophase;

import static io.assent.protocol.twophase.TwoPhaseScript.A;
import static io.assent.protocol.twophase.TwoPhaseScript.B;
import static io.assent.protocol.twophase.TwoPhaseScript.BIRTH_TERM;
import static io.assent.protocol.twophase.TwoPhaseScript.T;
import static io.assent.protocol.twophase.TwoPhaseScript.begun;
import static io.assent.protocol.twophase.TwoPhaseScript.begunWithKey;
import static io.assent.protocol.twophase.TwoPhaseScript.byName;
import static io.assent.protocol.twophase.TwoPhaseScript.committing;
import static io.assent.protocol.twophase.TwoPhaseScript.preparing;

import io.assent.protocol.AbortReason.Code;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.LogRecord;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests log results that arrive after the transaction has moved to a later phase. Records can be applied in any order
 * (rule G4), so the result of the initial ENROLL record can arrive last.
 */
@Tag("G4")
@Tag("G5")
@Tag("L7")
@Tag("D2")
class LateLogResultsTest {

    private static final String KEY = "k";
    private static final ApplyResult LATER_OWNER = new ApplyResult.OwnedBy(BIRTH_TERM + 1);
    private static final Member SOLE = new Member("a", "http://a", null, Member.DEFAULT_PROTOCOLS, true, "t", 2, null);

    /** The phases that a transaction can reach before the result of its ENROLL record arrives. */
    enum Progress {
        ACTIVE,
        PREPARING,
        DECIDING,
        DELEGATING,
        ABORT_DISPATCHED;

        TwoPhaseScript script() {
            TwoPhaseScript script = begunWithKey(KEY);
            return switch (this) {
                case ACTIVE -> script.enlist(A);
                case PREPARING -> script.enlist(A).enlist(B).commit();
                case DECIDING -> script.enlist(A.withVote(Vote.YES)).commit();
                case DELEGATING -> script.enlist(SOLE).commit();
                case ABORT_DISPATCHED -> script.enlist(A).abort();
            };
        }
    }

    static Stream<Progress> undecided() {
        return Stream.of(Progress.values());
    }

    private static TwoPhaseScript withKeyTaken(TwoPhaseScript script) {
        return script.applyExternalRecord(
                new LogRecord.Enrolled(TestIds.born(5, 1), null, 1, 2, KEY, "digest"), BIRTH_TERM);
    }

    private static void assertDropped(TwoPhaseScript script) {
        script.expectNoActions()
                .expectPhase(Phase.DROPPED)
                .expectNoOutcome()
                .expectNoPendingMessages()
                .expectRemovable();
    }

    @ParameterizedTest
    @MethodSource("undecided")
    void dropsAnUndecidedTransactionWhoseIdempotencyKeyIsTaken(Progress progress) {
        assertDropped(withKeyTaken(progress.script()).applyNextRecord());
    }

    @ParameterizedTest
    @MethodSource("undecided")
    void dropsAnUndecidedTransactionWhoseIdempotencyKeyBelongsToAnotherGroup(Progress progress) {
        assertDropped(progress.script().receiveLogResult(Known.SLOT_ELSEWHERE));
    }

    @ParameterizedTest
    @MethodSource("undecided")
    void expiresAnUndecidedTransactionThatTheLogNoLongerRetains(Progress progress) {
        progress.script()
                .receiveLogResult(Known.EXPIRED)
                .expectNoActions()
                .expectPhase(Phase.EXPIRED)
                .expectNoOutcome()
                .expectNoPendingMessages()
                .expectRemovable();
    }

    /** The log rejected the first copy of the record, and the key is free again when it applies the second (G3). */
    @ParameterizedTest
    @MethodSource("undecided")
    void sendsAbortInAnyUndecidedPhaseWhenTheLogHasAnAbortRecord(Progress progress) {
        TwoPhaseScript script = progress.script().applyExternalRecord(new LogRecord.Aborted(T), BIRTH_TERM);
        if (progress == Progress.PREPARING) {
            script.applyNextRecord().expectActions("send ABORT a", "send ABORT b");
        } else {
            script.applyNextRecord().expectActions("send ABORT a");
        }
        script.expectPhase(Phase.ABORTING).expectOutcome(Outcome.ABORTED);
    }

    @Test
    void readOnlyTransactionAbortsWithoutMessagesWhenTheLogHasAnAbortRecord() {
        begunWithKey(KEY)
                .enlist(A.withVote(Vote.READ_ONLY))
                .commit()
                .expectActions("log DECIDE")
                .applyExternalRecord(new LogRecord.Aborted(T), BIRTH_TERM)
                .applyNextRecord()
                .expectNoActions()
                .expectPhase(Phase.ABORTED)
                .expectRemovable();
    }

    private static TwoPhaseScript abortedBeforeEnrolled() {
        return begunWithKey(KEY)
                .enlist(A)
                .abort()
                .expectActions("log ABORTED")
                .applyNewestRecord()
                .expectActions("send ABORT a")
                .expectPhase(Phase.ABORTING);
    }

    @Test
    void stopsSendingAbortWhenTheLogRejectsTheIdempotencyKey() {
        assertDropped(withKeyTaken(abortedBeforeEnrolled()).applyNextRecord());
        assertDropped(abortedBeforeEnrolled().receiveLogResult(Known.SLOT_ELSEWHERE));
    }

    @Test
    void stopsSendingAbortWhenALaterLeaderOwnsTheTransaction_G5() {
        abortedBeforeEnrolled()
                .receiveLogResult(LATER_OWNER)
                .expectNoActions()
                .expectPhase(Phase.DEPOSED)
                .expectNoPendingMessages()
                .expectRemovable();
    }

    @Test
    void stopsSendingCommitWhenALaterLeaderOwnsTheTransaction_G5() {
        committing()
                .receiveHeuristic("a", HeuristicKind.ROLLBACK)
                .expectActions("log HEURISTIC a ROLLBACK")
                .receiveLogResult(LATER_OWNER)
                .expectNoActions()
                .expectPhase(Phase.DEPOSED)
                .expectNoPendingMessages()
                .expectRemovable();
    }

    @Test
    void stopsSendingOnePhaseCommitWhenALaterLeaderOwnsTheTransaction_G5() {
        delegatedBeforeEnrolled()
                .receiveLogResult(LATER_OWNER)
                .expectNoActions()
                .expectPhase(Phase.DEPOSED)
                .expectNoPendingMessages();
    }

    @Test
    void abortedTransactionExpiresWhenTheLogReturnsExpiredForItsHeuristicRecord() {
        preparing()
                .abort()
                .receiveHeuristic("a", HeuristicKind.COMMIT)
                .expectActions("log HEURISTIC a COMMIT")
                .receiveLogResult(Known.EXPIRED)
                .expectNoActions()
                .expectPhase(Phase.EXPIRED)
                .expectRemovable();
    }

    @Test
    void commitRetryWithDifferentBranchesLogsAnAbortBeforeNotifyingMembersOfALoggedTransaction() {
        begun(IntentLog.PREPARE)
                .enlist(A)
                .enlist(B)
                .commit()
                .commit(byName("a"))
                .expectActions("log ABORTED")
                .expectPhase(Phase.ABORT_DISPATCHED)
                .expectAbortReason(Code.BRANCH_MISMATCH)
                .expectNoOutcome();
    }

    // One-phase commit

    private static TwoPhaseScript delegatedBeforeEnrolled() {
        return begunWithKey(KEY)
                .enlist(SOLE)
                .commit()
                .expectActions("log ONE_PHASE")
                .applyNewestRecord()
                .expectActions("send COMMIT_ONE_PHASE a")
                .expectPhase(Phase.DELEGATED);
    }

    @Test
    void onePhaseCommitIsRemovableOnlyAfterItsOwnResultRecordIsApplied_L7() {
        delegatedBeforeEnrolled()
                .receiveOutcome("a", Outcome.COMMITTED)
                .expectActions("log ONE_PHASE_RESULT COMMITTED")
                .applyExternalRecord(new LogRecord.OnePhaseResult(T, Outcome.COMMITTED, 1), BIRTH_TERM)
                .applyNextRecord()
                .expectNoActions()
                .expectPhase(Phase.COMMITTED)
                .expectOutcome(Outcome.COMMITTED)
                .expectNotRemovable()
                .applyNextRecord()
                .expectNoActions()
                .expectRemovable();
    }

    @Test
    void dropsAnAbortedOnePhaseTransactionWhenTheLogRejectsItsIdempotencyKey() {
        TwoPhaseScript recorded = delegatedBeforeEnrolled()
                .receiveOutcome("a", Outcome.ABORTED)
                .expectActions("log ONE_PHASE_RESULT ABORTED")
                .applyExternalRecord(new LogRecord.OnePhaseResult(T, Outcome.ABORTED, 1), BIRTH_TERM);
        assertDropped(withKeyTaken(recorded).applyNextRecord());
        assertDropped(
                delegatedBeforeEnrolled().receiveOutcome("a", Outcome.ABORTED).receiveLogResult(Known.SLOT_ELSEWHERE));
    }
}
