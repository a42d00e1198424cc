package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests reading a transaction over HTTP: the consistency levels, and the response for a transaction that has no log
 * record (rules U1 to U5).
 */
@ApiTest
class ReadTest {

    private final FakeGroup group;
    private final Api api;
    private TransactionId id;

    ReadTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @BeforeEach
    void issue() {
        id = group.issue();
    }

    private Api.Reply read(String query) {
        return api.get("/v1/transactions/" + id + query);
    }

    private void givenActive() {
        group.putTransaction(FakeGroup.transaction(id, Transaction.State.ACTIVE, null));
    }

    /** The log holds the decision; the branch has not acknowledged. */
    private void givenCommitted() {
        Member member = Member.of("bank-a", "http://127.0.0.1:8091").withVote(Vote.YES);
        group.apply(new LogRecord.Decided(id, List.of(member), 1), FakeGroup.TERM);
    }

    @Test
    void readIsLinearizableByDefault() {
        givenActive();

        Api.Reply reply = read("").expect(200);

        assertThat(reply.text("/state")).isEqualTo("ACTIVE");
        assertThat(reply.header("Assent-Consistency")).contains("linearizable");
        assertThat(reply.header("Assent-Staleness")).contains("PT0S");
        assertThat(group.requests()).extracting(FakeGroup.Request::operation).containsExactly("barrier");
    }

    @Test
    void localReadSkipsTheLeadershipCheckAndReportsItsStaleness() {
        givenActive();
        group.setStaleMillis(1_500);

        Api.Reply reply = read("?consistency=local").expect(200);

        assertThat(reply.header("Assent-Consistency")).contains("local");
        assertThat(reply.header("Assent-Staleness")).contains("PT1.5S");
        assertThat(group.requests()).isEmpty();
    }

    @Test
    void upToDateFollowerServesABoundedRead() {
        givenActive();
        group.followLeader("n2");
        group.setStaleMillis(1_999);

        Api.Reply reply = read("?consistency=bounded").expect(200);

        assertThat(reply.header("Assent-Consistency")).contains("bounded");
        assertThat(reply.header("Assent-Staleness")).contains("PT1.999S");
    }

    @Test
    void staleFollowerRejectsABoundedReadIfTheLeaderIsUnreachable() {
        givenActive();
        group.followLeader("n2");
        group.setStaleMillis(2_001);

        read("?consistency=bounded").expect(ProblemType.NO_QUORUM);
    }

    @Test
    void leaderConfirmsItsLeadershipBeforeABoundedRead() {
        givenActive();

        read("?consistency=bounded").expect(200);

        assertThat(group.requests()).extracting(FakeGroup.Request::operation).containsExactly("barrier");
    }

    @Test
    void readWithoutAQuorumFailsAndSuggestsLocalConsistency() {
        givenActive();
        group.respondToBarrierWith(null);

        assertThat(read("").expect(ProblemType.NO_QUORUM).text("/detail")).contains("consistency=local");
        read("?consistency=local").expect(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"linearizable", "bounded", "local"})
    void returnsALoggedCommitWithoutALeaderAtEveryConsistencyLevel(String level) {
        givenCommitted();
        group.loseLeader();

        Api.Reply reply = read("?consistency=" + level).expect(200);

        assertThat(reply.text("/outcome")).isEqualTo("COMMITTED");
        assertThat(group.requests()).isEmpty();
    }

    @Test
    void returnsAnAbortedTransactionWithItsReason() {
        group.putTransaction(FakeGroup.transaction(
                id,
                Transaction.State.ABORTED,
                Outcome.ABORTED,
                AbortReason.ofBranch(AbortReason.Code.VOTE_NO, "bank-a", null),
                List.of()));
        group.apply(new LogRecord.Aborted(id), FakeGroup.TERM);

        Api.Reply reply = read("").expect(200);

        assertThat(reply.text("/state")).isEqualTo("ABORTED");
        assertThat(reply.text("/reason/code")).isEqualTo("VOTE_NO");
        assertThat(reply.body().path("reason").has("message")).isFalse();
    }

    @Test
    void anyReplicaReportsAnUnloggedTransactionOfAnEarlierTermAsAborted_U1() {
        id = group.issue(FakeGroup.TERM - 1);
        group.advanceTerm(FakeGroup.TERM);
        group.loseLeader();

        Api.Reply reply = read("").expect(200);

        assertThat(reply.text("/state")).isEqualTo("ABORTED");
        assertThat(reply.text("/outcome")).isEqualTo("ABORTED");
        assertThat(reply.text("/reason/code")).isEqualTo("PRESUMED");
        assertThat(reply.text("/reason/message")).contains("the cause of the abort is no longer known");
    }

