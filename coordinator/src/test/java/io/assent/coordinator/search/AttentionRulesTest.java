package io.assent.coordinator.search;

import static io.assent.coordinator.search.SampleTransactions.NOW;
import static io.assent.coordinator.search.SampleTransactions.URL;
import static io.assent.coordinator.search.SampleTransactions.branch;
import static io.assent.coordinator.search.SampleTransactions.transaction;
import static io.assent.coordinator.search.SampleTransactions.waiting;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Log.Role;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Situation.Waits;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.leader.Transaction.State;
import io.assent.coordinator.search.Attention.Code;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.state.HeuristicOutcome;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which transactions are flagged for an operator's attention, and with which cause and remedy. */
class AttentionRulesTest {

    private static final String REFUSED = "Its endpoint " + URL + " refused the connection (12 tries).";

    private static AttentionRules rules(Map<String, String> obstacles, Role second, Role third) {
        List<Log.Replica> replicas = List.of(replica("n1", Role.LEADER), replica("n2", second), replica("n3", third));
        return new AttentionRules(NOW, obstacles, replicas, Set.of("n3"));
    }

    private static Log.Replica replica(String node, Role role) {
        return new Log.Replica(node, node + "_1", role, null, null);
    }

    private static final AttentionRules HEALTHY = rules(Map.of(), Role.FOLLOWER, Role.FOLLOWER);
    private static final AttentionRules REFUSING = rules(Map.of(URL, REFUSED), Role.FOLLOWER, Role.FOLLOWER);

    private static Transaction preparing() {
        return transaction(State.PREPARING, branch("a", Vote.YES, null), branch("b", null, null));
    }

    private static Transaction committing() {
        return transaction(State.COMMITTING, branch("b", Vote.YES, null));
    }

    @Test
    void neverFlagsATransactionThatIsNotWaitingRegardlessOfItsAge() {
        for (State state : List.of(State.ACTIVE, State.ABORTING, State.COMMITTED, State.ABORTED)) {
            Transaction transaction = transaction(state, branch("b", null, "Its endpoint was slow once."));
            assertThat(REFUSING.of(waiting(transaction, Waits.NOBODY, 86_400_000)))
                    .as(state.name())
                    .isNull();
        }
    }

    @Test
    void flagsAMissingVoteAfterFiveSecondsWithTheBranchAndTheEndpointError() {
        assertThat(REFUSING.of(waiting(preparing(), Waits.VOTES, 4_999))).isNull();

        Attention attention = REFUSING.of(waiting(preparing(), Waits.VOTES, 5_000));

        assertThat(attention).isNotNull();
        assertThat(attention.code()).isEqualTo(Code.WAITS_FOR_VOTE);
        assertThat(attention.branch()).isEqualTo("b");
        assertThat(attention.since()).isEqualTo(NOW - 5_000);
        assertThat(attention.message()).isEqualTo("b has not voted. " + REFUSED);
        assertThat(attention.remedy()).contains(URL, "aborts at 2026-01-31T12:00:30Z");
    }

    @Test
    void flagsAMissingAcknowledgementAndExplainsThatRetriesContinue() {
        Attention attention = REFUSING.of(waiting(committing(), Waits.ACKNOWLEDGEMENTS, 5_000));

        assertThat(attention).isNotNull();
        assertThat(attention.code()).isEqualTo(Code.WAITS_FOR_ACK);
        assertThat(attention.message()).isEqualTo("b has not acknowledged the commit. " + REFUSED);
        assertThat(attention.remedy()).contains(URL, "until it is acknowledged", "assent prepared-branches");
    }

    @Test
    void reportsTheLastBranchErrorWhenTheEndpointIsHealthy() {
        Transaction transaction = transaction(State.COMMITTING, branch("b", Vote.YES, "It said nonsense."));

        Attention attention = HEALTHY.of(waiting(transaction, Waits.ACKNOWLEDGEMENTS, 5_000));

        assertThat(attention).isNotNull();
        assertThat(attention.message()).endsWith("It said nonsense.");
    }

    @Test
    void flagsASlowBranchWithoutErrorsOnlyAfter30SecondsOrTheDeadline() {
        assertThat(HEALTHY.of(waiting(committing(), Waits.ACKNOWLEDGEMENTS, 29_999)))
                .isNull();
        Attention committed = HEALTHY.of(waiting(committing(), Waits.ACKNOWLEDGEMENTS, 30_000));
        assertThat(HEALTHY.of(waiting(preparing(), Waits.OUTCOME, 50_000))).isNull();
        AttentionRules afterItsDeadline = new AttentionRules(NOW + 30_001, Map.of(), List.of(), Set.of());
        Attention undecided = afterItsDeadline.of(waiting(preparing(), Waits.OUTCOME, 50_000));

        assertThat(List.of(String.valueOf(committed), String.valueOf(undecided)))
                .allSatisfy(text -> assertThat(text).contains("code=SLOW", "branch=b"));
    }

