package io.assent.coordinator;

import static io.assent.coordinator.TestVotes.vote;
import static io.assent.coordinator.TestVotes.withoutProof;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.paxos.network.AcceptorsByGroup;
import io.assent.coordinator.paxos.network.HostedAcceptors;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.paxoscommit.AcceptorReply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Tests the routes through which participants and other nodes call a node's Paxos Commit acceptor. */
@ApiTest
@DirtiesContext
@Tag("Q1")
@SystemTest
class AcceptorApiTest {

    @TempDir
    static Path data;

    private final FakeGroup group;
    private final HostedAcceptors own;
    private final Acceptors acceptors;
    private final Api api;
    private final Queue<AcceptorReply.VotesAccepted> notifications = new ConcurrentLinkedQueue<>();

    AcceptorApiTest(FakeGroup group, HostedAcceptors own, AcceptorsByGroup acceptors, Api api) {
        this.group = group;
        this.own = own;
        this.acceptors = acceptors.of(0);
        this.api = api;
    }

    @DynamicPropertySource
    static void directory(DynamicPropertyRegistry registry) {
        registry.add("assent.node.data-dir", data::toString);
    }

    @BeforeEach
    void open() {
        if (acceptors.self() == null) {
            own.start();
            await().atMost(Duration.ofMinutes(1)).until(() -> acceptors.self() != null);
        }
        acceptors.listen((by, votes) -> {
            assertThat(by).isEqualTo(acceptors.self());
            notifications.add(votes);
        });
    }

    private String recipientFields() {
        AcceptorId self = acceptors.self();
        return "'acceptor':'n1','incarnation':'" + (self == null ? "" : self.incarnationText()) + "'";
    }

    private Api.Reply votes(String... votes) {
        return api.post("/v1/acceptor/votes", "{" + recipientFields() + ",'votes':[" + String.join(",", votes) + "]}");
    }

    private Api.Reply sendAsNode(String kind, String... requests) {
        return api.post(
                "/v1/acceptor/" + kind,
                "{" + recipientFields() + ",'group':0,'requests':[" + String.join(",", requests) + "]}");
    }

    private static String promise(TransactionId id, long ballot) {
        return "{'transaction':'" + id + "','ballot':" + ballot + "}";
    }

    @Test
    void acceptsVotesInOrderAndNotifiesTheLeaderOncePerTransaction() {
        TransactionId one = group.issuePaxos();
        TransactionId other = group.issuePaxos();

        Api.Reply reply =
                votes(vote(one, "a"), vote(other, "b"), vote(one, "b")).expect(200);

        assertThat(reply.response().body())
                .isEqualTo("{\"replies\":[" + accepted(one, "a") + "," + accepted(other, "b") + "," + accepted(one, "b")
                        + "]}");
        assertThat(notifications)
                .extracting(AcceptorReply.VotesAccepted::transaction, AcceptorReply.VotesAccepted::prepared)
                .containsExactlyInAnyOrder(tuple(one, List.of("a", "b")), tuple(other, List.of("b")));
        votes(vote(one, "a")).expect(200);
        assertThat(notifications).hasSize(3);
    }

    private static String accepted(TransactionId id, String branch) {
        return "{\"transaction\":\"" + id + "\",\"branch\":\"" + branch + "\",\"accepted\":true}";
    }

    @Test
    void rejectsAVoteAddressedToAnotherAcceptor_Q1() {
        TransactionId id = group.issuePaxos();
        for (String identity : List.of(
                "'acceptor':'n1','incarnation':'00000000000000ab'",
                recipientFields().replace("'n1'", "'n2'"))) {
            Api.Reply reply = api.post("/v1/acceptor/votes", "{" + identity + ",'votes':[" + vote(id, "a") + "]}")
                    .expect(200);

            assertThat(reply.text("/replies/0/accepted")).isEqualTo("false");
        }
        assertThat(notifications).isEmpty();
        assertThat(sendAsNode("promises", promise(id, 3)).expect(200).body().at("/replies/0/branches"))
                .isEmpty();
    }

    @Test
    void rejectsAVoteForAGroupThatTheNodeDoesNotHost() {
        TransactionId elsewhere = TransactionId.issue(
                new TransactionId.Birth(9, FakeGroup.INCARNATION, FakeGroup.TERM, 0),
                Protocol.PAXOS_COMMIT,
                1,
                FakeGroup.KEY);

        assertThat(votes(vote(elsewhere, "a")).expect(200).text("/replies/0/accepted"))
                .isEqualTo("false");
    }

