package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.B;
import static io.assent.protocol.state.GroupFixtures.READER;
import static io.assent.protocol.state.GroupFixtures.abort;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enroll;
import static io.assent.protocol.state.GroupFixtures.forget;
import static io.assent.protocol.state.GroupFixtures.founded;
import static io.assent.protocol.state.GroupFixtures.heuristic;
import static io.assent.protocol.state.GroupFixtures.onePhase;
import static io.assent.protocol.state.GroupFixtures.onePhaseResult;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.AbortReason.Code;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.OutcomeReader.BirthTable;
import io.assent.protocol.state.OutcomeReader.Result;
import io.assent.protocol.state.OutcomeReader.Status;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the outcome that a replica reports for a transaction and for each branch. An unknown transaction, which has no
 * record in the log, is reported as aborted only if it provably cannot commit (U1 to U5).
 */
@Tag("L2")
@Tag("U1")
@Tag("U2")
@Tag("U3")
@Tag("U4")
@Tag("U5")
@Tag("Q2")
@Tag("Q4")
@Tag("D3")
class OutcomeReaderTest {

    private static final TransactionId T = TestIds.born(5, 10);
    private static final TransactionId PAXOS = TestIds.born(5, 10, Protocol.PAXOS_COMMIT);

    private final GroupState state = founded();

    private record Table(long term, long issuedSequence, Set<TransactionId> ids) implements BirthTable {
        @Override
        public boolean contains(TransactionId id) {
            return ids.contains(id);
        }
    }

    private static Table table(long term, long issued, TransactionId... ids) {
        return new Table(term, issued, Set.of(ids));
    }

    private Status status(@Nullable BirthTable table, TransactionId id) {
        return OutcomeReader.read(state, table, id).status();
    }

    // U1

    @Test
    void U1_unknownTransactionIsAbortedOnceALaterTermIsApplied() {
        state.advance(6);
        Result result = OutcomeReader.read(state, null, T);
        assertThat(result.status()).isEqualTo(Status.ABORTED);
        assertThat(result.reason()).isEqualTo(AbortReason.of(Code.PRESUMED));
    }

    @Test
    void U1_unknownTransactionOfTheCurrentTermIsPending_M2() {
        state.advance(5);
        assertThat(status(null, T)).isEqualTo(Status.PENDING);
    }

    @Test
    void U1_unknownTransactionOfAFutureTermIsPending() {
        state.advance(4);
        assertThat(status(null, T)).isEqualTo(Status.PENDING);
    }

    @Test
    void U1_transactionOfAnotherGroupIncarnationIsExpiredInsteadOfAborted() {
        state.advance(6);
        assertThat(status(null, TestIds.ofOtherIncarnation(5, 10))).isEqualTo(Status.EXPIRED);
        assertThat(status(table(5, 20), TestIds.ofOtherIncarnation(5, 10))).isEqualTo(Status.EXPIRED);
    }

    @Test
    void U1_transactionPastRetentionIsExpiredInsteadOfAborted() {
        state.apply(forget(5, 10), 6);
        assertThat(status(null, T)).isEqualTo(Status.EXPIRED);
        assertThat(status(table(5, 20), T)).isEqualTo(Status.EXPIRED);
        assertThat(status(null, TestIds.born(5, 11))).isEqualTo(Status.ABORTED);
    }

    @Test
    void U1_unknownPaxosCommitTransactionStaysPendingAfterItsTermEnds() {
        state.apply(GroupFixtures.acceptors(1, 2, 3), 5);
        state.advance(6);
        assertThat(status(null, PAXOS)).isEqualTo(Status.PENDING);
    }

    @Test
    void Q2_unknownPaxosCommitTransactionIsAbortedIfItsTermEndedWithoutAcceptors() {
        state.apply(GroupFixtures.acceptors(1, 2, 3), 4);
        state.advance(5);
        assertThat(status(null, PAXOS)).as("before the term ends").isEqualTo(Status.PENDING);
        state.advance(6);
        assertThat(status(null, PAXOS)).isEqualTo(Status.ABORTED);
    }

