package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.abort;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.adopt;
import static io.assent.protocol.state.GroupFixtures.assertFinished;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enroll;
import static io.assent.protocol.state.GroupFixtures.forget;
import static io.assent.protocol.state.GroupFixtures.founded;
import static io.assent.protocol.state.GroupFixtures.founding;
import static io.assent.protocol.state.GroupFixtures.heuristic;
import static io.assent.protocol.state.GroupFixtures.onePhase;
import static io.assent.protocol.state.GroupFixtures.resolved;
import static io.assent.protocol.state.GroupStates.finishedCount;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.ApplyResult.Known;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how outcomes expire. The horizon is the ID up to which outcomes are discarded. A FORGET record advances it, and
 * a FOUNDED record starts a new incarnation of the group.
 */
@Tag("U4")
@Tag("U5")
@Tag("1.4")
@Tag("D1")
@Tag("D2")
@Tag("D3")
class RetentionHorizonTest {

    private static final TransactionId T = TestIds.born(5, 10);
    private static final TransactionStatus EXPIRED = new TransactionStatus.Expired();

    private final GroupState state = founded();

    @Test
    void transactionAtOrBelowTheHorizonReadsAsExpired() {
        state.apply(decide(T), 5);
        assertThat(state.apply(forget(5, 10), 6)).isEqualTo(Known.APPLIED);
        assertThat(state.read(T)).isEqualTo(EXPIRED);
        assertThat(state.read(TestIds.born(5, 9))).isEqualTo(EXPIRED);
        assertThat(state.read(TestIds.born(4, 4_000_000_000L))).isEqualTo(EXPIRED);
        assertThat(state.read(TestIds.born(5, 11))).isInstanceOf(TransactionStatus.Absent.class);
        assertThat(state.read(TestIds.born(6, 0))).isInstanceOf(TransactionStatus.Absent.class);
    }

    @Test
    void dropsOutcomesUpToTheHorizonAndKeepsLaterOutcomes() {
        for (int sequence = 0; sequence < 3_000; sequence++) {
            state.apply(decide(TestIds.born(5, sequence)), 5);
        }
        state.apply(forget(5, 1_500), 5);
        assertThat(finishedCount(state)).isEqualTo(1_499);
        assertFinished(state, TestIds.born(5, 1_501), Outcome.COMMITTED);
        assertThat(state.read(TestIds.born(5, 1_500))).isEqualTo(EXPIRED);
        state.apply(forget(6, 0), 6);
        assertThat(finishedCount(state)).isZero();
    }

    @Test
    void rejectsRecordsOfAnExpiredTransaction_G1() {
        state.apply(forget(5, 10), 5);
        for (LogRecord record : new LogRecord[] {
            decide(T, A), enroll(T, A), onePhase(T), abort(T), adopt(T), acknowledged(T, "a"), heuristic(T, "a")
        }) {
            assertThat(state.apply(record, 5)).as("%s", record).isEqualTo(Known.EXPIRED);
        }
        assertThat(state.open()).isEmpty();
        assertThat(finishedCount(state)).isZero();
    }

    @Test
    void horizonNeverMovesBackwards() {
        state.apply(forget(5, 10), 5);
        state.apply(forget(4, 20), 5);
        state.apply(forget(5, 9), 5);
        assertThat(state.horizon()).isEqualTo(new Horizon(5, 10));
    }

    @Test
    void horizonDoesNotAdvancePastAnUnfinishedTransaction_I13() {
        TransactionId[] unfinished = {
            TestIds.born(5, 1), TestIds.born(5, 2), TestIds.born(5, 3), TestIds.born(5, 4), TestIds.born(5, 5)
        };
        state.apply(enroll(unfinished[0], A), 5);
        state.apply(onePhase(unfinished[1]), 5);
        state.apply(decide(unfinished[2], A), 5);
        state.apply(heuristic(unfinished[3], "a"), 5);
        state.apply(decide(unfinished[4], A), 5);
        state.apply(heuristic(unfinished[4], "a"), 5);
        LogRecord[] endings = {
            abort(unfinished[0]),
            GroupFixtures.onePhaseResult(unfinished[1], Outcome.COMMITTED),
            acknowledged(unfinished[2], "a"),
            resolved(unfinished[3], "a"),
            resolved(unfinished[4], "a")
        };
        for (int i = 0; i < unfinished.length; i++) {
            state.apply(forget(5, i + 1), 5);
            assertThat(state.horizon()).as("%d unfinished", i).isLessThan(Horizon.of(unfinished[i]));
            assertThat(state.read(unfinished[i])).isInstanceOf(TransactionStatus.Open.class);
            state.apply(endings[i], 5);
            state.apply(forget(5, i + 1), 5);
            assertThat(state.horizon()).isEqualTo(Horizon.of(unfinished[i]));
        }
    }

