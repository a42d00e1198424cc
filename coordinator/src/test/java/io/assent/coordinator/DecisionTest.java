package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code POST /v1/transactions/{id}/commit} and {@code /abort}. */
@ApiTest
class DecisionTest {

    private final FakeGroup group;
    private final Api api;
    private TransactionId id;

    DecisionTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @BeforeEach
    void issue() {
        id = group.issue();
        leaderReturns(Transaction.State.COMMITTED, Outcome.COMMITTED);
    }

    private Transaction transaction(Transaction.State state, Outcome outcome) {
        AbortReason reason = outcome == Outcome.ABORTED
                ? AbortReason.ofBranch(AbortReason.Code.VOTE_NO, "bank-b", "insufficient funds")
                : null;
        return FakeGroup.transaction(id, state, outcome, reason, List.of(FakeGroup.branch("bank-a")));
    }

    private void leaderReturns(Transaction.State state, Outcome outcome) {
        group.respondWith(new LeaderResponse.Shown(transaction(state, outcome), false));
    }

    private void leaderRejects(RequestRefusal why, Transaction.State state, Outcome outcome) {
        group.respondWith(new LeaderResponse.Rejected(why, transaction(state, outcome)));
    }

    private Api.Reply commit(String body) {
        return api.post("/v1/transactions/" + id + "/commit", body);
    }

    private Api.Reply abort(String body) {
        return api.post("/v1/transactions/" + id + "/abort", body);
    }

    @Test
    void commitReturnsTheCommittedTransaction() {
        Api.Reply reply = commit("").expect(200);

        assertThat(reply.text("/outcome")).isEqualTo("COMMITTED");
        assertThat(reply.text("/branches/0/participant")).isEqualTo("bank-a");
        assertThat(reply.header("Assent-Leader")).contains(api.url());
        assertThat(group.lastRequest()).isEqualTo(new FakeGroup.Request("commit", id, null, Group.Await.COMPLETION));
    }

    @Test
    void commitWithAwaitDecisionReturnsBeforeAcknowledgements() {
        leaderReturns(Transaction.State.COMMITTING, Outcome.COMMITTED);

        assertThat(commit("{'await':'DECISION'}").expect(200).text("/state")).isEqualTo("COMMITTING");
        assertThat(group.lastRequest().second()).isEqualTo(Group.Await.DECISION);
    }

    @Test
    void commitOfAnAbortedTransactionFailsWithTheAbortReason() {
        leaderReturns(Transaction.State.ABORTED, Outcome.ABORTED);

        Api.Reply reply = commit("").expect(ProblemType.TRANSACTION_ABORTED);

        assertThat(reply.text("/transaction")).isEqualTo(id.toString());
        assertThat(reply.text("/reason/code")).isEqualTo("VOTE_NO");
        assertThat(reply.text("/reason/branch")).isEqualTo("bank-b");
        assertThat(reply.text("/reason/message")).isEqualTo("insufficient funds");
    }

    @Test
    void commitReturns202IfUndecidedAfterTheWaitTime() {
        group.neverRespond();
        group.putTransaction(transaction(Transaction.State.PREPARING, null));

        Api.Reply reply = commit("{'wait':'PT0.05S'}").expect(202);

        assertThat(reply.body().path("outcome").isNull()).isTrue();
        assertThat(reply.text("/state")).isEqualTo("PREPARING");
    }

    @Test
    void commitReturns200IfDecidedButIncompleteAfterTheWaitTime() {
        group.neverRespond();
        group.putTransaction(transaction(Transaction.State.COMMITTING, Outcome.COMMITTED));

        assertThat(commit("{'wait':'PT0S'}").expect(200).text("/state")).isEqualTo("COMMITTING");
    }

    @Test
    void commitPassesTheListedBranchesToTheLeader() {
        commit("{'branches':[{'participant':'a','endpoint':'http://127.0.0.1','calls':2,'token':'t','vote':'YES'},"
                        + "{'participant':'b','vote':'NO'}]}")
                .expect(200);

        assertThat(group.lastRequest().argument())
                .isEqualTo(List.of(
                        new CommitMember("a", "http://127.0.0.1", null, null, false, "t", 2, Vote.YES),
                        new CommitMember("b", null, null, null, false, null, null, Vote.NO)));
    }

    @Test
    void commitPassesAnEmptyBranchListToTheLeaderAsEmptyRatherThanOmitted() {
        commit("{'branches':[]}").expect(200);

        assertThat(group.lastRequest().argument()).isEqualTo(List.of());
    }

    @Test
    void rejectsCommitWithNothingEnlisted() {
        leaderRejects(RequestRefusal.NO_BRANCHES, Transaction.State.ACTIVE, null);

        assertThat(commit("").expect(ProblemType.NO_BRANCHES).text("/detail")).contains("\"branches\":[]");
    }

