package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.B;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enroll;
import static io.assent.protocol.state.GroupFixtures.forget;
import static io.assent.protocol.state.GroupFixtures.founded;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult.Known;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how the replicated state stores the outcomes of Paxos Commit transactions and each term's acceptors. */
@Tag("G4")
@Tag("Q2")
@Tag("Q3")
@Tag("Q7")
class PaxosCommitRecordsTest {

    private static final TransactionId T = TestIds.born(5, 10, Protocol.PAXOS_COMMIT);
    private static final List<Member> MEMBERS = List.of(A, B);

    private final GroupState state = founded();

    private static LogRecord learned(Outcome outcome, List<Member> members) {
        return new LogRecord.Learned(T, members, outcome, 7);
    }

    @Test
    void Q3_recordsTheOutcomeChosenByTheAcceptorsIdempotentlyInAnyTerm() {
        assertThat(state.apply(learned(Outcome.COMMITTED, MEMBERS), 9)).isEqualTo(Known.COMMITTED);
        assertThat(state.read(T)).isInstanceOfSatisfying(TransactionStatus.Open.class, open -> {
            assertThat(open.transaction().phase()).isEqualTo(OpenTransaction.Phase.COMMITTED);
            assertThat(open.transaction().members()).isEqualTo(MEMBERS);
        });
        assertThat(state.apply(learned(Outcome.COMMITTED, MEMBERS), 11)).isEqualTo(Known.COMMITTED);
        state.apply(acknowledged(T, "a"), 11);
        state.apply(acknowledged(T, "b"), 11);
        assertThat(state.read(T)).isInstanceOf(TransactionStatus.Finished.class);
        assertThat(state.apply(learned(Outcome.COMMITTED, MEMBERS), 12)).isEqualTo(Known.COMMITTED);
        assertThat(state.open()).isEmpty();
    }

    @Test
    void Q3_throwsOnConflictingOutcomesForOneTransaction() {
        state.apply(learned(Outcome.ABORTED, List.of()), 5);
        assertThat(state.read(T)).isEqualTo(new TransactionStatus.Finished(Outcome.ABORTED, List.of()));
        assertThatThrownBy(() -> state.apply(learned(Outcome.COMMITTED, MEMBERS), 5))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("Conflicting outcomes");
        GroupState other = founded();
        other.apply(learned(Outcome.COMMITTED, MEMBERS), 5);
        assertThatThrownBy(() -> other.apply(learned(Outcome.ABORTED, List.of()), 6))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void Q7_rejectsRecordsOfOtherProtocolsForAPaxosCommitTransaction() {
        List.of(
                        enroll(T, A),
                        decide(T, A, B),
                        GroupFixtures.abort(T),
                        GroupFixtures.adopt(T),
                        GroupFixtures.onePhase(T),
                        GroupFixtures.onePhaseResult(T, Outcome.COMMITTED))
                .forEach(record ->
                        assertThat(state.apply(record, 5)).as("%s", record).isEqualTo(new ApplyResult.OwnedBy(5)));
        assertThat(state.read(T)).isInstanceOf(TransactionStatus.Absent.class);
    }

    @Test
    void Q7_ignoresAPaxosOutcomeForATwoPhaseTransaction() {
        TransactionId other = TestIds.born(5, 11);
        state.apply(new LogRecord.Learned(other, MEMBERS, Outcome.COMMITTED, 7), 5);
        assertThat(state.read(other)).isInstanceOf(TransactionStatus.Absent.class);
    }

    @Test
    void G4_rejectsAnOutcomeForAnExpiredTransaction() {
        state.apply(learned(Outcome.ABORTED, List.of()), 5);
        state.apply(forget(5, 10), 5);
        assertThat(state.apply(learned(Outcome.COMMITTED, MEMBERS), 6)).isEqualTo(Known.EXPIRED);
        assertThat(state.read(T)).isInstanceOf(TransactionStatus.Expired.class);
    }

    @Test
    void Q2_keepsOnlyTheFirstAcceptorListOfATerm() {
        state.apply(GroupFixtures.acceptors(1, 2, 3), 5);
        state.apply(GroupFixtures.acceptors(4, 5, 6), 5);
        assertThat(state.acceptors().of(5))
                .isEqualTo(GroupFixtures.acceptors(1, 2, 3).acceptors());
        assertThat(state.acceptors().of(6))
                .as("a list applies only to its own term")
                .isNull();
    }

    @Test
    void Q2_acceptorListsExpireWithTheirTermsExceptForTheLatestList() {
        state.apply(GroupFixtures.acceptors(1, 2, 3), 5);
        state.apply(GroupFixtures.acceptors(1, 2, 4), 6);
        state.apply(forget(5, 900), 6);
        assertThat(state.acceptors().all())
                .as("term 5 may have later transactions")
                .containsOnlyKeys(5L, 6L);
        state.apply(forget(6, 0), 6);
        assertThat(state.acceptors().all()).containsOnlyKeys(6L);
        state.advance(9);
        state.apply(forget(9, 0), 9);
        assertThat(state.acceptors().all()).as("the latest list is kept").containsOnlyKeys(6L);
    }
}
