package io.assent.coordinator.paxos.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.github.tomakehurst.wiremock.client.WireMock;
import com.github.tomakehurst.wiremock.core.WireMockConfiguration;
import com.github.tomakehurst.wiremock.verification.LoggedRequest;
import io.assent.coordinator.routing.ClusterProperties;
import io.assent.coordinator.routing.NodeClient;
import io.assent.coordinator.routing.NodeIdentity;
import io.assent.coordinator.security.TestSecurity;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.Acceptance;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.Ballot;
import io.assent.protocol.paxoscommit.BranchValue;
import io.assent.protocol.paxoscommit.Proposal;
import io.assent.protocol.paxoscommit.RegistrarValue;
import io.assent.protocol.paxoscommit.RegistrarValue.Address;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.Horizon;
import io.assent.transport.Tls;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests the exact JSON that a node sends to a remote acceptor and reads from it, because nodes of two versions
 * communicate during an upgrade. {@code AcceptorApiTest} covers the server side.
 */
class AcceptorWireTest {

    private static final TransactionId ID = TestIds.born(5, 1, Protocol.PAXOS_COMMIT);
    private static final TransactionId OTHER = TestIds.born(5, 2, Protocol.PAXOS_COMMIT);
    private static final Registered MEMBERS =
            new Registered(List.of(new Address("a", "http://a"), new Address("b", "http://b")));
    private static final String PARTICIPANTS =
            "'participants':[{'participant':'a','endpoint':'http://a'},{'participant':'b','endpoint':'http://b'}]";

    private final WireMockServer node = new WireMockServer(
            WireMockConfiguration.options().bindAddress("127.0.0.1").dynamicPort());
    private NodeClient client;

    @BeforeEach
    void start() {
        node.start();
        Duration second = Duration.ofSeconds(1);
        Duration timeout = Duration.ofSeconds(30);
        client = new NodeClient(
                new ClusterProperties(List.of(), null, null, 1, 1, second, 1024, timeout, timeout, 2048, null),
                TestSecurity.credentials(),
                Tls.jvmDefault("unused"),
                timeout);
    }

