package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.B;
import static io.assent.protocol.state.GroupFixtures.abort;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.assertFinished;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enlist;
import static io.assent.protocol.state.GroupFixtures.enroll;
import static io.assent.protocol.state.GroupFixtures.enrollWithKey;
import static io.assent.protocol.state.GroupFixtures.forget;
import static io.assent.protocol.state.GroupFixtures.founded;
import static io.assent.protocol.state.GroupFixtures.founding;
import static io.assent.protocol.state.GroupFixtures.heuristic;
import static io.assent.protocol.state.GroupFixtures.onePhase;
import static io.assent.protocol.state.GroupFixtures.onePhaseResult;
import static io.assent.protocol.state.GroupFixtures.restored;
import static io.assent.protocol.state.GroupFixtures.selfEnlisted;
import static io.assent.protocol.state.GroupFixtures.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.OutcomeReader.Status;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that a group restored from a backup keeps the backup's outcomes and never presumes that another old transaction
 * aborted, because it may have committed after the backup (D4).
 */
@Tag("D4")
class RestoredGroupStateTest {

    private static final long NEXT = TestIds.INCARNATION + 100;
    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    /** The backed-up state. Its last entry has term 5 at the time of the restore. */
    private final GroupState state = founded();

    private static TransactionId old(long term, long sequence) {
        return TestIds.born(term, sequence);
    }

    private static TransactionId fresh(long term, long sequence) {
        return TransactionId.issue(
                new TransactionId.Birth(TestIds.GROUP, NEXT, term, sequence), Protocol.TWO_PHASE, 1, KEY);
    }

    private GroupState restoreAs() {
        state.advance(5);
        state.restoreAs(new LogRecord.Founded(NEXT, KEY, TestIds.INCARNATION, GroupFixtures.ALL_SLOTS));
        return state;
    }

    private Status statusOf(TransactionId id) {
        return OutcomeReader.read(state, null, id).status();
    }

    @Test
    void keepsTheOutcomesThatTheBackupContains_D4() {
        state.apply(decide(old(5, 1), A, B), 5);
        state.apply(acknowledged(old(5, 1), "a", "b"), 5);
        state.apply(abort(old(5, 2)), 5);
        restoreAs();

        assertThat(statusOf(old(5, 1))).isEqualTo(Status.COMMITTED);
        assertThat(statusOf(old(5, 2))).isEqualTo(Status.ABORTED);
        assertFinished(
                state,
                old(5, 1),
                Outcome.COMMITTED,
                MemberVote.of(List.of(A, B)).toArray(MemberVote[]::new));
    }

    @Test
    void unacknowledgedCommitStaysOpenAfterARestoreUntilAcknowledged_D4() {
        state.apply(decide(old(5, 1), A, B), 5);
        state.apply(acknowledged(old(5, 1), "a"), 5);
        restoreAs();

        assertThat(GroupFixtures.open(state, old(5, 1)).unacknowledgedMembers()).containsExactly(B);
        assertThat(state.apply(acknowledged(old(5, 1), "b"), 6)).isEqualTo(Known.COMMITTED);
        assertThat(state.open()).isEmpty();
        assertThat(statusOf(old(5, 1))).isEqualTo(Status.COMMITTED);
        assertThat(state.apply(heuristic(old(5, 1), "b"), 6)).isEqualTo(Known.APPLIED);
    }

    /** The only member decides the outcome, so the loss of later log entries does not matter. */
    @Test
    void onePhaseCommitStaysPendingAfterARestoreUntilItsResultIsRecorded_D4() {
        state.apply(onePhase(old(5, 1)), 5);
        restoreAs();

        assertThat(statusOf(old(5, 1))).isEqualTo(Status.PENDING);
        assertThat(state.apply(onePhaseResult(old(5, 1), Outcome.COMMITTED), 6)).isEqualTo(Known.COMMITTED);
    }

    /** The earlier terms have ended, so U1 would report ABORTED without D4. */
    @ParameterizedTest
    @EnumSource(Protocol.class)
    void transactionMissingFromTheBackupReadsAsExpiredInsteadOfAborted_D4(Protocol protocol) {
        state.apply(GroupFixtures.acceptors(1, 2, 3), 5);
        restoreAs();
        state.advance(9);

        for (long term = 1; term < 12; term++) {
            TransactionId id = TestIds.born(term, 7, protocol);
            assertThat(statusOf(id)).as("term %d", term).isEqualTo(Status.EXPIRED);
            assertThat(state.apply(abort(id), 9)).isEqualTo(Known.EXPIRED);
            assertThat(state.apply(decide(id, A), term)).isEqualTo(Known.EXPIRED);
        }
        assertThat(state.acceptors().all())
                .as("acceptor lists after the restore")
                .isEmpty();
    }

