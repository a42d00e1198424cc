package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.util.List;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.context.TestPropertySource;

/** Tests that a client with the PARTICIPANT role can act only for its own participant IDs. */
@ApiTest
@TestPropertySource(
        properties = {
            "assent.security.clients[0].name=bank",
            "assent.security.clients[0].secret=" + ParticipantRightsTest.SECRET,
            "assent.security.clients[0].roles=PARTICIPANT",
            "assent.security.clients[0].participants=bank-a,bank-b"
        })
@SystemTest
class ParticipantRightsTest {

    static final String SECRET = "0123456789abcdef0123456789abcdef";

    private final FakeGroup group;
    private final Api api;
    private TransactionId id;

    ParticipantRightsTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @BeforeEach
    void issue() {
        id = group.issue();
    }

    private Api.Reply post(String path, String body) {
        return api.post(path, body, "Authorization", "Bearer " + SECRET);
    }

    private static void assertForbidden(Api.Reply refused, String right) {
        assertThat(refused.text("/detail"))
                .contains("The client \"bank\" is not permitted to")
                .contains(right);
    }

    @Test
    void lookupIsForbiddenIfItIncludesAnotherParticipantsBranch() {
        String own = "{'transaction':'" + id + "','branch':'bank-b'}";
        String other = own.replace("bank-b", "shop");

        post("/v1/outcomes/lookup", "{'branches':[" + own + "]}").expect(200);
        assertForbidden(
                post("/v1/outcomes/lookup", "{'branches':[" + own + "," + other + "]}")
                        .expect(ProblemType.FORBIDDEN),
                "\"shop\"");
    }