    @Test
    void U1_loggedUndecidedTransactionStaysPendingInLaterTerms() {
        state.apply(enroll(T, A), 5);
        state.advance(9);
        assertThat(status(null, T)).isEqualTo(Status.PENDING);
        assertThat(status(table(5, 20), T)).isEqualTo(Status.PENDING);
        assertThat(status(table(9, 20), T)).isEqualTo(Status.PENDING);
    }

    // U2

    @Test
    void U2_issuingLeaderPresumesAbortIfATransactionIsNeitherInMemoryNorInTheLog() {
        state.advance(5);
        Result result = OutcomeReader.read(state, table(5, 10), T);
        assertThat(result.status()).isEqualTo(Status.ABORTED);
        assertThat(result.reason()).isEqualTo(AbortReason.of(Code.PRESUMED));
    }

    @Test
    void U2_transactionStillInTheLeadersMemoryIsPending() {
        state.advance(5);
        assertThat(status(table(5, 10, T), T)).isEqualTo(Status.PENDING);
    }

    @Test
    void U2_leaderOfAnotherTermReportsAnUnknownTransactionAsPending() {
        state.advance(4);
        assertThat(status(table(4, 20), T)).isEqualTo(Status.PENDING);
        assertThat(status(table(6, 20), T)).isEqualTo(Status.PENDING);
    }

    @Test
    void U2_idAboveTheLeadersLastSequenceNumberIsReportedAsNeverIssued() {
        state.advance(5);
        assertThat(status(table(5, 9), T)).isEqualTo(Status.NEVER_ISSUED);
        assertThat(status(table(5, -1), TestIds.born(5, 0))).isEqualTo(Status.NEVER_ISSUED);
    }

    @Test
    void U2_issuingLeaderPresumesAbortOfAPaxosCommitTransactionOnlyIfNotInMemory() {
        state.advance(5);
        assertThat(status(table(5, 10), PAXOS)).isEqualTo(Status.ABORTED);
        assertThat(status(table(5, 10, PAXOS), PAXOS)).isEqualTo(Status.PENDING);
    }

    @Test
    void U2_transactionThatCommitsDuringTheReadIsReportedAsCommitted() {
        // The transaction moves from the leader's table to the state while the reader checks the table.
        BirthTable moving = new BirthTable() {
            @Override
            public long term() {
                return 5;
            }

            @Override
            public long issuedSequence() {
                return 10;
            }

            @Override
            public boolean contains(TransactionId id) {
                state.apply(decide(id), 5);
                return false;
            }
        };
        assertThat(status(moving, T)).isEqualTo(Status.COMMITTED);
    }

    @Test
    void U2_transactionThatBeginsDuringTheReadIsNotReportedAsAborted() {
        // The transaction begins just after the table check, so it must not look issued and already removed.
        BirthTable beginning = new BirthTable() {
            private long issued = 9;

            @Override
            public long term() {
                return 5;
            }

            @Override
            public long issuedSequence() {
                return issued;
            }

            @Override
            public boolean contains(TransactionId id) {
                issued = 10;
                return false;
            }
        };
        assertThat(status(beginning, T)).isNotEqualTo(Status.ABORTED);
    }

    // U3

    @Test
    void U3_everyReplicaReportsALoggedOutcome() {
        TransactionId unacknowledged = TestIds.born(5, 11);
        TransactionId aborted = TestIds.born(5, 12);
        TransactionId hazard = TestIds.born(5, 13);
        state.apply(decide(T, A), 5);
        state.apply(acknowledged(T, "a"), 5);
        state.apply(decide(unacknowledged, A), 5);
        state.apply(abort(aborted), 5);
        state.apply(heuristic(hazard, "a"), 5);
        for (Table table :
                new Table[] {null, table(5, 20), table(5, 20, T, unacknowledged, aborted, hazard), table(9, 0)}) {
            assertThat(status(table, T)).isEqualTo(Status.COMMITTED);
            assertThat(status(table, unacknowledged)).isEqualTo(Status.COMMITTED);
            assertThat(status(table, aborted)).isEqualTo(Status.ABORTED);
            assertThat(status(table, hazard)).isEqualTo(Status.ABORTED);
        }
    }

