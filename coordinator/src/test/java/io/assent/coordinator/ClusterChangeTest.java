package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.get;
import static com.github.tomakehurst.wiremock.client.WireMock.okJson;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.options;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.WireMockServer;
import io.assent.coordinator.cluster.scaling.CatalogTasks;
import io.assent.coordinator.leader.Log;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.LayoutView;
import io.assent.protocol.api.MeasurementsView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.cluster.NodeReport;
import io.assent.protocol.state.ClusterCodec;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotPart;
import io.assent.protocol.state.SlotRange;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestConstructor;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the routes that change the nodes, replicas and groups. WireMock simulates the node that joins. The tests share
 * the catalog (the cluster's record of its nodes and groups), so each test removes the node that it has added.
 */
@SystemTest
@SpringBootTest(
        classes = FakeCoordinator.class,
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {"assent.cluster.hold=20ms", "assent.node.url=http://127.0.0.1:1", "assent.node.raft=127.0.0.1:11"
        })
@TestConstructor(autowireMode = TestConstructor.AutowireMode.ALL)
@ExtendWith(OutputCaptureExtension.class)
@DirtiesContext
class ClusterChangeTest {

    private static final String CLUSTER = "/v1/cluster";
    private static final String LAYOUT = CLUSTER + "/layout";
    private static final String NODES = CLUSTER + "/nodes";
    private static final String CATALOG = CLUSTER + "/catalog";
    private static final String PLAN = CLUSTER + "/plan";
    private static final String KEYS = CLUSTER + "/keys";
    private static final SlotPart PART = new SlotPart(1, new SlotRange(0, 9));
    private static final String PAGE = ClusterCodec.toText(new LogRecord.Imported(PART, null, List.of(), true));
    private static final WireMockServer OTHER =
            new WireMockServer(options().bindAddress("127.0.0.1").dynamicPort());

    @TempDir
    private static Path directory;

    private final FakeGroup group;
    private final Api api;
    private final MeterRegistry meters;

    ClusterChangeTest(FakeGroup group, Api api, MeterRegistry meters) {
        this.group = group;
        this.api = api;
        this.meters = meters;
    }

    @DynamicPropertySource
    static void start(DynamicPropertyRegistry registry) {
        OTHER.start();
        registry.add("assent.cluster.connect-timeout", () -> "30s");
        registry.add("assent.node.data-dir", directory::toString);
    }

    @BeforeAll
    static void startPlanner(@Autowired CatalogTasks tasks) {
        tasks.start();
    }

    @AfterAll
    static void stop() {
        OTHER.stop();
    }

    @BeforeEach
    void lead() {
        OTHER.resetAll();
        group.setLeadership(new Log.Leadership(FakeGroup.TERM, "n1", true));
    }

    @Test
    void addsDrainsAndRemovesANode(CapturedOutput output) {
        otherHosts();

        assertThat(acceptedTwice(this::register).nodes())
                .contains(new LayoutView.Node("n2", otherUrl(), "b", "ACTIVE", List.of()));
        assertThat(api.delete(NODES + "/n2?force=true").expect(409).text("/detail"))
                .contains("Only a node that does not respond");
        assertThat(states(acceptedTwice(() -> api.post(NODES + "/n2/drain", ""))))
                .containsExactly("ACTIVE", "DRAINED");
        assertThat(states(acceptedTwice(() -> api.delete(NODES + "/n2/drain")))).containsExactly("ACTIVE", "ACTIVE");
        api.post(NODES + "/n2/drain", "").expect(202);
        assertThat(states(acceptedTwice(() -> api.delete(NODES + "/n2")))).containsExactly("ACTIVE");

        assertAudited(output, "A node registers: node=n2 url=" + otherUrl());
        assertAudited(output, "An operator drains a node: node=n2");
        assertAudited(output, "An operator cancels a drain: node=n2");
        assertAudited(output, "An operator removes a node: node=n2 force=false");
    }

    @Test
    void removesAnUnresponsiveNodeOnlyByForce(CapturedOutput output) {
        otherHosts();
        register().expect(202);
        OTHER.resetAll();

        assertThat(api.delete(NODES + "/n2").expect(409).text("/detail")).contains("force=true");
        assertThat(api.patch(CLUSTER, "{'groups':8}").expect(409).text("/detail"))
                .contains("[n2] do not respond");
        assertThat(states(layoutIn(api.delete(NODES + "/n2?force=true").expect(202))))
                .containsExactly("ACTIVE", "REMOVING");

        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .untilAsserted(
                        () -> assertThat(states(layoutIn(api.get(LAYOUT)))).containsExactly("ACTIVE"));
        assertAudited(output, "An operator removes a node: node=n2 force=true");
    }

    @Test
    void addsOnlyANodeThatHasPersistedTheVersion() {
        otherHosts();
        otherPersists(2);

        assertThat(detailOf(register())).contains("The cluster has version 4, which node n2 has not persisted");
        assertThat(states(layoutIn(api.get(LAYOUT)))).containsExactly("ACTIVE");

        otherPersists(ClusterVersion.MINIMUM);
        register().expect(202);
        api.post(NODES + "/n2/drain", "").expect(202);
        api.delete(NODES + "/n2").expect(202);
    }

    @Test
    void addsGroupsAndReportsTheRemainingWork(CapturedOutput output) {
        LayoutView accepted = acceptedTwice(() -> api.patch(CLUSTER, "{'groups':2}"));

        assertThat(accepted.settled()).isFalse();
        assertThat(accepted.slotsToMove()).isEqualTo(SlotRange.SLOTS / 2);
        assertThat(accepted.groups()).map(LayoutView.Group::slots).containsExactly(SlotRange.SLOTS, 0);
        // The fake node never opens the new group.
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .untilAsserted(() -> {
                    assertThat(api.get(LAYOUT).expect(200).text("/waitingFor")).isEqualTo("group 1 has no leader");
                    assertThat(meters.get("assent.cluster.slots.moving").gauge().value())
                            .isEqualTo(accepted.slotsToMove());
                });
        assertThat(api.patch(CLUSTER, "{'groups':1}").expect(409).text("/detail"))
                .contains("cannot be lowered");
        assertThat(api.patch(CLUSTER, "{'groups':1000}").expect(409).text("/detail"))
                .contains("the maximum is 64 per node");
        assertAudited(output, "An operator resizes the cluster: groups=2 replicas=unchanged");
    }

    @Test
    void planListsTheStepsAndChangesNothing() {
        LayoutView before = layoutIn(api.get(LAYOUT));

        Api.Reply plan = api.post(PLAN, "{'groups':4}").expect(200);

        assertThat(plan.body().findValuesAsString("description"))
                .contains("Create group 3 on node n1", "Move 4096 slots from group 0 to group 3");
        assertThat(plan.text("/layout/groups/3/slots")).isEqualTo("4096");
        assertThat(layoutIn(api.get(LAYOUT)).groups()).isEqualTo(before.groups());
    }

    @Test
    void planOfAnUnsafeChangeIsRejectedLikeTheChange() {
        assertThat(api.post(PLAN, "{'drain':'n1'}")
                        .expect(ProblemType.CLUSTER_CONFLICT)
                        .text("/detail"))
                .isEqualTo(detailOf(api.post(NODES + "/n1/drain", "")));
        assertThat(detailOf(api.post(PLAN, "{'groups':1000}"))).contains("the maximum is 64 per node");
    }

    @Test
    void planRequiresExactlyOneValidChange() {
        for (String body : List.of(
                "",
                "{}",
                "{'drain':'n1','groups':2}",
                "{'drain':'n1','force':true}",
                "{'remove':'n~'}",
                "{'groups':0}",
                "{'version':-1}")) {
            api.post(PLAN, body).expect(ProblemType.INVALID_REQUEST);
        }
    }

    @Test
    void measurementsCompareTheClocksOfTheNodes() {
        String path = CLUSTER + "/measurements";
        long ahead = System.currentTimeMillis() + Duration.ofDays(2).toMillis();
        MeasurementsView other = new MeasurementsView(
                List.of(new MeasurementsView.Node("n2", ahead, 0, 0, 0, List.of(), true)), List.of());
        OTHER.stubFor(get(path).willReturn(okJson(JsonMapper.shared().writeValueAsString(other))));
        otherHosts();
        register().expect(202);

        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            Api.Reply reply = api.get(path).expect(200);
            assertThat(reply.text("/nodes/0/replicas/0/bytes")).isEqualTo("1000");
            assertThat(Duration.ofMillis(
                            reply.body().at("/nodes/1/clockOffsetMillis").asLong(0)))
                    .isBetween(Duration.ofHours(47), Duration.ofHours(49));
        });

        api.post(NODES + "/n2/drain", "").expect(202);
        api.delete(NODES + "/n2").expect(202);
    }

    @Test
    void rejectsAnUnsafeChangeAndNamesTheObstacle(CapturedOutput output) {
        long epoch = layoutIn(api.get(LAYOUT)).epoch();
        int logged = output.getAll().length();

        assertThat(detailOf(api.post(NODES + "/n1/drain", ""))).contains("Add a node first");
        assertThat(detailOf(api.post(NODES + "/n9/drain", ""))).contains("no node n9");
        assertThat(detailOf(api.delete(NODES + "/n9/drain"))).contains("no node n9");
        assertThat(detailOf(api.delete(NODES + "/n1"))).contains("Drain it first");
        assertThat(detailOf(api.patch(CLUSTER, "{'replicas':5}"))).contains("too few for 5 replicas");
        assertThat(detailOf(register())).contains("does not respond at " + otherUrl());
        otherHosts(0);
        assertThat(register().expect(ProblemType.CLUSTER_CONFLICT).text("/detail"))
                .contains("does not belong to this cluster");

        assertThat(layoutIn(api.get(LAYOUT)).epoch()).isEqualTo(epoch);
        assertThat(output.getAll().substring(logged)).doesNotContain("An operator", "A node registers");
    }

    @Test
    void rejectsAnInvalidRequestAndNamesTheField() {
        String invalid = NODES + "/n~1";

        assertInvalid(api.post(invalid + "/drain", ""), "id");
        assertInvalid(api.delete(invalid + "/drain"), "id");
        assertInvalid(api.delete(invalid), "id");
        assertInvalid(api.post(NODES, ""), "id");
        assertInvalid(api.post(NODES, "{'id':'n2','url':'n2'}"), "url");
        assertInvalid(api.patch(CLUSTER, "{'groups':0}"), "groups");
        assertInvalid(api.patch(CLUSTER, "{'groups':1025}"), "groups");
        assertInvalid(api.patch(CLUSTER, "{'replicas':10}"), "replicas");
        assertInvalid(api.patch(CLUSTER, "{'version':2,'replicas':1}"), "version");
        assertInvalid(api.post(CATALOG, "{'cluster':0,'confirmed':0,'catalog':'x'}"), "catalog");
        assertInvalid(api.post(KEYS, "{'group':0,'page':'x'}"), "page");
        assertInvalid(api.post(KEYS, "{'group':99,'page':'" + PAGE + "'}"), "group");
        assertInvalid(api.post(CLUSTER + "/members?version=x", "{}"), "version");
        assertThat(api.delete(NODES + "/n1?force=perhaps")
                        .expect(ProblemType.INVALID_REQUEST)
                        .text("/detail"))
                .contains("force", "true or false");
    }

    @Test
    void withoutALeaderChangesNothingAndShowsAnUnconfirmedLayout() {
        group.loseLeader();

        register().expect(ProblemType.NO_QUORUM);
        api.post(PLAN, "{'groups':4}").expect(ProblemType.NO_QUORUM);
        api.post(NODES + "/n1/drain", "").expect(ProblemType.NO_QUORUM);
        api.delete(NODES + "/n1/drain").expect(ProblemType.NO_QUORUM);
        api.delete(NODES + "/n1").expect(ProblemType.NO_QUORUM);
        api.patch(CLUSTER, "{'groups':4}").expect(ProblemType.NO_QUORUM);
        api.post(KEYS, "{'group':0,'page':'" + PAGE + "'}").expect(ProblemType.NO_QUORUM);

        LayoutView layout = layoutIn(api.get(LAYOUT).expect(200));
        assertThat(layout.settled()).isFalse();
        assertThat(layout.waitingFor()).contains("has not confirmed");
    }

    @Test
    void catalogRouteReturnsTheClustersNodesAndTheGroupsThatThisNodeLeads() {
        String catalog = api.get(CATALOG).expect(200).text("/catalog");
        Api.Reply report = api.post(CATALOG, "").expect(200);

        assertThat(ClusterCodec.fromText(catalog, LogRecord.CatalogChanged.class)
                        .catalog()
                        .node("n1"))
                .map(ClusterNode::raft)
                .contains("127.0.0.1:11");
        assertThat(report.text("/node/id")).isEqualTo("n1");
        assertThat(report.text("/led/0/group")).isEqualTo("0");
    }

    @Test
    void groupAcquiresMovedSlotsOnReceivingTheLastPageOfKeys() {
        group.apply(new LogRecord.Released(PART), FakeGroup.TERM);

        assertThat(api.post(KEYS, "{'group':0,'page':'" + PAGE + "'}")
                        .expect(200)
                        .text("/acquired"))
                .isEqualTo("true");
        assertThat(group.state().cluster().acquired()).isEqualTo(PART);
    }

    /** Makes the other node report that it hosts the given groups. */
    private static void otherHosts(Integer... groups) {
        ClusterNode node = new ClusterNode("n2", "n2", otherUrl(), "127.0.0.1:12", "b", ClusterNode.State.ACTIVE);
        NodeReport report = new NodeReport(node, 0, 0, List.of(groups), 0, List.of());
        OTHER.stubFor(post(CATALOG).willReturn(okJson(JsonMapper.shared().writeValueAsString(report))));
        otherPersists(ClusterVersion.LATEST);
    }

    private static void otherPersists(int version) {
        OTHER.stubFor(post(CLUSTER + "/version").willReturn(okJson("{\"persisted\":" + version + "}")));
    }

    private static String otherUrl() {
        return "http://127.0.0.1:" + OTHER.port();
    }

    private Api.Reply register() {
        return api.post(NODES, "{'id':'n2','url':'" + otherUrl() + "'}");
    }

    /** Sends a request twice, and checks that the repetition changes nothing. */
    private static LayoutView acceptedTwice(Supplier<Api.Reply> request) {
        LayoutView first = layoutIn(request.get().expect(202));
        assertThat(layoutIn(request.get().expect(202))).isEqualTo(first);
        return first;
    }

    private static LayoutView layoutIn(Api.Reply reply) {
        return JsonMapper.shared().treeToValue(reply.body(), LayoutView.class);
    }

    private static List<String> states(LayoutView layout) {
        return layout.nodes().stream().map(LayoutView.Node::state).toList();
    }

    private static String detailOf(Api.Reply conflict) {
        return conflict.expect(ProblemType.CLUSTER_CONFLICT).text("/detail");
    }

    private static void assertInvalid(Api.Reply reply, String field) {
        assertThat(reply.expect(ProblemType.INVALID_REQUEST).fields()).containsExactly(field);
    }

    private static void assertAudited(CapturedOutput output, String action) {
        assertThat(output).containsPattern("assent\\.audit.*\\Q" + action + "\\E epoch=\\d+ caller=\"");
    }
}