    @AfterEach
    void stop() {
        client.destroy();
        node.stop();
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private String url() {
        return "http://127.0.0.1:" + node.port();
    }

    private void respondWith(String body) {
        node.stubFor(WireMock.any(WireMock.anyUrl()).willReturn(WireMock.ok(json(body))));
    }

    private LoggedRequest lastRequest() {
        return node.getAllServeEvents().getFirst().getRequest();
    }

    private AcceptorReply send(AcceptorRequest request, String reply) throws Exception {
        respondWith("{'replies':[" + reply + "]}");
        AcceptorList.Entry to = new AcceptorList.Entry(new AcceptorId("n2", 0xab), url());
        return new AcceptorConnection(3, to, client).submit(request).get(30, TimeUnit.SECONDS);
    }

    private void assertRequestSent(String kind, String request) {
        String path = lastRequest().getUrl();
        assertThat(path).isEqualTo("/v1/acceptor/" + kind);
        assertThat(lastRequest().getBodyAsString())
                .isEqualTo(json(
                        "{'acceptor':'n2','incarnation':'00000000000000ab','group':3,'requests':[" + request + "]}"));
        ObjectNode received = AcceptorJson.LENIENT.readTree(json(request)).asObject();
        ObjectNode encodedAgain = AcceptorJson.write(AcceptorJson.readRequest(path, received));
        assertThat(AcceptorJson.LENIENT.writeValueAsString(encodedAgain)).isEqualTo(json(request));
        assertThatThrownBy(() -> AcceptorJson.readRequest(path, received.put("new", 1)))
                .hasMessageContaining("unknown field");
    }

    @Test
    void encodesRelayedVotesAndDecodesTheirAcceptance() throws Exception {
        AcceptorRequest request = new AcceptorRequest.VoteBundle(ID, MEMBERS, List.of("a", "b"));

        assertThat(send(request, "{'type':'VOTES_ACCEPTED'}"))
                .isEqualTo(new AcceptorReply.VotesAccepted(ID, MEMBERS, List.of("a", "b")));

        assertRequestSent("relays", "{'transaction':'" + ID + "'," + PARTICIPANTS + ",'prepared':['a','b']}");
    }

    @Test
    void encodesPhase1aRequestsAndDecodesPromises() throws Exception {
        AcceptorRequest request = new AcceptorRequest.Phase1a(ID, new Ballot(7));

        assertThat(send(request, "{'type':'PROMISED','branches':{}}"))
                .isEqualTo(new AcceptorReply.Phase1b(ID, new Ballot(7), null, new TreeMap<>()));
        assertRequestSent("promises", "{'transaction':'" + ID + "','ballot':7}");

        assertThat(send(request, "{'type':'PROMISED','registrar':{'ballot':4},'branches':{}}"))
                .isEqualTo(new AcceptorReply.Phase1b(
                        ID,
                        new Ballot(7),
                        new Acceptance<>(new Ballot(4), new RegistrarValue.Aborted()),
                        new TreeMap<>()));
        assertThat(
                        send(
                                request,
                                "{'type':'PROMISED','registrar':{'ballot':0," + PARTICIPANTS
                                        + "},'branches':{'a':{'ballot':0,'value':'PREPARED'},'b':{'ballot':5,'value':'ABORTED'}}}"))
                .isEqualTo(new AcceptorReply.Phase1b(
                        ID,
                        new Ballot(7),
                        new Acceptance<>(new Ballot(0), MEMBERS),
                        new TreeMap<>(Map.of(
                                "a",
                                new Acceptance<>(new Ballot(0), BranchValue.PREPARED),
                                "b",
                                new Acceptance<>(new Ballot(5), BranchValue.ABORTED)))));
    }

    @Test
    void encodesPhase2aRequestsAndDecodesAcceptances() throws Exception {
        Proposal proposal =
                new Proposal(MEMBERS, new TreeMap<>(Map.of("a", BranchValue.PREPARED, "b", BranchValue.ABORTED)));

        assertThat(send(new AcceptorRequest.Phase2a(ID, new Ballot(7), proposal), "{'type':'ACCEPTED'}"))
                .isEqualTo(new AcceptorReply.Phase2b(ID, new Ballot(7)));
        assertRequestSent(
                "acceptances",
                "{'transaction':'" + ID + "','ballot':7," + PARTICIPANTS
                        + ",'branches':{'a':'PREPARED','b':'ABORTED'}}");

        assertThat(send(new AcceptorRequest.Phase2a(ID, new Ballot(7), Proposal.ABORT), "{'type':'ACCEPTED'}"))
                .isEqualTo(new AcceptorReply.Phase2b(ID, new Ballot(7)));
        assertRequestSent("acceptances", "{'transaction':'" + ID + "','ballot':7,'branches':{}}");
    }

    @Test
    void decodesRefusedRejectedAndMisaddressedReplies() throws Exception {
        AcceptorRequest request = new AcceptorRequest.Phase1a(ID, new Ballot(7));

        assertThat(send(request, "{'type':'REFUSED','promised':9}"))
                .isEqualTo(new AcceptorReply.Refused(ID, new Ballot(9)));
        for (AcceptorReply.Reason reason : AcceptorReply.Reason.values()) {
            assertThat(send(request, "{'type':'REJECTED','reason':'" + reason + "'}"))
                    .isEqualTo(new AcceptorReply.Rejected(ID, reason));
        }
        assertThat(send(request, "{'type':'MISADDRESSED','acceptor':'n2','incarnation':'00000000000000cd'}"))
                .isEqualTo(new AcceptorReply.Misaddressed(new AcceptorId("n2", 0xcd)));
    }

    @Test
    void encodesASealRequestAndDecodesItsSuccessOrRefusal() throws Exception {
        AcceptorRequest.Seal seal =
                new AcceptorRequest.Seal(TestIds.INCARNATION, 4, new Horizon(5, 17), 6, new Ballot(7));

        assertThat(send(seal, "{'type':'SEALED','held':['" + ID + "']}"))
                .isEqualTo(new AcceptorReply.Sealed(seal, List.of(ID)));
        assertRequestSent(
                "seals",
                "{'ballot':7,'incarnation':'9a11c0de00000001','fromTerm':4,'term':5,'sequence':17,'leaderTerm':6}");
        assertThat(send(seal, "{'type':'SEAL_REFUSED','promised':9}"))
                .isEqualTo(new AcceptorReply.SealRefused(seal, new Ballot(9)));
    }

    @Test
    void encodesAndDecodesPagedQueriesForUnlearnedTransactions() throws Exception {
        assertThat(send(new AcceptorRequest.ListUnlearned(null, 10), "{'type':'UNLEARNED','held':['" + ID + "']}"))
                .isEqualTo(new AcceptorReply.Unlearned(List.of(ID)));
        assertRequestSent("unlearned", "{'limit':10}");

        assertThat(send(new AcceptorRequest.ListUnlearned(ID, 10), "{'type':'UNLEARNED','held':['" + OTHER + "']}"))
                .isEqualTo(new AcceptorReply.Unlearned(List.of(OTHER)));
        assertRequestSent("unlearned", "{'after':'" + ID + "','limit':10}");
    }

    @Test
    void ignoresUnknownReplyFieldsButFailsOnAnInvalidReply() throws Exception {
        AcceptorRequest request = new AcceptorRequest.Phase2a(ID, new Ballot(7), Proposal.ABORT);

        assertThat(send(request, "{'type':'ACCEPTED','since':1}"))
                .isEqualTo(new AcceptorReply.Phase2b(ID, new Ballot(7)));
        for (String reply : List.of(
                "",
                "null",
                "{}",
                "{'type':'ACCEPTED'},{'type':'ACCEPTED'}",
                "{'type':'REFUSED'}",
                "{'type':'UNLEARNED','held':[]}",
                "{'type':'VOTES_ACCEPTED'}",
                "{'type':'NEW'}")) {
            assertThatThrownBy(() -> send(request, reply)).as(reply).hasRootCauseInstanceOf(Exception.class);
        }
    }

    @Test
    void encodesEveryReplyAsItIsDecoded() {
        AcceptorRequest promise = new AcceptorRequest.Phase1a(ID, new Ballot(7));
        assertRoundTrip(promise, "{'type':'PROMISED','branches':{}}");
        assertRoundTrip(promise, "{'type':'PROMISED','registrar':{'ballot':4},'branches':{}}");
        assertRoundTrip(
                promise,
                "{'type':'PROMISED','registrar':{'ballot':0," + PARTICIPANTS
                        + "},'branches':{'a':{'ballot':0,'value':'PREPARED'},'b':{'ballot':5,'value':'ABORTED'}}}");
        assertRoundTrip(promise, "{'type':'REFUSED','promised':9}");
        assertRoundTrip(promise, "{'type':'REJECTED','reason':'SEALED'}");
        assertRoundTrip(promise, "{'type':'MISADDRESSED','acceptor':'n2','incarnation':'00000000000000cd'}");
        AcceptorRequest seal = new AcceptorRequest.Seal(TestIds.INCARNATION, 4, new Horizon(5, 17), 6, new Ballot(7));
        assertRoundTrip(seal, "{'type':'SEALED','held':['" + ID + "']}");
        assertRoundTrip(seal, "{'type':'SEAL_REFUSED','promised':9}");
        assertRoundTrip(new AcceptorRequest.VoteBundle(ID, MEMBERS, List.of("a")), "{'type':'VOTES_ACCEPTED'}");
        assertRoundTrip(new AcceptorRequest.Phase2a(ID, new Ballot(7), Proposal.ABORT), "{'type':'ACCEPTED'}");
        assertRoundTrip(new AcceptorRequest.ListUnlearned(null, 1), "{'type':'UNLEARNED','held':[]}");
    }

    private static void assertRoundTrip(AcceptorRequest request, String reply) {
        AcceptorReply decoded = AcceptorJson.readReply(request, AcceptorJson.LENIENT.readTree(json(reply)));
        assertThat(AcceptorJson.LENIENT.writeValueAsString(AcceptorJson.write(decoded)))
                .isEqualTo(json(reply));
    }

    /** A partly understood request from a newer node must not result in a promise or a vote. */
    @Test
    void rejectsARequestWithAnUnknownField() {
        String known = json("{'transaction':'" + ID + "'," + PARTICIPANTS + ",'prepared':['a']}");

        assertThat(AcceptorJson.readRequest("/v1/acceptor/relays", AcceptorJson.LENIENT.readTree(known)))
                .isEqualTo(new AcceptorRequest.VoteBundle(ID, MEMBERS, List.of("a")));
        for (String place : List.of("'transaction'", "'participant'")) {
            JsonNode newer = AcceptorJson.LENIENT.readTree(known.replaceFirst(json(place), json("'new':1," + place)));
            assertThatThrownBy(() -> AcceptorJson.readRequest("/v1/acceptor/relays", newer))
                    .hasMessageContaining("unknown field");
        }
    }

    @Test
    void decodesTheAcceptorIdsInANodesIdentityResponse() {
        respondWith("{'node':'n2','groups':[{'group':3,'replica':'n2~1','incarnation':'00000000000000ab',"
                + "'holders':['n1','n2'],'known':[{'replica':'n1','incarnation':'00000000000000cd'}]},"
                + "{'group':4,'replica':null,'incarnation':'00000000000000ef','holders':null,'known':null}]}");

        NodeIdentity identity = client.identity(url()).join().orElseThrow();

        assertThat(lastRequest().getUrl()).isEqualTo("/v1/acceptor");
        assertThat(identity.acceptorOf(3)).contains(new AcceptorId("n2~1", 0xab));
        assertThat(identity.acceptorOf(4)).contains(new AcceptorId("n2", 0xef));
        assertThat(identity.acceptorOf(5)).isEmpty();
        assertThat(identity.known(3, "n1")).contains(new AcceptorId("n1", 0xcd));
        assertThat(identity.known(3, "n2")).isEmpty();
        assertThat(client.holders(url()).join()).isEqualTo(Map.of(3, List.of("n1", "n2")));
    }
}