    @Test
    void rejectsAVoteAfterAPromiseAndReturnsThePromisedBallot() {
        TransactionId id = group.issuePaxos();
        sendAsNode("promises", promise(id, 7)).expect(200);

        Api.Reply reply = votes(vote(id, "a")).expect(200);

        assertThat(reply.text("/replies/0/accepted")).isEqualTo("false");
        assertThat(reply.body().at("/replies/0/promised").asLong()).isEqualTo(7);
        assertThat(notifications).isEmpty();
    }

    @Test
    void rejectsAVoteWhoseParticipantsDifferFromAnEarlierVote() {
        TransactionId id = group.issuePaxos();
        votes(vote(id, "a")).expect(200);

        Api.Reply reply = votes(vote(id, "b", "c", "b")).expect(200);

        assertThat(reply.text("/replies/0/accepted")).isEqualTo("false");
        assertThat(reply.body().at("/replies/0").has("promised")).isFalse();
    }

    @Test
    @Tag("Q11")
    void storesNoVoteWhoseMemberListTheLeaderDidNotIssue() {
        TransactionId id = group.issuePaxos();
        TransactionId other = group.issuePaxos();

        Api.Reply reply = votes(
                        withoutProof(vote(id, "a")),
                        vote(id, "a").replace(",{'participant':'b','endpoint':'http://b'}", ""),
                        vote(id, "a").replace("http://b", "http://elsewhere"),
                        vote(other, "a").replace(other.toString(), id.toString()),
                        vote(other, "a"),
                        withoutProof(vote(other, "b")))
                .expect(200);

        assertThat(reply.body().at("/replies"))
                .extracting(item -> item.get("accepted").asBoolean())
                .containsExactly(false, false, false, false, true, false);
        assertThat(notifications)
                .extracting(AcceptorReply.VotesAccepted::transaction, AcceptorReply.VotesAccepted::prepared)
                .containsExactly(tuple(other, List.of("a")));
        assertThat(sendAsNode("promises", promise(id, 3))
                        .expect(200)
                        .body()
                        .at("/replies/0")
                        .has("registrar"))
                .isFalse();
    }

    @Test
    void rejectsAMalformedOrForgedTransactionId() {
        byte[] otherKey = new byte[IncarnationKey.LENGTH];
        otherKey[0] = 1;
        TransactionId forged = TransactionId.issue(
                new TransactionId.Birth(0, FakeGroup.INCARNATION, FakeGroup.TERM, 0),
                Protocol.PAXOS_COMMIT,
                1,
                new IncarnationKey(otherKey));

        votes(vote(forged, "a")).expect(ProblemType.MALFORMED_ID);
        votes(vote(forged, "a").replace(forged.toString(), "x")).expect(ProblemType.MALFORMED_ID);
        sendAsNode("promises", promise(forged, 3).replace(forged.toString(), "x"))
                .expect(ProblemType.MALFORMED_ID);
    }

    @Test
    void rejectsAVoteForATwoPhaseTransaction() {
        Api.Reply reply = votes(vote(group.issue(), "a")).expect(ProblemType.INVALID_REQUEST);

        assertThat(reply.fields()).containsExactly("votes[0].transaction");
        assertThat(reply.text("/detail")).contains("TWO_PHASE");
    }