    @Test
    void enlistingUnderAnotherParticipantsIdIsForbidden() {
        String branch = "{'participant':'bank-a','endpoint':'http://127.0.0.1:1/assent'}";
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(id, Transaction.State.ACTIVE, null, null, List.of(FakeGroup.branch("bank-a"))),
                true));

        post("/v1/transactions/" + id + "/branches", branch).expect(201);
        assertForbidden(
                post("/v1/transactions/" + id + "/branches", branch.replace("bank-a", "shop"))
                        .expect(ProblemType.FORBIDDEN),
                "\"shop\", which is not among its own participant IDs: it needs the role INITIATOR");
    }

    @Test
    void enlistingTheBranchOfACalledServiceNeitherSetsNorRevealsItsEndpoint() {
        String branch = "{'participant':'shop','endpoint':'http://127.0.0.1:1/a','token':'t','calls':0,'vote':'YES'}";
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(id, Transaction.State.ACTIVE, null, null, List.of(FakeGroup.branch("shop"))),
                false));

        Api.Reply reply = post("/v1/transactions/" + id + "/branches", branch).expect(200);

        assertThat(reply.response().body()).doesNotContain("http");
        assertThat(group.requests())
                .extracting(FakeGroup.Request::argument)
                .containsExactly(Member.of("shop", "").withWork("t", 0));
    }

    @Test
    void enlistingUnderAnotherParticipantsIdFailsOnlyThatItemOfABatch() {
        String own = "{'transaction':'" + id + "','enlist':{'participant':'bank-a','endpoint':'http://127.0.0.1:1/a'}}";
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(id, Transaction.State.ACTIVE, null, null, List.of(FakeGroup.branch("bank-a"))),
                true));

        Api.Reply reply = post("/v1/batch", "{'requests':[" + own.replace("bank-a", "shop") + "," + own + "]}");

        assertThat(reply.response().body().lines())
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).contains("\"request\":0", ProblemType.FORBIDDEN.urn(), "shop"),
                        line -> assertThat(line).contains("\"request\":1", "\"status\":201"));
        assertThat(group.requests()).hasSize(1);
    }

    /** A permitted vote reaches the acceptor, which is not ready because it has no storage in this test. */
    @Test
    void votingForAnotherParticipantsBranchIsForbidden() {
        String votes = "{'acceptor':'a','incarnation':'00000000000000ff','votes':["
                + TestVotes.vote(group.issuePaxos(), "bank-a", "bank-a", "shop") + "]}";

        post("/v1/acceptor/votes", votes).expect(ProblemType.NOT_READY);
        assertForbidden(
                post("/v1/acceptor/votes", votes.replace("'branch':'bank-a'", "'branch':'shop'"))
                        .expect(ProblemType.FORBIDDEN),
                "\"shop\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/transactions", "/v1/transactions/ID/commit"})
    void cannotBeginOrCommit(String path) {
        assertForbidden(
                post(path.replace("ID", id.toString()), "{}").expect(ProblemType.FORBIDDEN), "the role INITIATOR");
        assertThat(group.requests()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void abortNamesOnlyItsOwnBranchesAndRevealsNoDetails(boolean batched) {
        String own = "{'participant':'bank-a','endpoint':'http://127.0.0.1:1/a'}";
        String abort = "{'branches':[" + own.replace("bank-a", "shop") + "," + own + "]}";
        AbortReason earlier = new AbortReason(AbortReason.Code.VOTE_NO, "shop", "Ann has no credit");
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(
                        id, Transaction.State.ABORTED, Outcome.ABORTED, earlier, List.of(FakeGroup.branch("shop"))),
                false));

        Api.Reply reply = batched
                ? post("/v1/batch", "{'requests':[{'transaction':'" + id + "','abort':" + abort + "}]}")
                : post("/v1/transactions/" + id + "/abort", abort);

        assertThat(reply.expect(200).response().body().replace(id.toString(), ""))
                .contains("\"outcome\":\"ABORTED\"", "VOTE_NO")
                .doesNotContain("shop", "Ann", "transfer", "order");
        assertThat(group.requests())
                .singleElement()
                .extracting(FakeGroup.Request::second, InstanceOfAssertFactories.list(CommitMember.class))
                .extracting(CommitMember::participant)
                .containsExactly("bank-a");
    }

    @Test
    void cannotResolveABranch() {
        String resolution = "{'branch':'bank-a','outcome':'ABORTED','by':'anna','reason':'lost'}";

        assertForbidden(
                post("/v1/transactions/" + id + "/resolution", resolution).expect(ProblemType.FORBIDDEN),
                "the role OPERATOR");
        assertThat(group.requests()).isEmpty();
    }

    /** A seal or a promise affects all branches, so a participant may not request one even for its own. */
    @ParameterizedTest
    @ValueSource(strings = {"seals", "relays", "promises", "acceptances", "unlearned", "reports"})
    void cannotCallRoutesReservedForNodes(String call) {
        assertForbidden(post("/v1/acceptor/" + call, "{}").expect(ProblemType.FORBIDDEN), "the role NODE");
        assertForbidden(post("/v1/cluster/members", "{}").expect(ProblemType.FORBIDDEN), "the role NODE");
    }

    @Test
    void reportingTheWaitsOfAnotherParticipantIsForbidden() {
        post("/v1/waits", WaitReports.report("bank-b")).expect(200);
        assertForbidden(post("/v1/waits", WaitReports.report("shop")).expect(ProblemType.FORBIDDEN), "\"shop\"");
    }

    @Test
    void reportingTheSagasOfAnotherParticipantIsForbidden() {
        post("/v1/resumptions", "{'participant':'bank-b'}").expect(200);
        assertForbidden(post("/v1/resumptions", "{'participant':'shop'}").expect(ProblemType.FORBIDDEN), "\"shop\"");
    }

    @Test
    void reportingTheActionsOfAnotherParticipantIsForbidden() {
        post("/v1/actions", "{'participant':'bank-b'}").expect(200);
        assertForbidden(post("/v1/actions", "{'participant':'shop'}").expect(ProblemType.FORBIDDEN), "\"shop\"");
    }

    @Test
    void reportingAHeuristicOutcomeNeedsTheOwnParticipantAndAKnownKind() {
        String path = "/v1/transactions/" + id + "/heuristics?participant=";
        post(path + "bank-b&kind=COMMIT", "").expect(204);
        assertForbidden(post(path + "shop&kind=COMMIT", "").expect(ProblemType.FORBIDDEN), "\"shop\"");
        post(path + "bank-b&kind=COMMITTED", "").expect(ProblemType.INVALID_REQUEST);
        post(path + "bank-b", "").expect(ProblemType.INVALID_REQUEST);
        post(path + "&kind=COMMIT", "").expect(ProblemType.INVALID_REQUEST);
    }

    @Test
    void reportingALateCommitNeedsTheOwnParticipant() {
        String path = "/v1/transactions/" + id + "/late-commits?participant=";
        post(path + "bank-b", "").expect(204);
        assertForbidden(post(path + "shop", "").expect(ProblemType.FORBIDDEN), "\"shop\"");
        post(path, "").expect(ProblemType.INVALID_REQUEST);

        assertThat(group.requests()).containsExactly(new FakeGroup.Request("late commit", id, "bank-b", null));
    }

    @Test
    void acknowledgementForAnotherParticipantIsIgnored() {
        String own = "{'transaction':'" + id + "','participant':'bank-b'}";

        post("/v1/batch", "{'requests':[],'acknowledgements':[" + own.replace("bank-b", "shop") + "," + own + "]}")
                .expect(200);

        assertThat(group.requests()).extracting(FakeGroup.Request::argument).containsExactly("bank-b");
    }
}