    @Test
    void activeTransactionWithEnlistedBranchesExpires_D4() {
        state.apply(enlist(old(5, 1), selfEnlisted("a", "k")), 5);
        restoreAs();

        assertThat(state.apply(enlist(old(5, 1), selfEnlisted("b", "k")), 5)).isEqualTo(Known.EXPIRED);
        assertThat(statusOf(old(5, 1))).isEqualTo(Status.EXPIRED);
        assertThat(state.open()).isEmpty();
    }

    @Test
    void transactionUndecidedInTheBackupExpiresButKeepsItsIdempotencyKey_D4() {
        state.apply(enroll(old(5, 1), A, B), 5);
        state.apply(enrollWithKey("key", "digest", old(5, 2)), 5);
        restoreAs();
        state.advance(9);

        assertThat(statusOf(old(5, 1))).isEqualTo(Status.EXPIRED);
        assertThat(statusOf(old(5, 2))).isEqualTo(Status.EXPIRED);
        assertThat(state.open()).isEmpty();
        // A second transaction with the same key could repeat the effects of the first.
        assertThat(state.apply(enrollWithKey("key", "digest", fresh(6, 0)), 6))
                .isEqualTo(new ApplyResult.KeyOf(old(5, 2), true));
    }

    @Test
    void idFromBeforeTheRestoreStaysExpiredWhenANewIdWithTheSameTermAndSequenceNumberCommits_D4() {
        restoreAs();
        state.apply(decide(fresh(6, 1), A), 6);
        state.apply(acknowledged(fresh(6, 1), "a"), 6);

        assertThat(statusOf(fresh(6, 1))).isEqualTo(Status.COMMITTED);
        assertThat(statusOf(old(6, 1))).isEqualTo(Status.EXPIRED);
        assertThat(state.apply(heuristic(old(6, 1), "a"), 6)).isEqualTo(Known.EXPIRED);
    }

    @Test
    void unknownTransactionBegunAfterTheRestoreReadsAsAbortedOnceItsTermEnds_U1() {
        restoreAs();
        state.advance(7);

        assertThat(statusOf(fresh(6, 3))).isEqualTo(Status.ABORTED);
        assertThat(statusOf(fresh(7, 3))).isEqualTo(Status.PENDING);
    }

    /** Restored IDs sort before all new IDs, so an unfinished restored transaction still blocks the horizon. */
    @Test
    void restoredOutcomesExpireOnlyAfterAllEarlierTransactionsHaveFinished_I13() {
        state.apply(decide(old(5, 1), A), 5);
        state.apply(decide(old(5, 2), A), 5);
        state.apply(acknowledged(old(5, 2), "a"), 5);
        restoreAs();
        state.apply(decide(fresh(6, 0), A), 6);

        state.apply(forget(5, 9), 6);
        assertThat(statusOf(old(5, 2))).isEqualTo(Status.COMMITTED);
        state.apply(acknowledged(old(5, 1), "a"), 6);
        state.apply(forget(5, 9), 6);
        assertThat(statusOf(old(5, 1))).isEqualTo(Status.EXPIRED);
        assertThat(statusOf(old(5, 2))).isEqualTo(Status.EXPIRED);
        assertThat(statusOf(fresh(6, 0))).isEqualTo(Status.COMMITTED);
    }

    @Test
    void snapshotKeepsTransactionsAndSigningKeysFromBeforeEachRestore_G2() {
        state.apply(decide(old(5, 1), A), 5);
        restoreAs();
        state.apply(decide(fresh(6, 0), A), 6);
        state.restoreAs(founding(NEXT + 1, NEXT));
        GroupState copy = restored(snapshot(state));

        assertThat(copy.earlier()).isEqualTo(state.earlier()).hasSize(2);
        assertThat(snapshot(copy)).isEqualTo(snapshot(state));
        assertThat(copy.read(old(5, 1))).isEqualTo(state.read(old(5, 1))).isInstanceOf(TransactionStatus.Open.class);
        assertThat(copy.read(fresh(6, 0))).isInstanceOf(TransactionStatus.Open.class);
        assertThat(copy.keyOf(old(9, 9))).isEqualTo(TestIds.KEY);
        assertThat(copy.keyOf(fresh(9, 9))).isEqualTo(KEY);
        assertThat(copy.keyOf(TestIds.ofOtherIncarnation(5, 1))).isNull();
    }

    @Test
    void rejectsARestoreUnlessAHigherIncarnationReplacesTheCurrentIncarnation() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> state.restoreAs(founding(TestIds.INCARNATION - 1, TestIds.INCARNATION)));
        assertThatIllegalArgumentException().isThrownBy(() -> state.restoreAs(founding(NEXT, 0)));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new GroupState(TestIds.GROUP).restoreAs(founding(NEXT, 0)));
    }
}
