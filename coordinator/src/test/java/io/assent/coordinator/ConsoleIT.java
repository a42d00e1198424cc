package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the console by keyboard in a real browser. {@code -Dassent.pictures=<directory>} saves screenshots at two
 * widths in both colour schemes.
 */
@SystemTest
class ConsoleIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final String SECRET_OF_ANNA = "anna-" + SECRET;
    private static final String[] BEARER = {"Authorization", "Bearer " + SECRET};

    @TempDir
    private Path directory;

    private ThreeNodes nodes;
    private Chromium browser;

    @BeforeEach
    void openBrowser() throws IOException {
        Optional<Path> program = Chromium.program();
        assumeTrue(program.isPresent(), "skipped: needs the Debian package chromium");
        nodes = new ThreeNodes(
                directory,
                "--assent.security.secret=" + SECRET,
                "--assent.security.clients[0].name=anna",
                "--assent.security.clients[0].secret=" + SECRET_OF_ANNA,
                "--assent.security.clients[0].roles=OPERATOR");
        browser = new Chromium(program.orElseThrow(), directory.resolve("profile"));
    }

    @AfterEach
    void close() {
        if (browser != null) {
            browser.close();
            nodes.close();
        }
    }

    private void enter(String secret) {
        await().atMost(TIMEOUT).until(() -> browser.focused().equals("secret"));
        browser.type(secret);
        browser.press("Enter");
    }

    private void startAll() {
        nodes.startAll();
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> nodes.api(1).post("/v1/transactions", "", BEARER).status() == 201);
    }

    /** Begins a transaction and commits it with one branch; returns its id. */
    private String commit(String name, String participant, String endpoint) {
        String id = nodes.api(1)
                .post(
                        "/v1/transactions",
                        "{'name':'" + name + "','initiator':'<b>shop</b>','labels':{'order':'17'}}",
                        BEARER)
                .expect(201)
                .text("/id");
        nodes.api(1)
                .post(
                        "/v1/transactions/" + id + "/commit",
                        "{'await':'DECISION','branches':[{'participant':'" + participant + "','endpoint':'" + endpoint
                                + "','vote':'YES'}]}",
                        BEARER)
                .expect(200);
        return id;
    }

    /** Returns a node that leads no group, so that it must fetch all data from the other nodes. */
    private int findFollower() {
        String leader = nodes.api(1).get("/v1/cluster", BEARER).expect(200).text("/groups/0/leader");
        return leader.equals("n2") ? 1 : 2;
    }

    @Test
    void operatorFindsInspectsAndResolvesAStuckTransactionByKeyboard() throws IOException {
        try (ScriptedParticipant participant = new ScriptedParticipant()) {
            startAll();
            participant.replyWith("stock", "COMMIT", "{'type':'HEURISTIC','kind':'ROLLBACK'}");
            finishOrders(participant);
            String heuristic = commit("refund", "stock", participant.endpoint());
            commit(
                    "transfer",
                    "bank-b",
                    participant.endpoint("/gone", aResponse().withStatus(404)));
            int follower = findFollower();
            browser.emulate(1100, false);
            browser.open(nodes.api(follower).url() + "/console/");

            enter("x" + SECRET);
            browser.awaitText("The coordinator rejected this secret.");
            enter(SECRET);
            browser.awaitText("2 transactions need attention");
            assertThat(browser.text())
                    .contains("bank-b has not acknowledged the commit", "returned HTTP 404", "What to do", "order:17");
            assertChartsShowTheLeadersActivity();
            browser.saveScreenshots("overview");

            browser.tabTo("refund");
            browser.press("Enter");
            browser.awaitText("stock rolled back its branch heuristically");
            browser.awaitText("Heuristic ROLLBACK");
            assertThat(browser.text()).contains(heuristic, "<b>shop</b>");
            browser.awaitText("Timeline");
            assertThat(browser.textOf(".timeline"))
                    .containsSubsequence("Started", "Voted", "YES", "Decided", "Heuristic outcome", "ROLLBACK");
            browser.saveScreenshots("transaction");

            browser.tabTo("Resolve…");
            browser.press("Enter");
            browser.awaitText("The transaction remains COMMITTED.");
            browser.tabTo("outcome");
            browser.press(" ");
            browser.tabTo("by");
            browser.type("anna");
            browser.tabTo("reason");
            browser.type("booked by hand");
            browser.tabTo("Resolve this branch");
            browser.press("Enter");
            browser.awaitText("stock is recorded as COMMITTED. The transaction is still COMMITTED.");
            browser.press("Enter");
            browser.awaitText("COMMITTED by anna: booked by hand");
            assertThat(nodes.api(follower)
                            .get("/v1/transactions/" + heuristic, BEARER)
                            .expect(200)
                            .text("/outcome"))
                    .isEqualTo("COMMITTED");

            browser.tabTo("Overview");
            browser.press("Enter");
            browser.awaitText("1 transaction needs attention");
            assertHeadlineAlsoCountsSagas();
            assertListLeadsToLanes();
        }
    }

    @Test
    @FullTierTest
    void waitsPageOfAFollowerShowsADeadlockAndLinksToItsVictim() throws IOException {
        startAll();
        Api follower = nodes.api(findFollower());
        String older = follower.post("/v1/transactions", "{'timeout':'1h'}", BEARER)
                .expect(201)
                .text("/id");
        String victim = follower.post("/v1/transactions", "{'timeout':'1h'}", BEARER)
                .expect(201)
                .text("/id");
        String victimLink = "…" + victim.substring(32);
        String wait = victimLink + " waits at bank-b for a lock of …" + older.substring(32);
        browser.open(follower.url() + "/console/#/waits");
        enter(SECRET);
        browser.awaitText("No participant reports a waiting transaction.");

        await().atMost(TIMEOUT).untilAsserted(() -> {
            follower.post(
                    "/v1/waits", WaitReports.report("bank-a", WaitReports.lockWait(older, 9_000, victim)), BEARER);
            follower.post("/v1/waits", WaitReports.report("bank-b", WaitReports.lockWait(victim, 200, older)), BEARER);
            assertThat(browser.textOf(".waits")).contains(wait);
            assertThat(browser.textOf(".deadlocks")).containsSubsequence("Victim", victimLink, wait, "waits at bank-a");
        });
        browser.saveScreenshots("waits");

        follower.post("/v1/transactions/" + victim + "/abort", "{'deadlock':true,'message':'<b>cycle</b>'}", BEARER)
                .expect(200);
        browser.awaitText("No participant reports a waiting transaction.");
        browser.tabTo(victimLink);
        browser.press("Enter");
        browser.awaitText("Timeline");
        assertThat(browser.textOf("[data-key=abort-reason]")).containsSubsequence("DEADLOCK", "<b>cycle</b>");
        browser.open(follower.url() + "/console/#/");
        browser.awaitText("The transaction was the victim of a deadlock");
    }

    @Test
    @FullTierTest
    void overviewOfAFollowerLeadsToAFailedCancellationAndItsTransaction() throws IOException {
        startAll();
        Api follower = nodes.api(findFollower());
        String id = follower.post("/v1/transactions", "{'name':'sold out'}", BEARER)
                .expect(201)
                .text("/id");
        follower.post("/v1/transactions/" + id + "/abort", "", BEARER).expect(200);
        String report = "{'participant':'shop','total':2,'actions':[{'transaction':'" + id + "','id':'hold-7',"
                + "'handler':'<i>payment</i>','step':'CANCEL','attempts':3,'failed':true,'lastError':'<b>gone</b>'}]}";
        follower.post("/v1/actions", report, BEARER).expect(200);
        browser.open(follower.url() + "/console/");
        enter(SECRET);
        browser.awaitText("2 actions could not be confirmed or cancelled at shop.");
        assertThat(browser.text()).doesNotContain("The cluster is healthy");

        browser.tabTo("2 actions");
        browser.press("Enter");
        browser.awaitText("<i>payment</i>: cancel");
        assertThat(browser.text())
                .contains("1 failed permanently. Reported", "Showing the oldest 1.", "hold-7", "<b>gone</b>");
        browser.saveScreenshots("actions");
        browser.tabTo("…" + id.substring(32));
        browser.press("Enter");
        browser.awaitText("sold out");

        follower.post("/v1/actions", "{'participant':'shop'}", BEARER).expect(200);
        browser.open(follower.url() + "/console/#/actions");
        browser.awaitText("No participant reports an action");
    }

    @Test
    @FullTierTest
    void followerGroupsAbortsByCauseAndFindsThemByTime() throws IOException {
        startAll();
        Api follower = nodes.api(findFollower());
        for (String message :
                List.of("[stock: 409] No tea", "[<i>shop</i>: <b>Bug</b>] <u>17</u>", "[stock: 409] No jam")) {
            String id = follower.post("/v1/transactions", "{'name':'order'}", BEARER)
                    .expect(201)
                    .text("/id");
            follower.post("/v1/transactions/" + id + "/abort", "{'message':'" + message + "'}", BEARER)
                    .expect(200);
        }
        browser.emulate(1100, false); // A narrow window collapses the search form.
        browser.open(follower.url() + "/console/");
        enter(SECRET);
        browser.awaitText("Top abort reasons");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(browser.textOf(".abort-reasons"))
                        .containsPattern("stock: 409\\s+2\\s+<i>shop</i>: <b>Bug</b>\\s+1\\s*$"));

        browser.tabTo("Top abort reasons");
        browser.press("Enter");
        browser.awaitText("Started before");
        assertThat(browser.textOf("tbody")).containsSubsequence("ABORTED", "stock: 409", "<i>shop</i>: <b>Bug</b>");
        browser.saveScreenshots("aborts");
        searchWith("to", "2020-01-31T12:00");
        browser.awaitText("No open or recently finished transactions match.");
        assertThat(browser.read("document.querySelector('[name=to]').value")).isEqualTo("2020-01-31T12:00");
        searchWith("to", "2999-01-31T12:00");
        browser.awaitText("stock: 409");

        browser.tabTo("order");
        browser.press("Enter");
        browser.awaitText("Timeline");
        assertThat(browser.textOf("[data-key=abort-reason]")).containsPattern("stock: 409\\s+INITIATOR\\s+No jam");
        browser.saveScreenshots("abort");
    }

    /** Sets the value directly, because the keys of a date field depend on the browser's locale. */
    private void searchWith(String field, String value) {
        browser.read("document.querySelector('[name=" + field + "]').value = '" + value + "'");
        browser.tabTo("Search");
        browser.press("Enter");
    }

    /** Finishes two transactions with two branches each: "order" commits, and "sold out" aborts on a NO vote. */
    private void finishOrders(ScriptedParticipant participant) {
        participant.replyWith("depot", "PREPARE", "{'type':'VOTE','vote':'NO','reason':'<i>empty</i>'}");
        String endpoint = "'endpoint':'" + participant.endpoint() + "'";
        Map.of("order", "shipping", "sold out", "depot").forEach((name, second) -> {
            String id = nodes.api(1)
                    .post("/v1/transactions", "{'name':'" + name + "'}", BEARER)
                    .expect(201)
                    .text("/id");
            String body = "{'branches':[{'participant':'billing'," + endpoint + "},{'participant':'" + second + "',"
                    + endpoint + "}]}";
            nodes.api(1).post("/v1/transactions/" + id + "/commit", body, BEARER);
        });
    }

    private void assertChartsShowTheLeadersActivity() {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(browser.textOf(".activity"))
                        .containsPattern("[1-9]\\d* commits?, 1 abort")
                        .containsSubsequence("Top abort reasons", "depot: VOTE_NO", "A participant voted NO")
                        .containsSubsequence(
                                "Commit latency",
                                "Median",
                                "votes",
                                "Median",
                                "decision",
                                "Median",
                                "acknowledgements",
                                "p99")
                        .doesNotContain("Partial data"));
        // Each canvas must have strongly colored pixels, which only the series use. One series may cover the other.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(browser.read("""
                        [...document.querySelectorAll('time-chart canvas')].map(canvas => canvas
                            .getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data
                            .some((red, i, data) => i % 4 === 0 && data[i + 3] > 30 && Math.abs(data[i + 1] - red) > 60))""")).isEqualTo("true,true,true,true,true"));
        browser.assertFitsANarrowWindow();
    }

    private void assertHeadlineAlsoCountsSagas() {
        browser.read("""
                window.originalFetch = fetch,
                window.fetch = (url, options) => url.pathname.endsWith('/sagas')
                    ? Promise.resolve(Response.json({sagas: [{id: 'a'}, {id: 'b'}]})) : originalFetch(url, options)""");
        browser.awaitAfterRefresh("h1", "1 transaction and 2 sagas need attention");
        browser.read("window.fetch = originalFetch");
    }

    private void assertListLeadsToLanes() throws IOException {
        browser.tabTo("Transactions");
        browser.press("Enter");
        browser.awaitText("sold out");
        assertThat(browser.textOf("thead"))
                .containsSubsequence("Transaction", "State", "Participants", "Started", "Duration");
        assertThat(browser.textOf("tbody")).containsPattern("(?s)billing, shipping.*?UTC\\)\\s+[\\d.]+ m?s\\s");
        browser.saveScreenshots("transactions");
        browser.assertFitsANarrowWindow();

        browser.tabTo("sold out");
        browser.press("Enter");
        browser.awaitText("Timeline");
        assertThat(browser.read("[...document.querySelectorAll('.lane .name')].map(name => name.innerText)"))
                .isEqualTo("Coordinator,billing,depot");
        assertThat(browser.read("[...document.querySelectorAll('.lane:nth-child(3) .marker')].map(dot => dot.title)"))
                .containsSubsequence("Enlisted", "Prepare sent", "Voted NO");
        assertThat(browser.textOf(".timeline")).contains("<i>empty</i>");
        assertThat(browser.textOf("h1")).startsWith("sold out");
        browser.assertFitsANarrowWindow();
    }

    @Test
    @FullTierTest
    void resolutionFormUsesTheNameOfTheAuthenticatedOperator() throws IOException {
        try (ScriptedParticipant participant = new ScriptedParticipant()) {
            startAll();
            participant.replyWith("stock", "COMMIT", "{'type':'HEURISTIC','kind':'ROLLBACK'}");
            commit("refund", "stock", participant.endpoint());
            browser.open(nodes.api(1).url() + "/console/");
            enter(SECRET_OF_ANNA);
            browser.awaitText("1 transaction needs attention");
            browser.tabTo("refund");
            browser.press("Enter");
            browser.awaitText("Heuristic ROLLBACK");

            browser.tabTo("Resolve…");
            browser.press("Enter");
            browser.awaitText("The audit log will record this resolution under your name, anna.");
            browser.tabTo("outcome");
            browser.press(" ");
            browser.tabTo("reason");
            browser.type("booked by hand");
            browser.tabTo("Resolve this branch");
            browser.press("Enter");

            browser.awaitText("stock is recorded as COMMITTED. The transaction is still COMMITTED.");
            browser.press("Enter");
            browser.awaitText("COMMITTED by anna: booked by hand");
            assertClusterPageFollowsAChange();
        }
    }

    private void assertClusterPageFollowsAChange() throws IOException {
        browser.tabTo("Cluster");
        browser.press("Enter");
        browser.awaitText("100% (16,384 slots)");
        assertThat(browser.textOf("[data-key=layout]")).contains("✓ settled", "3 nodes and 1 group");

        await().atMost(TIMEOUT).untilAsserted(() -> {
            nodes.api(1)
                    .patch("/v1/cluster", "{'groups':2,'replicas':2}", BEARER)
                    .expect(202);
            nodes.api(1).post("/v1/cluster/nodes/n3/drain", "", BEARER).expect(202);
        });

        browser.awaitAfterRefresh("[data-key=layout]", "✓ settled", "2 groups");
        browser.awaitAfterRefresh("[data-key=\"group 1\"]", "50% (8,192 slots)", "n1", "n2");
        assertThat(browser.textOf("[data-key=n3]")).containsSubsequence("DRAINED", "Hosts", "no group");
        assertThat(browser.textOf("[data-key=n1]")).containsSubsequence("ACTIVE", "Hosts", "groups 0, 1");
        browser.saveScreenshots("cluster");
        browser.assertFitsANarrowWindow();
    }

    /** Replaces the page's requests for the layout, to hold a response back and to show a step that passes quickly. */
    private void assertClusterPageDoesNotWaitForTheLayout() throws IOException {
        browser.read("""
                window.heldLayout = new Promise(resolve => window.sendLayout = resolve),
                window.originalFetch = fetch,
                window.fetch = (url, options) => url.pathname.endsWith('/layout')
                    ? heldLayout.then(body => Response.json(body)) : originalFetch(url, options)""");
        browser.tabTo("Cluster");
        browser.press("Enter");
        browser.awaitText("no leader");
        assertThat(browser.textOf("[data-key=layout]")).contains("Loading…");

        browser.read("""
                sendLayout({
                    replicas: 3, settled: false, replicaChangesLeft: 2, slotsToMove: 4096, waitingFor: '<b>n4</b> is slow',
                    slotMove: {from: 10, to: 19, source: 0, target: 1},
                    nodes: [{id: 'n1', zone: '<i>a</i>', state: 'DRAINING', groups: [0]}],
                    groups: [{id: 0, nodes: ['n1', 'n2'], target: ['n2', 'n4'], joining: 'n4', leaving: 'n1', slots: 12288}]
                })""");
        browser.awaitText("<b>n4</b> is slow");
        assertThat(browser.text())
                .containsSubsequence("2 left to add or remove", "Slots 10 to 19, from group 0 to group 1", "<i>a</i>")
                .containsSubsequence("75%", "Joining replica", "n4", "Leaving replica", "n1", "Target nodes", "n2, n4");
        browser.saveScreenshots("cluster-waiting");

        browser.read("window.fetch = originalFetch");
        browser.tabTo("Overview");
        browser.press("Enter");
        browser.awaitText("The cluster has no quorum");
    }

    @Test
    @FullTierTest
    void warnsOfIncompleteOrStaleDataWhenNodesAreUnreachable() throws IOException {
        nodes.start(1);
        browser.open(nodes.api(1).url() + "/console/");
        enter(SECRET);
        browser.awaitText("The cluster has no quorum");
        browser.awaitText("If a majority has lost its data");
        browser.awaitText("n3: The node is unreachable");
        browser.awaitText("Partial data: the charts omit the transactions led by n2, n3.");
        assertClusterPageDoesNotWaitForTheLayout();

        nodes.stop(1);

        browser.awaitText("The current status is unknown");
        assertThat(browser.text()).contains("Last updated", "Other coordinators: n2 n3");
        assertThat(browser.textOf("[data-key=coordinators]"))
                .contains("Unknown.")
                .doesNotContain("UP");
    }
}