    @Test
    void horizonAdvancesToJustBeforeAnUnfinishedTransaction() {
        state.apply(decide(T, A), 5);
        state.apply(forget(5, 9), 5);
        assertThat(state.horizon()).isEqualTo(new Horizon(5, 9));
    }

    @Test
    void keepsOnlyTheTimestampMarksAboveTheHorizon() {
        state.apply(new LogRecord.Forgotten(Horizon.NONE, new BirthMark(100, new Horizon(5, 3))), 5);
        state.apply(new LogRecord.Forgotten(Horizon.NONE, new BirthMark(200, new Horizon(5, 6))), 5);
        assertThat(state.marks())
                .containsExactly(new BirthMark(100, new Horizon(5, 3)), new BirthMark(200, new Horizon(5, 6)));
        state.apply(new LogRecord.Forgotten(new Horizon(5, 3), new BirthMark(300, new Horizon(5, 9))), 5);
        assertThat(state.marks())
                .containsExactly(new BirthMark(200, new Horizon(5, 6)), new BirthMark(300, new Horizon(5, 9)));
    }

    @Test
    void limitsTheNumberOfTimestampMarksAndKeepsTheLatest() {
        for (int i = 0; i < 5_000; i++) {
            state.apply(new LogRecord.Forgotten(Horizon.NONE, new BirthMark(i, new Horizon(5, i))), 5);
        }
        assertThat(state.marks()).hasSizeLessThanOrEqualTo(2_048).endsWith(new BirthMark(4_999, new Horizon(5, 4_999)));
    }

    @Test
    void D3_reinitializingAGroupExpiresAllItsTransactionsAndIdempotencyKeys() {
        state.apply(decide(T, A), 5);
        state.apply(GroupFixtures.enrollWithKey("k", "d", TestIds.born(5, 11)), 5);
        state.apply(forget(5, 9), 5);
        assertThat(state.apply(founding(TestIds.INCARNATION + 1, TestIds.INCARNATION), 6))
                .isEqualTo(Known.APPLIED);
        assertThat(state.read(T)).isEqualTo(EXPIRED);
        assertThat(state.apply(decide(T, A), 6)).isEqualTo(Known.EXPIRED);
        assertThat(state.open()).isEmpty();
        assertThat(state.findByKey("k")).isNull();
        assertThat(state.horizon()).isEqualTo(Horizon.NONE);
        assertThat(state.marks()).isEmpty();
        TransactionId young = TestIds.ofOtherIncarnation(6, 0);
        assertThat(state.apply(decide(young, A), 6)).isEqualTo(Known.COMMITTED);
    }

    @Test
    void D3_rejectsAReinitializationThatDoesNotNameTheCurrentIncarnation() {
        state.apply(decide(T), 5);
        assertThat(state.apply(founding(77, 0), 6)).isEqualTo(Known.EXPIRED);
        assertThat(state.apply(founding(77, TestIds.INCARNATION + 5), 6)).isEqualTo(Known.EXPIRED);
        assertThat(state.apply(founding(TestIds.INCARNATION, 0), 6)).isEqualTo(Known.EXPIRED);
        assertFinished(state, T, Outcome.COMMITTED);
        assertThat(state.founded()).isEqualTo(founding(TestIds.INCARNATION, 0));
    }

    @Test
    void D3_transactionOfAnotherGroupReadsAsExpired() {
        GroupState other = new GroupState(TestIds.GROUP + 1);
        other.apply(founding(TestIds.INCARNATION, 0), 1);
        assertThat(other.apply(decide(T, A), 5)).isEqualTo(Known.EXPIRED);
        assertThat(other.read(T)).isEqualTo(EXPIRED);
    }

    @Test
    void U5_uninitializedReplicaReportsPendingInsteadOfExpired() {
        GroupState empty = new GroupState(TestIds.GROUP);
        assertThat(empty.read(T)).isEqualTo(new TransactionStatus.Absent(0, false));
        empty.advance(9);
        // Before FOUNDED is applied, a later term proves nothing, because the ID may be of any incarnation.
        assertThat(empty.read(T)).isEqualTo(new TransactionStatus.Absent(0, false));
        assertThat(OutcomeReader.read(empty, null, T).status()).isEqualTo(OutcomeReader.Status.PENDING);
    }

    @Test
    void finishedTransactionKeepsItsOwnMembersWhenAnotherExpires() {
        TransactionId other = TestIds.born(5, 11);
        state.apply(decide(T, GroupFixtures.READER), 5);
        state.apply(decide(other, GroupFixtures.member("x", Vote.READ_ONLY)), 5);
        assertFinished(state, T, Outcome.COMMITTED, new MemberVote("reader", Vote.READ_ONLY));
        assertFinished(state, other, Outcome.COMMITTED, new MemberVote("x", Vote.READ_ONLY));
        state.apply(forget(5, 10), 5);
        assertFinished(state, other, Outcome.COMMITTED, new MemberVote("x", Vote.READ_ONLY));
    }
}