    @Test
    void immediatelyFlagsAParticipantThatForgotAnUnfinishedTransaction() {
        String forgotten = "The participant replied EXPIRED: it has forgotten an unfinished transaction.";
        Situation committed =
                waiting(transaction(State.COMMITTING, branch("b", Vote.YES, forgotten)), Waits.ACKNOWLEDGEMENTS, 1);
        Situation undecided = waiting(transaction(State.PREPARING, branch("b", null, forgotten)), Waits.VOTES, 1);

        assertThat(HEALTHY.of(committed)).extracting(Attention::code).isEqualTo(Code.FORGOTTEN_BY_PARTICIPANT);
        assertThat(HEALTHY.of(undecided)).extracting(Attention::code).isEqualTo(Code.EXPIRED);
    }

    @Test
    void flagsAHeuristicOutcomeWithTheBranchResultAndTheDecision() {
        Situation situation = new Situation(
                transaction(State.COMMITTED),
                Waits.NOBODY,
                0,
                List.of(),
                List.of(new HeuristicOutcome("b", HeuristicKind.ROLLBACK, false)));

        Attention attention = HEALTHY.of(situation);

        assertThat(attention).isNotNull();
        assertThat(attention.code()).isEqualTo(Code.HEURISTIC);
        assertThat(attention.branch()).isEqualTo("b");
        assertThat(attention.message()).contains("rolled back its branch", "COMMITTED");
    }

    @Test
    void namesTheOperatorWhoseResolutionPrecededALateCommit() {
        List<HeuristicOutcome> heuristics = List.of(new HeuristicOutcome("b", HeuristicKind.COMMIT, false));
        Transaction resolved = new Transaction(
                committing().id(),
                State.COMMITTED,
                Outcome.COMMITTED,
                null,
                heuristics,
                List.of(),
                Transaction.Description.NONE,
                1,
                0,
                0,
                0,
                0,
                List.of(new Transaction.Resolution("b", Outcome.COMMITTED, "anna", null, "booked", NOW)));

        Attention attention = HEALTHY.of(new Situation(resolved, Waits.NOBODY, 0, List.of(), heuristics));

        assertThat(attention).isNotNull();
        assertThat(attention.message())
                .isEqualTo("b has committed its branch itself, although anna resolved it as COMMITTED.");
        assertThat(attention.remedy()).contains("undo that correction");
    }

    @Test
    void flagsALostQuorumAndNamesTheUnreachableNodes() {
        Situation situation = waiting(preparing(), Waits.LOG, 5_000);

        assertThat(HEALTHY.of(situation)).isNull();
        assertThat(rules(Map.of(), Role.FOLLOWER, Role.UNKNOWN).of(situation)).isNull();
        Attention attention = rules(Map.of(), Role.UNKNOWN, Role.UNKNOWN).of(situation);

        assertThat(attention).isNotNull();
        assertThat(attention.code()).isEqualTo(Code.NO_QUORUM);
        assertThat(attention.remedy()).startsWith("Start n2, n3 or ");
    }

    @Test
    void flagsAMissingLeaderAndNamesTheUnreachableNodes() {
        Attention attention = HEALTHY.of(new Situation(preparing(), Waits.LEADER, 0, List.of(), List.of()));

        assertThat(attention).isNotNull();
        assertThat(attention.code()).isEqualTo(Code.NO_QUORUM);
        assertThat(attention.remedy()).startsWith("Start n3 or ");
    }

    @Test
    void flagsUnresponsiveAcceptorsAndNamesTheirNodes() {
        Situation situation =
                new Situation(preparing(), Waits.ACCEPTORS, NOW - 5_000, List.of("n2_1", "n3_1"), List.of());

        Attention attention = HEALTHY.of(situation);

        assertThat(attention).isNotNull();
        assertThat(attention.code()).isEqualTo(Code.WAITS_FOR_ACCEPTORS);
        assertThat(attention.message()).contains("No response from: n2, n3.");
        assertThat(attention.remedy()).startsWith("Start n2, n3 or ");
    }
}
