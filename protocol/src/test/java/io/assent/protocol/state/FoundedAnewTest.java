package io.assent.protocol.state;

import static io.assent.protocol.state.GroupScript.A;
import static io.assent.protocol.state.GroupScript.B;
import static io.assent.protocol.state.GroupScript.abort;
import static io.assent.protocol.state.GroupScript.acknowledged;
import static io.assent.protocol.state.GroupScript.assertFinished;
import static io.assent.protocol.state.GroupScript.decide;
import static io.assent.protocol.state.GroupScript.enroll;
import static io.assent.protocol.state.GroupScript.enrollUnder;
import static io.assent.protocol.state.GroupScript.forget;
import static io.assent.protocol.state.GroupScript.founded;
import static io.assent.protocol.state.GroupScript.founding;
import static io.assent.protocol.state.GroupScript.heuristic;
import static io.assent.protocol.state.GroupScript.onePhase;
import static io.assent.protocol.state.GroupScript.onePhaseResult;
import static io.assent.protocol.state.GroupScript.restored;
import static io.assent.protocol.state.GroupScript.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.assent.protocol.Births;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.OutcomeReader.Status;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A group that is founded anew from a backup knows what the backup holds, and presumes nothing of the rest (D4). */
@Tag("D4")
class FoundedAnewTest {

    private static final long NEXT = Births.INCARNATION + 100;
    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    /** Its last entry is of term 5. */
    private final GroupState state = founded();

    private static TransactionId old(long term, long sequence) {
        return Births.born(term, sequence);
    }

    private static TransactionId fresh(long term, long sequence) {
        return TransactionId.issue(
                new TransactionId.Birth(Births.GROUP, NEXT, term, sequence), Protocol.TWO_PHASE, 1, KEY);
    }

    private GroupState restoreAs() {
        state.advance(5);
        state.restoreAs(new LogRecord.Founded(NEXT, KEY, Births.INCARNATION, GroupScript.ALL_SLOTS));
        return state;
    }

    private Status told(TransactionId id) {
        return OutcomeReader.read(state, null, id).status();
    }

    @Test
    void whatHadAnOutcomeKeepsIt_D4() {
        state.apply(decide(old(5, 1), A, B), 5);
        state.apply(acknowledged(old(5, 1), "a", "b"), 5);
        state.apply(abort(old(5, 2)), 5);
        restoreAs();

        assertThat(told(old(5, 1))).isEqualTo(Status.COMMITTED);
        assertThat(told(old(5, 2))).isEqualTo(Status.ABORTED);
        assertFinished(
                state,
                old(5, 1),
                Outcome.COMMITTED,
                MemberVote.of(List.of(A, B)).toArray(MemberVote[]::new));
    }

    @Test
    void aCommitThatIsOwedIsStillOwedAndEndsAsAlways_D4() {
        state.apply(decide(old(5, 1), A, B), 5);
        state.apply(acknowledged(old(5, 1), "a"), 5);
        restoreAs();

        assertThat(GroupScript.open(state, old(5, 1)).unacknowledgedMembers()).containsExactly(B);
        assertThat(state.apply(acknowledged(old(5, 1), "b"), 6)).isEqualTo(Known.COMMITTED);
        assertThat(state.open()).isEmpty();
        assertThat(told(old(5, 1))).isEqualTo(Status.COMMITTED);
        assertThat(state.apply(heuristic(old(5, 1), "b"), 6)).isEqualTo(Known.APPLIED);
    }

    /** Its member alone knows the outcome, whatever the lost log has learned of it. */
    @Test
    void theOnlyMemberIsStillAskedForItsOutcome_D4() {
        state.apply(onePhase(old(5, 1)), 5);
        restoreAs();

        assertThat(told(old(5, 1))).isEqualTo(Status.PENDING);
        assertThat(state.apply(onePhaseResult(old(5, 1), Outcome.COMMITTED), 6)).isEqualTo(Known.COMMITTED);
    }

    /** The terms that U1 asks for are over: only D4 keeps these from being told ABORTED. */
    @ParameterizedTest
    @EnumSource(Protocol.class)
    void whatTheBackupDoesNotHoldMayHaveCommittedAfterIt_D4(Protocol protocol) {
        state.apply(GroupScript.acceptors(1, 2, 3), 5);
        restoreAs();
        state.advance(9);

        for (long term = 1; term < 12; term++) {
            TransactionId id = Births.born(term, 7, protocol);
            assertThat(told(id)).as("term %d", term).isEqualTo(Status.EXPIRED);
            assertThat(state.apply(abort(id), 9)).isEqualTo(Known.EXPIRED);
            assertThat(state.apply(decide(id, A), term)).isEqualTo(Known.EXPIRED);
        }
        assertThat(state.acceptors().all()).as("their storages are lost").isEmpty();
    }