    @Test
    void U3_onePhaseCommitIsPendingUntilItsResultIsLogged_M14() {
        state.apply(onePhase(T), 5);
        state.advance(9);
        assertThat(status(null, T)).isEqualTo(Status.PENDING);
        assertThat(status(table(5, 20), T)).isEqualTo(Status.PENDING);
        state.apply(onePhaseResult(T, Outcome.COMMITTED), 9);
        assertThat(status(null, T)).isEqualTo(Status.COMMITTED);
    }

    // Branch lookups (L2)

    @Test
    void L2_lookupReturnsCommittedToEveryYesVoterOfACommittedTransaction() {
        for (boolean finished : new boolean[] {false, true}) {
            TransactionId id = TestIds.born(5, finished ? 1 : 2);
            state.apply(decide(id, A, B, READER), 5);
            if (finished) {
                state.apply(acknowledged(id, "a", "b"), 5);
            }
            Result result = OutcomeReader.read(state, null, id);
            assertThat(result.forBranch("a")).isEqualTo(Status.COMMITTED);
            assertThat(result.forBranch("b")).isEqualTo(Status.COMMITTED);
        }
    }

    @Test
    void L2_lookupReturnsAbortedToANonMemberOfACommittedTransaction_M18() {
        state.apply(decide(T, A), 5);
        assertThat(OutcomeReader.read(state, null, T).forBranch("stranger")).isEqualTo(Status.ABORTED);
        state.apply(acknowledged(T, "a"), 5);
        assertThat(OutcomeReader.read(state, null, T).forBranch("stranger")).isEqualTo(Status.ABORTED);
    }

    @Test
    void L2_lookupReturnsAbortedToAReadOnlyVoterOfACommittedTransaction_M15() {
        state.apply(decide(T, A, READER), 5);
        assertThat(OutcomeReader.read(state, null, T).forBranch("reader")).isEqualTo(Status.ABORTED);
        state.apply(acknowledged(T, "a"), 5);
        assertThat(OutcomeReader.read(state, null, T).forBranch("reader")).isEqualTo(Status.ABORTED);
    }

    @Test
    void L2_lookupReturnsCommittedOnlyToTheMemberOfACompletedOnePhaseCommit() {
        state.apply(onePhase(T), 5);
        assertThat(OutcomeReader.read(state, null, T).forBranch("a")).isEqualTo(Status.PENDING);
        state.apply(onePhaseResult(T, Outcome.COMMITTED), 5);
        assertThat(OutcomeReader.read(state, null, T).forBranch("a")).isEqualTo(Status.COMMITTED);
        assertThat(OutcomeReader.read(state, null, T).forBranch("b")).isEqualTo(Status.ABORTED);
    }

    @Test
    void L2_branchLookupReturnsTheStatusOfAnAbortedPendingOrExpiredTransaction() {
        state.apply(abort(T), 5);
        assertThat(OutcomeReader.read(state, null, T).forBranch("a")).isEqualTo(Status.ABORTED);
        TransactionId pending = TestIds.born(5, 11);
        assertThat(OutcomeReader.read(state, null, pending).forBranch("a")).isEqualTo(Status.PENDING);
        state.apply(forget(5, 9), 5);
        assertThat(OutcomeReader.read(state, null, TestIds.born(5, 9)).forBranch("a"))
                .isEqualTo(Status.EXPIRED);
    }

    @Test
    void branchLookupReturnsPendingForAnIdThatWasNeverIssued() {
        state.advance(5);
        assertThat(OutcomeReader.read(state, table(5, 9), T).forBranch("a")).isEqualTo(Status.PENDING);
    }
}