    @Test
    void leaderPresumesAbortForAnUnknownTransactionOfItsOwnTerm_U2() {
        Api.Reply reply = read("").expect(200);

        assertThat(reply.text("/reason/code")).isEqualTo("PRESUMED");
    }

    @Test
    void leaderReturnsNotFoundForANeverIssuedIdOfItsOwnTerm_U2() {
        TransactionId tooHigh = TransactionId.issue(
                new TransactionId.Birth(0, FakeGroup.INCARNATION, FakeGroup.TERM, 4_000_000_000L),
                Protocol.TWO_PHASE,
                1,
                FakeGroup.KEY);

        Api.Reply reply = api.get("/v1/transactions/" + tooHigh).expect(ProblemType.NOT_FOUND);

        assertThat(reply.text("/transaction")).isEqualTo(tooHigh.toString());
    }

    @Test
    void transactionOfAnotherIncarnationIsExpiredRatherThanAborted_U4() {
        id = TransactionId.issue(
                new TransactionId.Birth(0, FakeGroup.INCARNATION + 1, 1, 0), Protocol.TWO_PHASE, 1, FakeGroup.KEY);
        group.advanceTerm(FakeGroup.TERM);

        read("").expect(ProblemType.EXPIRED);
        read("?consistency=local").expect(ProblemType.EXPIRED);
    }

    @Test
    void transactionAtTheRetentionHorizonIsExpiredRatherThanAborted_U4() {
        Horizon horizon = Horizon.of(id);
        group.apply(new LogRecord.Forgotten(horizon, new BirthMark(1, horizon)), FakeGroup.TERM);
        group.advanceTerm(FakeGroup.TERM);

        read("").expect(ProblemType.EXPIRED);
        read("?consistency=local").expect(ProblemType.EXPIRED);
    }

    @Test
    void followerReportsAnUnknownTransactionAsPending_U5() {
        group.followLeader("n2");

        Api.Reply reply = read("?consistency=local").expect(202);

        assertThat(reply.text("/id")).isEqualTo(id.toString());
        assertThat(reply.text("/state")).isEqualTo("PENDING");
        assertThat(reply.body().path("outcome").isNull()).isTrue();
    }

    @Test
    void onlyALinearizableReadRecoversAPaxosTransactionOfAnEarlierTerm_Q4() {
        id = group.issuePaxos();
        group.setLeadership(new Log.Leadership(FakeGroup.TERM + 1, "n1", true));
        group.abortOnRecovery();

        assertThat(read("?consistency=bounded").expect(202).text("/state")).isEqualTo("PENDING");
        assertThat(read("?consistency=local").expect(202).text("/state")).isEqualTo("PENDING");
        assertThat(group.requests()).extracting(FakeGroup.Request::operation).doesNotContain("settle");

        assertThat(read("").expect(200).text("/state")).isEqualTo("ABORTED");
    }

    @Test
    void emptyReplicaWithoutALeaderReturnsPendingForLocalReadsAndNoQuorumByDefault() {
        group.clearState();
        group.loseLeader();

        assertThat(read("?consistency=local").expect(202).text("/state")).isEqualTo("PENDING");
        read("").expect(ProblemType.NO_QUORUM);
    }

    @Test
    void returnsNotReadyUntilMinIndexIsApplied() {
        givenActive();

        read("?consistency=local&minIndex=" + FakeGroup.INDEX).expect(200);
        read("?consistency=local&minIndex=" + (FakeGroup.INDEX + 1)).expect(ProblemType.NOT_READY);
        group.setAppliedIndex(FakeGroup.INDEX + 1);
        assertThat(read("?minIndex=" + (FakeGroup.INDEX + 1)).expect(200).header("Assent-Index"))
                .contains(Long.toString(FakeGroup.INDEX + 1));
    }

    @ParameterizedTest
    @CsvSource({"consistency=strong,consistency", "minIndex=-1,minIndex", "minIndex=x,minIndex", "minIndex=,minIndex"})
    void rejectsAnInvalidQueryParameter(String query, String field) {
        assertThat(read("?" + query).expect(ProblemType.INVALID_REQUEST).fields())
                .containsExactly(field);
    }

    @Test
    void returns429WhenTheLeaderIsOverloaded() {
        givenActive();
        group.respondToBarrierWith(LeaderResponse.Plain.OVERLOADED);

        read("").expect(ProblemType.OVERLOADED);
    }
}