    @Test
    void rejectsACommitWithDifferentBranchesAfterTheDecisionAndShowsTheOutcome() {
        leaderRejects(RequestRefusal.BRANCH_MISMATCH, Transaction.State.COMMITTED, Outcome.COMMITTED);

        Api.Reply reply = commit("{'branches':[]}").expect(ProblemType.BRANCH_MISMATCH);

        assertThat(reply.text("/current/id")).isEqualTo(id.toString());
        assertThat(reply.text("/current/outcome")).isEqualTo("COMMITTED");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{'await':'complete'}|await",
                "{'wait':'10'}|wait",
                "{'wait':'-PT1S'}|wait",
                "{'wait':'PT60.001S'}|wait",
                "{'branches':[null]}|branches[0]",
                "{'branches':[{}]}|branches[0].participant",
                "{'branches':[{'participant':'a'},{'participant':'a'}]}|branches[1].participant",
                "{'branches':[{'participant':'a','endpoint':'x'}]}|branches[0].endpoint",
                "{'branches':[{'participant':'a','calls':-1}]}|branches[0].calls",
                "{'branches':[{'participant':'a','vote':'maybe'}]}|branches[0].vote"
            })
    void rejectsAndNamesAnInvalidField(String body, String field) {
        assertThat(commit(body).expect(ProblemType.INVALID_REQUEST).fields()).containsExactly(field);
        assertThat(group.requests()).isEmpty();
    }

    @Test
    void commitRejectsAnEndpointThatIsNotAllowed() {
        Api.Reply reply = commit("{'branches':[{'participant':'a','endpoint':'http://example.com'}]}");

        assertThat(reply.expect(ProblemType.ENDPOINT_NOT_ALLOWED).fields()).containsExactly("branches[0].endpoint");
    }

    @Test
    void commitAcceptsAtMost128Branches() {
        commit(branches(128)).expect(200);
        commit(branches(129)).expect(ProblemType.TOO_LARGE);
    }

    private static String branches(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{'participant':'p" + i + "'}")
                .collect(Collectors.joining(",", "{'branches':[", "]}"));
    }

    @Test
    void abortReturnsTheAbortedTransaction() {
        leaderReturns(Transaction.State.ABORTED, Outcome.ABORTED);

        assertThat(abort("{'message':'changed my mind'}").expect(200).text("/outcome"))
                .isEqualTo("ABORTED");
        assertThat(group.lastRequest().argument())
                .isEqualTo(new AbortReason(AbortReason.Code.INITIATOR, null, "changed my mind"));
    }

    @Test
    void abortPassesValidBranchesToTheLeaderAndDropsInvalidBranches() {
        leaderReturns(Transaction.State.ABORTED, Outcome.ABORTED);

        abort("{'branches':[{'participant':'a','endpoint':'http://127.0.0.1/a','vote':'no','calls':-1},null,{},"
                        + "{'participant':'b','endpoint':'http://example.com'},{'participant':'b','endpoint':'x'},"
                        + "{'participant':'a','endpoint':'http://127.0.0.1/b'}]}")
                .expect(200);

        assertThat(group.lastRequest().second())
                .isEqualTo(List.of(named("a", "http://127.0.0.1/a"), named("a", "http://127.0.0.1/b")));
    }

    private static CommitMember named(String participant, String endpoint) {
        return new CommitMember(participant, endpoint, null, null, false, null, null, null);
    }

    @Test
    void abortTruncatesItsBranchListToTheLimit() {
        leaderReturns(Transaction.State.ABORTED, Outcome.ABORTED);

        abort(branches(129)).expect(200);

        assertThat(group.lastRequest().second())
                .asInstanceOf(InstanceOfAssertFactories.LIST)
                .hasSize(128);
    }

    @Test
    void abortAcceptsAnEmptyBodyButRejectsAnOverlongMessage() {
        leaderReturns(Transaction.State.ABORTED, Outcome.ABORTED);

        abort("").expect(200);
        abort("{'message':'" + "x".repeat(1025) + "'}").expect(ProblemType.INVALID_REQUEST);
    }

    @Test
    void rejectsAnAbortOfACommittedTransaction() {
        leaderRejects(RequestRefusal.ALREADY_COMMITTED, Transaction.State.COMMITTED, Outcome.COMMITTED);
        abort("").expect(ProblemType.ALREADY_COMMITTED);

        leaderReturns(Transaction.State.COMMITTED, Outcome.COMMITTED);
        abort("").expect(ProblemType.ALREADY_COMMITTED);
    }

    @Test
    void abortReturns202IfUndecidedAfterTheWaitTime() {
        group.neverRespond();
        group.putTransaction(transaction(Transaction.State.PREPARING, null));

        abort("").expect(202);
    }

    @Test
    void returnsExpiredForAnExpiredTransactionAndNotFoundForANeverIssuedId() {
        group.respondWith(LeaderResponse.Plain.EXPIRED);
        commit("").expect(ProblemType.EXPIRED);
        abort("").expect(ProblemType.EXPIRED);

        group.respondWith(LeaderResponse.Plain.NEVER_ISSUED);
        commit("").expect(ProblemType.NOT_FOUND);
        abort("").expect(ProblemType.NOT_FOUND);
    }

    @Test
    void commitReturnsNotReadyWhileANewLeaderAdoptsTheTransaction() {
        leaderRejects(RequestRefusal.ADOPTING, Transaction.State.PREPARING, null);

        commit("").expect(ProblemType.NOT_READY);
    }

    @Test
    void returns429WhenTheLeaderIsOverloaded() {
        group.respondWith(LeaderResponse.Plain.OVERLOADED);

        commit("").expect(ProblemType.OVERLOADED);
        abort("").expect(ProblemType.OVERLOADED);
    }
}