    @Test
    void rejectsAnInvalidVoteAndNamesTheField() {
        TransactionId id = group.issuePaxos();
        api.post("/v1/acceptor/votes", "").expect(ProblemType.INVALID_REQUEST);
        api.post("/v1/acceptor/votes", "{'acceptor':'n1','incarnation':'x','votes':[]}")
                .expect(ProblemType.INVALID_REQUEST);
        assertThat(votes(vote(id, "c")).expect(ProblemType.INVALID_REQUEST).fields())
                .containsExactly("votes[0].branch");
        assertThat(votes("null").expect(ProblemType.INVALID_REQUEST).fields()).containsExactly("votes[0].transaction");
        assertThat(votes(vote(id, "a").replace("[", "[null,"))
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly("votes[0].participants");
        assertThat(votes(vote(id, "a").replace("'b'", "'a'"))
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly("votes[0].participants");
        assertThat(votes(vote(id, "a").replace("http://a", "x".repeat(20_000)))
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly("votes[0].participants");
    }

    @Test
    void rejectsARequestAboveTheItemOrSizeLimit() {
        TransactionId id = group.issuePaxos();
        String[] many = new String[257];
        Arrays.fill(many, vote(id, "a"));
        votes(many).expect(ProblemType.TOO_LARGE);
        sendAsNode("promises", Collections.nCopies(257, promise(id, 3)).toArray(String[]::new))
                .expect(ProblemType.TOO_LARGE);
        votes(vote(id, "a") + " ".repeat(512 * 1024)).expect(ProblemType.TOO_LARGE);
    }

    @Test
    void promiseReturnsAcceptedVotesAndBlocksProposalsOfLowerBallots() {
        TransactionId id = group.issuePaxos();
        votes(vote(id, "a")).expect(200);

        Api.Reply promised = sendAsNode("promises", promise(id, 4)).expect(200);
        assertThat(promised.text("/replies/0/type")).isEqualTo("PROMISED");
        assertThat(promised.body().at("/replies/0/registrar/participants")).hasSize(2);
        assertThat(promised.text("/replies/0/branches/a/value")).isEqualTo("PREPARED");

        String proposal = "{'transaction':'" + id
                + "','ballot':4,'participants':[{'participant':'a','endpoint':'http://a'},"
                + "{'participant':'b','endpoint':'http://b'}],'branches':{'a':'PREPARED','b':'ABORTED'}}";
        assertThat(sendAsNode("acceptances", proposal, proposal.replace("'ballot':4", "'ballot':3"))
                        .expect(200)
                        .response()
                        .body())
                .isEqualTo("{\"replies\":[{\"type\":\"ACCEPTED\"},{\"type\":\"REFUSED\",\"promised\":4}]}");
        assertThat(sendAsNode("acceptances", proposal.replace("PREPARED", "YES"))
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly("requests[0]");
    }

    @Test
    void acceptsRelayedVotesWithoutNotifyingTheLeader() {
        TransactionId id = group.issuePaxos();
        String relayed = withoutProof(vote(id, "a")).replace("'branch':'a'", "'prepared':['a','b']");

        assertThat(sendAsNode("relays", relayed).expect(200).response().body())
                .isEqualTo("{\"replies\":[{\"type\":\"VOTES_ACCEPTED\"}]}");
        assertThat(notifications).isEmpty();
        sendAsNode("relays", relayed.replace("'prepared'", "'ballot':1,'prepar'"))
                .expect(ProblemType.INVALID_REQUEST);
    }

    @Test
    void listsUnlearnedTransactionsInPagesAndRejectsOutdatedSeals() {
        TransactionId one = group.issuePaxos();
        TransactionId other = group.issuePaxos();
        votes(vote(one, "a"), vote(other, "a")).expect(200);

        Api.Reply page =
                sendAsNode("unlearned", "{'after':'" + one + "','limit':1}").expect(200);
        assertThat(page.text("/replies/0/held/0")).isEqualTo(other.toString());
        sendAsNode("unlearned", "{'limit':0}").expect(ProblemType.INVALID_REQUEST);

        // Seal another incarnation, so that the other tests are not affected.
        String seal = "{'incarnation':'00000000000000ab','fromTerm':1,'term':9,'sequence':9,'leaderTerm':9,'ballot':5}";
        assertThat(sendAsNode("seals", seal).expect(200).response().body())
                .isEqualTo("{\"replies\":[{\"type\":\"SEALED\",\"held\":[]}]}");
        assertThat(sendAsNode("seals", seal.replace("'ballot':5", "'ballot':4"))
                        .expect(200)
                        .text("/replies/0/type"))
                .isEqualTo("SEAL_REFUSED");
        assertThat(sendAsNode("seals", seal.replace("'leaderTerm':9,'ballot':5", "'leaderTerm':8,'ballot':6"))
                        .expect(200)
                        .text("/replies/0/type"))
                .isEqualTo("SEAL_REFUSED");
    }

    @Test
    void misaddressedRequestReturnsTheIdentityOfTheActualAcceptor_Q1() {
        Api.Reply reply = api.post(
                        "/v1/acceptor/promises",
                        "{'acceptor':'n1','incarnation':'00000000000000ab','group':0,'requests':["
                                + promise(group.issuePaxos(), 3) + "]}")
                .expect(200);

        assertThat(reply.response().body())
                .isEqualTo(("{'replies':[{'type':'MISADDRESSED'," + recipientFields() + "}]}").replace('\'', '"'));
    }

    @ParameterizedTest
    @ValueSource(strings = {"relays", "promises", "acceptances", "seals", "unlearned"})
    void rejectsANodeRequestForAGroupThatIsNotHosted(String kind) {
        String body = "{" + recipientFields() + ",'group':7,'requests':[]}";

        assertThat(api.post("/v1/acceptor/" + kind, body)
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly("group");
    }

    @Test
    void passesVoteReportsFromOtherNodesToTheLeader() {
        TransactionId id = group.issuePaxos();
        String report = withoutProof(vote(id, "a")).replace("'branch':'a'", "'prepared':['a']");

        sendAsNode("reports", report).expect(204);

        assertThat(notifications)
                .extracting(AcceptorReply.VotesAccepted::transaction)
                .containsExactly(id);
        sendAsNode("reports", report.replace("['a']", "['c']")).expect(ProblemType.INVALID_REQUEST);
    }

    /** Nodes of two versions exchange these responses during an upgrade. */
    @Test
    void responsesToOtherNodesKeepTheirExactWireFormat() {
        TransactionId voted = group.issuePaxos();
        TransactionId aborted = group.issuePaxos();
        String participants =
                "'participants':[{'participant':'a','endpoint':'http://a'},{'participant':'b','endpoint':'http://b'}]";
        String votes = "{'transaction':'" + voted + "'," + participants + ",'prepared':['a']}";
        String abort = "{'transaction':'" + aborted + "','ballot':4,'branches':{}}";

        assertReplies("relays", votes, "{'type':'VOTES_ACCEPTED'}");
        assertReplies("promises", promise(group.issuePaxos(), 4), "{'type':'PROMISED','branches':{}}");
        assertReplies(
                "promises",
                promise(voted, 4),
                "{'type':'PROMISED','registrar':{'ballot':0," + participants
                        + "},'branches':{'a':{'ballot':0,'value':'PREPARED'}}}");
        assertReplies("promises", promise(voted, 3), "{'type':'REFUSED','promised':4}");
        assertReplies("acceptances", abort, "{'type':'ACCEPTED'}");
        assertReplies(
                "acceptances",
                abort.replace("'branches':{}", participants + ",'branches':{'a':'PREPARED','b':'PREPARED'}"),
                "{'type':'REJECTED','reason':'CONTRADICTION'}");
        assertReplies("promises", promise(aborted, 5), "{'type':'PROMISED','registrar':{'ballot':4},'branches':{}}");
        assertReplies(
                "unlearned", "{'after':'" + voted + "','limit':1}", "{'type':'UNLEARNED','held':['" + aborted + "']}");
        // Seal another incarnation, so that the other tests are not affected.
        String seal = "{'ballot':5,'incarnation':'00000000000000cd','fromTerm':1,'term':9,'sequence':9,'leaderTerm':9}";
        assertReplies("seals", seal, "{'type':'SEALED','held':[]}");
        assertReplies("seals", seal.replace("'ballot':5", "'ballot':4"), "{'type':'SEAL_REFUSED','promised':5}");
    }

    private void assertReplies(String kind, String request, String reply) {
        assertThat(sendAsNode(kind, request).expect(200).response().body())
                .isEqualTo(("{'replies':[" + reply + "]}").replace('\'', '"'));
    }

    @Test
    void identityRouteReturnsTheNodeAndItsAcceptorIncarnation() {
        Api.Reply reply = api.get("/v1/acceptor").expect(200);

        assertThat(reply.response().body())
                .isEqualTo(("{'node':'n1','groups':[{'group':0,'replica':'n1',"
                                + recipientFields().replaceFirst("'acceptor':'n1',", "")
                                + ",'holders':[],'known':[],'lowDisk':null}],'probes':{}}")
                        .replace('\'', '"'));

        assertThat(reply.text("/node")).isEqualTo("n1");
        assertThat(recipientFields()).contains(reply.text("/groups/0/incarnation"));
        assertThat(reply.body().at("/groups/0/known")).isEmpty();
    }
}
