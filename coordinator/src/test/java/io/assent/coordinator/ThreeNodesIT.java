package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Logs;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.ClusterVersion;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests request routing, commit pauses, leadership transfer and loss of quorum with three real nodes in one process. The tests share
 * one cluster, so those that move leaders or stop nodes run last.
 */
@SystemTest
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ThreeNodesIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final String[] BEARER = {"Authorization", "Bearer " + SECRET};
    private static final AtomicInteger KEYS = new AtomicInteger();
    private static final String[] PAUSER = {"Authorization", "Bearer auditor-" + SECRET};

    @TempDir
    private static Path directory;

    private static ThreeNodes nodes;

    private static Api node(int number) {
        return nodes.api(number);
    }

    private static void awaitReady(int number) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(300))
                .until(() -> node(number).get("/actuator/health/readiness").status() == 200);
    }

    @BeforeAll
    static void startAll() {
        nodes = new ThreeNodes(
                directory,
                "--assent.cluster.groups=2",
                "--assent.security.secret=" + SECRET,
                "--assent.security.clients[0].name=auditor",
                "--assent.security.clients[0].roles=PAUSER",
                "--assent.security.clients[0].secret=auditor-" + SECRET,
                "--assent.security.clients[1].name=anna",
                "--assent.security.clients[1].roles=OPERATOR",
                "--assent.security.clients[1].secret=anna-" + SECRET);
        nodes.startAll();
        for (int i = 1; i <= 3; i++) {
            awaitReady(i);
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(node(1).get("/v1/cluster", BEARER)
                                .body()
                                .path("groups")
                                .findValuesAsString("version"))
                        .containsOnly(String.valueOf(ClusterVersion.LATEST)));
    }

    @AfterAll
    static void stopAll() {
        nodes.close();
    }

    @Test
    void everyNodeServesBeginReadAndCommitAndNamesTheSameLeader() {
        for (int i = 1; i <= 3; i++) {
            String key = "key-" + i;
            Api.Reply begun = node(i).post("/v1/transactions", "", with("Idempotency-Key", key))
                    .expect(201);
            String id = begun.text("/id");
            for (int other = 1; other <= 3; other++) {
                Api.Reply again = node(other).post("/v1/transactions", "", with("Idempotency-Key", key));
                assertThat(again.expect(200).text("/id")).isEqualTo(id);
                Api.Reply read =
                        node(other).get("/v1/transactions/" + id, BEARER).expect(200);
                assertThat(read.text("/state")).isEqualTo("ACTIVE");
                assertThat(read.header("Assent-Leader")).isEqualTo(begun.header("Assent-Leader"));
            }
            Api.Reply committed = node(i % 3 + 1)
                    .post("/v1/transactions/" + id + "/commit", "{'branches':[]}", BEARER)
                    .expect(200);
            String index = committed.header("Assent-Index").orElseThrow();
            for (int other = 1; other <= 3; other++) {
                Api.Reply local =
                        node(other).get("/v1/transactions/" + id + "?consistency=local&minIndex=" + index, BEARER);
                assertThat(local.expect(200).text("/outcome")).isEqualTo("COMMITTED");
            }
        }
    }

    /** Two of the three nodes forward the items to the leader. */
    @Test
    @Tag("L12")
    void everyNodeServesEnlistmentsInABatchAndRespondsAfterTheirRecords() {
        String id = node(1).post("/v1/transactions", "{'timeout':'10m'}", with("Idempotency-Key", "batch"))
                .expect(201)
                .text("/id");
        TransactionId parsed = TransactionId.parse(id);
        String batch = "{'requests':[{'transaction':'" + id
                + "','enlist':{'participant':'p%d','endpoint':'http://127.0.0.1:1/a','token':'%s','calls':0}}]}";
        for (int i = 1; i <= 3; i++) {
            Api.Reply line = node(i).post("/v1/batch", batch.formatted(i, "k"), BEARER);

            assertThat(nodes.contexts().stream()
                            .flatMap(node -> node.getBean("logs", Logs.class).of(parsed.group()).stream())
                            .flatMap(log -> Stream.ofNullable(log.state().open(parsed)))
                            .map(open -> open.enlisted().size()))
                    .as("the number of logged branches on each node")
                    .contains(i);
            assertThat(line.text("/status")).isEqualTo("201");
            assertThat(line.text("/branch/participant")).isEqualTo("p" + i);
            assertThat(node(i).post("/v1/batch", batch.formatted(i, "other"), BEARER)
                            .text("/problem/type"))
                    .isEqualTo(ProblemType.BRANCH_CONFLICT.urn());
        }
        node(1).post("/v1/transactions/" + id + "/abort", "", BEARER).expect(200);
    }

    private static String[] with(String name, String value) {
        return new String[] {BEARER[0], BEARER[1], name, value};
    }

    @Test
    void eventStreamIncludesDecisionsOfOtherNodes() throws Exception {
        String leader = node(1).get("/v1/cluster", BEARER).text("/groups/0/leader");
        int listening = leader.equals("n1") ? 2 : 1;
        Api another = node(listening);
        HttpRequest request = HttpRequest.newBuilder(URI.create(another.url() + "/v1/events?name=watched"))
                .headers(BEARER)
                .build();
        Queue<String> received = new ConcurrentLinkedQueue<>();
        HttpClient client = HttpClient.newHttpClient();
        try {
            var _ = client.sendAsync(
                    request, HttpResponse.BodyHandlers.fromLineSubscriber(new LineCollector(received)));
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(300))
                    .ignoreExceptions()
                    .until(() -> {
                        // Leaders may change meanwhile, so any other node may be the one that decides.
                        for (int number = 1; number <= 3; number++) {
                            String id = node(number)
                                    .post("/v1/transactions", "{'name':'watched'}", BEARER)
                                    .expect(201)
                                    .text("/id");
                            node(number)
                                    .post("/v1/transactions/" + id + "/commit", "{'branches':[]}", BEARER)
                                    .expect(200);
                        }
                        return received.stream()
                                .anyMatch(line ->
                                        line.matches(".*\"node\":\"n[^" + listening + "]\",\"type\":\"DECIDED\".*"));
                    });
        } finally {
            // close() would wait for the end of the event stream.
            client.shutdownNow();
        }
    }

    /** Collects the lines of an event stream. */
    private record LineCollector(Queue<String> lines) implements Flow.Subscriber<String> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(String line) {
            lines.add(line);
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onComplete() {}
    }

    @Test
    void clusterStatusListsAllNodesGroupsAndReplicas() {
        Api.Reply cluster = node(2).get("/v1/cluster", BEARER).expect(200);

        for (int i = 0; i < 3; i++) {
            assertThat(cluster.text("/nodes/" + i + "/state")).isEqualTo("UP");
        }
        for (int group = 0; group < 2; group++) {
            assertThat(cluster.text("/groups/" + group + "/leader")).startsWith("n");
            assertThat(cluster.text("/groups/" + group + "/incarnation")).hasSize(16);
            assertThat(cluster.body().at("/groups/" + group + "/replicas")).hasSize(3);
        }
        assertThat(node(1).get("/v1/cluster/slots", BEARER).expect(200).body().at("/slots"))
                .hasSize(2);
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void operatorCanTransferLeadershipToEachNode() {
        for (int i = 1; i <= 3; i++) {
            String chosen = "n" + i;
            Api contacted = node(i % 3 + 1);
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> contacted
                                            .post("/v1/cluster/groups/1/leader", "{'node':'" + chosen + "'}", BEARER)
                                            .status()
                                    == 202
                            && chosen.equals(
                                    contacted.get("/v1/cluster", BEARER).text("/groups/1/leader")));
        }
    }

    @Test
    @Tag("L10")
    @Order(Order.DEFAULT + 1)
    void aLeasedTransactionSurvivesAPlannedChangeOfLeader() {
        String id = node(1).post("/v1/leases", "{'begin':{'timeout':'10m'},'count':2}", BEARER)
                .expect(201)
                .text("/transactions/1");

        changeLeaderOf(id);

        node(1).post("/v1/transactions/" + id + "/commit", "{'branches':[]}", BEARER)
                .expect(200);
    }

    @Test
    @Tag("L12")
    @Order(Order.DEFAULT + 1)
    void transactionsWithEnlistedBranchesSurviveTwoPlannedChangesOfLeader() {
        try (ScriptedParticipant participant = new ScriptedParticipant()) {
            String branch = "{'participant':'a','endpoint':'" + participant.endpoint() + "','token':'k','calls':%d}";
            // The transactions of one lease belong to one group.
            Api.Reply lease = node(1).post("/v1/leases", "{'begin':{'timeout':'10m'},'count':2}", BEARER)
                    .expect(201);
            String complete = "/v1/transactions/" + lease.text("/transactions/0");
            String incomplete = "/v1/transactions/" + lease.text("/transactions/1");
            node(2).post(complete + "/branches", branch.formatted(0), BEARER).expect(201);
            node(3).post(incomplete + "/branches", branch.formatted(0), BEARER).expect(201);

            changeLeaderOf(lease.text("/transactions/0"));
            changeLeaderOf(lease.text("/transactions/0"));

            assertThat(node(1).post(complete + "/commit", "{'branches':[" + branch.formatted(1) + "]}", BEARER)
                            .text("/outcome"))
                    .isEqualTo("COMMITTED");
            assertThat(node(1).post(incomplete + "/commit", "{'branches':[]}", BEARER)
                            .expect(409)
                            .response()
                            .body())
                    .contains("BRANCH_MISMATCH");
        }
    }

    @Test
    @Tag("C6")
    void aPauseHoldsTheCommitsOfBothGroupsUntilAnotherNodeEndsIt() {
        try (ScriptedParticipant participant = new ScriptedParticipant()) {
            String commit =
                    "{'wait':'%%s','branches':[{'participant':'a','endpoint':'%1$s'},{'participant':'b','endpoint':'%1$s'}]}"
                            .formatted(participant.endpoint());
            // A pause can reach its limit on a busy machine, and then proves nothing.
            await().atMost(TIMEOUT).until(() -> {
                List<String> paths = List.of(beginIn(0), beginIn(1));
                String pause = beginPause();
                List<String> states = paths.stream()
                        .map(path -> node(2).post(path + "/commit", commit.formatted("200ms"), BEARER)
                                .text("/state"))
                        .toList();
                if (node(3).delete(pause, PAUSER).status() != 204) {
                    return false;
                }
                assertThat(states).containsOnly("ACTIVE");
                for (String path : paths) {
                    await().atMost(TIMEOUT)
                            .until(() ->
                                    node(1).get(path, BEARER).text("/state").equals("COMMITTED"));
                    assertThat(node(1).get(path + "/events", BEARER).response().body())
                            .contains("Held by a commit pause");
                }
                node(1).delete(pause, PAUSER).expect(ProblemType.PAUSE_BROKEN);
                return true;
            });
        }
    }

    @Test
    @Tag("C6")
    void aPauseThatOmitsAGroupInUseIsBroken() {
        String pause = beginPause();

        assertThat(node(2).delete(pause.replace("-2-", "-1-"), PAUSER)
                        .expect(ProblemType.PAUSE_BROKEN)
                        .text("/detail"))
                .startsWith("A group was added");
        node(2).delete(pause, PAUSER).expect(ProblemType.PAUSE_BROKEN);
    }

    @Test
    void anOperatorMayNotPauseCommits() {
        node(1).post("/v1/pauses", "", "Authorization", "Bearer anna-" + SECRET).expect(ProblemType.FORBIDDEN);
    }

    @Test
    @Tag("C4")
    @Order(Order.DEFAULT + 1)
    void aChangeOfLeaderBreaksAPauseAndTheNextOneLasts() {
        String pause = beginPause();

        changeLeaderOf(1);

        node(2).delete(pause, PAUSER).expect(ProblemType.PAUSE_BROKEN);
        await().atMost(TIMEOUT).until(() -> node(2).delete(beginPause(), PAUSER).status() == 204);
    }

    /** Returns the path of a new pause. */
    private static String beginPause() {
        Api.Reply begun = await().atMost(TIMEOUT)
                .until(
                        () -> node(1).post("/v1/pauses", "{'participants':['a','b'],'limit':'5s'}", PAUSER),
                        reply -> reply.status() == 201);
        return begun.header("Location").orElseThrow();
    }

    /** Returns the path of a new transaction in the given group. */
    private static String beginIn(int group) {
        while (true) {
            String id = node(1).post(
                            "/v1/transactions",
                            "{'timeout':'10m'}",
                            with("Idempotency-Key", "pause-" + KEYS.incrementAndGet()))
                    .expect(201)
                    .text("/id");
            if (TransactionId.parse(id).group() == group) {
                return "/v1/transactions/" + id;
            }
            node(1).post("/v1/transactions/" + id + "/abort", "", BEARER).expect(200);
        }
    }

    private static void changeLeaderOf(String id) {
        changeLeaderOf(TransactionId.parse(id).group());
    }

    private static void changeLeaderOf(int group) {
        String leaderField = "/groups/" + group + "/leader";
        String next = node(1).get("/v1/cluster", BEARER).text(leaderField).equals("n1") ? "n2" : "n1";

        await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(() -> {
            node(1).post("/v1/cluster/groups/" + group + "/leader", "{'node':'" + next + "'}", BEARER);
            return next.equals(node(1).get("/v1/cluster", BEARER).text(leaderField));
        });
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void clusterSurvivesOneStoppedNodeAndReportsNoQuorumAfterTwo() {
        String id = node(1).post("/v1/transactions", "", BEARER).expect(201).text("/id");
        node(1).post("/v1/transactions/" + id + "/commit", "{'branches':[]}", BEARER)
                .expect(200);
        await().atMost(TIMEOUT)
                .until(() -> node(3).get("/v1/transactions/" + id + "?consistency=local", BEARER)
                                .status()
                        == 200);
        nodes.stop(1);

        node(2).post("/v1/transactions", "", with("Idempotency-Key", "k")).expect(201);

        nodes.stop(2);
        await().atMost(TIMEOUT)
                .until(() -> node(3).post("/v1/transactions", "", BEARER).status() == 503);
        node(3).post("/v1/transactions", "", BEARER).expect(ProblemType.NO_QUORUM);
        node(3).get("/v1/transactions/" + id, BEARER).expect(200);
        node(3).post("/v1/transactions/" + id + "/commit", "", BEARER).expect(200);
        node(3).get("/actuator/health/readiness").expect(200);
        node(3).get("/actuator/health/cluster", BEARER).expect(503);
        assertThat(node(3).get("/v1/cluster", BEARER).expect(200).text("/nodes/0/state"))
                .isEqualTo("DOWN");
        node(3).post("/v1/transactions", "").expect(ProblemType.UNAUTHENTICATED);
    }
}