    @Test
    void whatWasUndecidedMayHaveBeenDecidedAfterTheBackup_D4() {
        state.apply(enroll(old(5, 1), A, B), 5);
        state.apply(enrollUnder("key", "digest", old(5, 2)), 5);
        restoreAs();
        state.advance(9);

        assertThat(told(old(5, 1))).isEqualTo(Status.EXPIRED);
        assertThat(told(old(5, 2))).isEqualTo(Status.EXPIRED);
        assertThat(state.open()).isEmpty();
        // Begun once more under its key, it could have its effect twice.
        assertThat(state.apply(enrollUnder("key", "digest", fresh(6, 0)), 6))
                .isEqualTo(new ApplyResult.KeyOf(old(5, 2), true));
    }

    @Test
    void theLostClusterMayHaveUsedTheTermsThatFollow_D4() {
        restoreAs();
        state.apply(decide(fresh(6, 1), A), 6);
        state.apply(acknowledged(fresh(6, 1), "a"), 6);

        assertThat(told(fresh(6, 1))).isEqualTo(Status.COMMITTED);
        assertThat(told(old(6, 1))).isEqualTo(Status.EXPIRED);
        assertThat(state.apply(heuristic(old(6, 1), "a"), 6)).isEqualTo(Known.EXPIRED);
    }

    @Test
    void newTransactionsAreJudgedByTheirOwnTerms_U1() {
        restoreAs();
        state.advance(7);

        assertThat(told(fresh(6, 3))).isEqualTo(Status.ABORTED);
        assertThat(told(fresh(7, 3))).isEqualTo(Status.PENDING);
    }

    /** An id of an earlier incarnation sorts before all new ones, so the oldest unfinished one still holds the horizon. */
    @Test
    void theHorizonPassesOverTheBackupWhenAllOfItIsFinished_I13() {
        state.apply(decide(old(5, 1), A), 5);
        state.apply(decide(old(5, 2), A), 5);
        state.apply(acknowledged(old(5, 2), "a"), 5);
        restoreAs();
        state.apply(decide(fresh(6, 0), A), 6);

        state.apply(forget(5, 9), 6);
        assertThat(told(old(5, 2))).isEqualTo(Status.COMMITTED);
        state.apply(acknowledged(old(5, 1), "a"), 6);
        state.apply(forget(5, 9), 6);
        assertThat(told(old(5, 1))).isEqualTo(Status.EXPIRED);
        assertThat(told(old(5, 2))).isEqualTo(Status.EXPIRED);
        assertThat(told(fresh(6, 0))).isEqualTo(Status.COMMITTED);
    }

    @Test
    void aSnapshotKeepsTheEarlierIncarnationsAndTheirKeys_G2() {
        state.apply(decide(old(5, 1), A), 5);
        restoreAs();
        state.apply(decide(fresh(6, 0), A), 6);
        state.restoreAs(founding(NEXT + 1, NEXT));
        GroupState copy = restored(snapshot(state));

        assertThat(copy.earlier()).isEqualTo(state.earlier()).hasSize(2);
        assertThat(snapshot(copy)).isEqualTo(snapshot(state));
        assertThat(copy.read(old(5, 1))).isEqualTo(state.read(old(5, 1))).isInstanceOf(TransactionStatus.Open.class);
        assertThat(copy.read(fresh(6, 0))).isInstanceOf(TransactionStatus.Open.class);
        assertThat(copy.keyOf(old(9, 9))).isEqualTo(Births.KEY);
        assertThat(copy.keyOf(fresh(9, 9))).isEqualTo(KEY);
        assertThat(copy.keyOf(Births.bornElsewhere(5, 1))).isNull();
    }

    @Test
    void onlyAnIncarnationThatSortsAfterTheLastOneFollowsIt() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> state.restoreAs(founding(Births.INCARNATION - 1, Births.INCARNATION)));
        assertThatIllegalArgumentException().isThrownBy(() -> state.restoreAs(founding(NEXT, 0)));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new GroupState(Births.GROUP).restoreAs(founding(NEXT, 0)));
    }
}
