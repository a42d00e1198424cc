package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.acceptors;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.forget;
import static io.assent.protocol.state.GroupFixtures.founding;
import static io.assent.protocol.state.GroupFixtures.restored;
import static io.assent.protocol.state.GroupFixtures.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.OutcomeReader.Status;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how the floor affects the reported outcome of Paxos Commit transactions. The floor is the ID up to which every
 * commit is in the log, so acceptors can delete their records. Each test starts with transaction 1 committed and the
 * floor at transaction 3, which has no log record.
 */
@Tag("U6")
class PaxosCommitFloorTest {

    private static final long TERM = 5;
    private static final TransactionId COMMITTED = TestIds.born(TERM, 1, Protocol.PAXOS_COMMIT);
    private static final TransactionId ABSENT = TestIds.born(TERM, 3, Protocol.PAXOS_COMMIT);
    private static final TransactionId ABOVE = TestIds.born(TERM, 4, Protocol.PAXOS_COMMIT);

    private final GroupState state = GroupFixtures.founded();

    @BeforeEach
    void settle() {
        state.apply(new LogRecord.Version(ClusterVersion.MINIMUM), TERM);
        state.apply(acceptors(1, 2, 3), TERM);
        state.apply(commit(COMMITTED), TERM);
        state.apply(new LogRecord.Settled(Horizon.of(ABSENT)), TERM);
    }

    private static LogRecord commit(TransactionId id) {
        return new LogRecord.Learned(id, List.of(A), Outcome.COMMITTED, 1);
    }

    private static List<Status> outcomes(GroupState state) {
        return List.of(COMMITTED, ABSENT, ABOVE).stream()
                .map(id -> OutcomeReader.read(state, null, id).status())
                .toList();
    }

    @Test
    void unknownTransactionUpToTheFloorReadsAsAbortedAndACommitStaysCommitted() {
        assertThat(outcomes(state)).containsExactly(Status.COMMITTED, Status.ABORTED, Status.PENDING);
        state.apply(acknowledged(COMMITTED, "a"), TERM);
        assertThat(outcomes(state)).containsExactly(Status.COMMITTED, Status.ABORTED, Status.PENDING);
    }

    @Test
    void unknownTwoPhaseTransactionBelowTheFloorStaysPending() {
        assertThat(OutcomeReader.read(state, null, TestIds.born(TERM, 2)).status())
                .isEqualTo(Status.PENDING);
    }

    @Test
    void advancingTheRetentionHorizonPastTheFloorExpiresOutcomesAndRaisesTheFloor() {
        state.apply(acknowledged(COMMITTED, "a"), TERM);
        state.apply(forget(TERM, 4), TERM);
        assertThat(outcomes(state)).containsOnly(Status.EXPIRED);
        assertThat(state.floor()).isEqualTo(Horizon.of(ABOVE));
    }

    @Test
    void neitherAnOlderRecordNorADeposedLeaderMovesTheFloor() {
        state.apply(new LogRecord.Settled(Horizon.of(COMMITTED)), TERM);
        state.apply(List.of(new LogRecord.Settled(Horizon.of(ABOVE))), TERM, TERM + 1);
        assertThat(state.floor()).isEqualTo(Horizon.of(ABSENT));
    }

    @Test
    void newCommitAtTheFloorThrowsButADuplicateCommitIsAccepted() {
        assertThat(state.apply(commit(COMMITTED), TERM)).isEqualTo(ApplyResult.Known.COMMITTED);
        assertThatIllegalStateException()
                .isThrownBy(() -> state.apply(commit(ABSENT), TERM))
                .withMessageContaining("Conflicting outcomes");
    }

    @Test
    void aSnapshotKeepsTheFloor() {
        assertThat(outcomes(restored(snapshot(state))))
                .containsExactly(Status.COMMITTED, Status.ABORTED, Status.PENDING);
    }

    @Test
    void restoringABackupResetsTheFloorAndReportsUnknownTransactionsAsExpired() {
        state.restoreAs(founding(TestIds.INCARNATION + 1, TestIds.INCARNATION));
        assertThat(state.floor()).isEqualTo(Horizon.NONE);
        assertThat(outcomes(state)).containsExactly(Status.COMMITTED, Status.EXPIRED, Status.EXPIRED);
    }

    @Test
    void aGroupThatIsInitializedAgainStartsWithoutAFloor() {
        state.apply(founding(TestIds.INCARNATION + 1, TestIds.INCARNATION), TERM);
        assertThat(state.floor()).isEqualTo(Horizon.NONE);
    }
}
