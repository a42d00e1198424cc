package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.nimbusds.jose.JOSEException;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the console in a real browser, over TLS and with an identity provider's tokens, before and after the leader of
 * three processes is killed. The steps form one test, because starting the cluster takes most of the time.
 */
@SystemTest
class ConsoleKilledLeaderIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String[] BEARER = {"Authorization", "Bearer " + SecuredNodes.SECRET};

    private SecuredNodes nodes;
    private Chromium browser;
    private ScriptedParticipant bankB;
    private ScriptedParticipant others;

    /** The node that serves the console, which is a follower at first. */
    private String serving;

    private String firstLeader;
    private Api api;

    @BeforeEach
    void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        Optional<Path> program = Chromium.program();
        assumeTrue(program.isPresent(), "skipped: needs the Debian package chromium");
        bankB = new ScriptedParticipant();
        others = new ScriptedParticipant();
        nodes = new SecuredNodes(directory);
        nodes.start();
        browser = new Chromium(program.orElseThrow(), directory.resolve("profile"), nodes.browserOption());
        browser.emulate(1100, false);
        nodes.awaitReady(TIMEOUT);
        api = nodes.api("n1");
        await().atMost(TIMEOUT).until(() -> nodes.ids().contains(leader()));
        firstLeader = leader();
        serving = firstLeader.equals("n2") ? "n1" : "n2";
        api = nodes.api(serving);
    }

    @AfterEach
    void close() {
        if (browser != null) {
            browser.close();
        }
        if (nodes != null) {
            nodes.close();
            bankB.close();
            others.close();
        }
    }

    @Test
    void namesEachProblemAndLetsOnlyAnOperatorActBeforeAndAfterTheLeaderIsKilled() throws Exception {
        signInAsViewerAfterMistakes();
        browser.awaitAfterRefresh("main", "The cluster is healthy", "Leader: " + firstLeader);

        String gone = "'endpoint':'" + others.endpoint("/gone", aResponse().withStatus(404)) + "','vote':'YES'";
        String aborted = begin("{'name':'refund'}");
        post(aborted + "/branches", "{'participant':'depot'," + gone + "}").expect(201);
        post(aborted + "/abort", "").expect(200);
        String stuck = begin("{'name':'transfer','labels':{'reference':'rent'}}");
        post(stuck + "/commit", "{'await':'DECISION','branches':[{'participant':'stock'," + gone + "}]}")
                .expect(200);

        String outage = abortBecauseOfBankB();

        assertSearchAcceptsWhatListsShow(stuck);
        assertHeadlineNamesAServiceThatCausesAborts(outage);
        assertHeadlineNamesAServiceThatHoldsLocks(stuck);
        assertOnlyAnOperatorIsOfferedActions();
        assertDialogOfUnconfirmedRollback(aborted);

        String overdrawn = begin("{'name':'withdrawal'}");
        post(overdrawn + "/abort", "{'message':'[bank-a: 409]'}").expect(200);
        String lost = begin("{'name':'payout'}");
        post(lost + "/commit", "{'await':'DECISION','branches':[{'participant':'vault'," + gone + "}]}")
                .expect(200);
        post(lost + "/resolution", "{'branch':'vault','outcome':'ABORTED','by':'berta','reason':'Disk lost'}")
                .expect(200);

        nodes.kill(firstLeader);

        browser.awaitAfterRefresh("h1", "Coordinator " + firstLeader + " does not respond");
        await().atMost(TIMEOUT).until(() -> nodes.ids().contains(leader()) && !leader().equals(firstLeader));
        browser.awaitAfterRefresh("[data-key=coordinators]", "Leader: " + leader());
        browser.saveScreenshots("leader-killed");
        assertDetailsHaveSurvived(stuck, aborted, lost);
        browser.open(api.url() + "/console/#/transactions/" + overdrawn);
        browser.awaitAfterRefresh("main", overdrawn, "unknown while " + firstLeader + " does not respond");
        resolveUnderTheNameInTheToken(stuck);
        assertHeadlineDistrustsADeadLeader();
        assertPageWithoutQuorumAndWithoutItsNode();
    }

    private String leader() {
        return api.get("/v1/cluster", BEARER).expect(200).text("/groups/0/leader");
    }

    private String begin(String body) {
        return api.post("/v1/transactions", body, BEARER).expect(201).text("/id");
    }

    private Api.Reply post(String path, String body) {
        return api.post("/v1/transactions/" + path, body, BEARER);
    }

    private void activate(String control) {
        browser.tabTo(control);
        browser.press("Enter");
    }

    private void enter(String secret) {
        await().atMost(TIMEOUT).until(() -> browser.focused().equals("secret"));
        browser.type(secret);
        browser.press("Enter");
    }

    private void awaitClosedDialog() {
        await().atMost(TIMEOUT).until(() -> browser.textOf("dialog").isEmpty());
    }

    private void signInAsViewerAfterMistakes() throws JOSEException {
        browser.open(api.url() + "/console/");
        enter("€" + SecuredNodes.SECRET);
        browser.awaitText("A secret or token has only letters, digits");
        enter(nodes.token("vera", "VIEWER", HOUR.negated()));
        browser.awaitText("The JSON Web Token was rejected");
        enter(nodes.token("shop", "INITIATOR", HOUR));
        browser.awaitText("\"shop\" is not permitted");
        activate("Cancel");
        awaitClosedDialog();

        activate("Sign in");
        enter(" “Bearer " + nodes.token("vera", "VIEWER", HOUR) + "”\u200b ");
        browser.awaitText("vera (VIEWER)");
        assertThat(browser.read("location.protocol")).isEqualTo("https:");
    }

    private void search(String field, String text, String expectedQuery) {
        browser.tabTo(field);
        browser.type(text);
        browser.press("Enter");
        await().atMost(TIMEOUT).until(() -> browser.textOf(".filters summary").endsWith(": " + expectedQuery));
    }

    private void assertSearchAcceptsWhatListsShow(String id) {
        String end = id.substring(32);
        activate("Transactions");
        browser.awaitText("refund");
        for (String label : List.of("rent", "reference=rent")) {
            search("label", "‘" + label + "’ ", "label " + label);
            assertThat(browser.textOf("tbody")).contains(end).doesNotContain("refund");
        }

        search("id", "what?", "id what?");
        assertThat(browser.textOf("main")).contains("at least 4 consecutive characters", "Started before");
        search("id", "transfer …" + end, "id " + end);
        assertThat(browser.textOf("tbody")).contains(end).doesNotContain("refund");
    }

    /** Returns the cause, which has only the address of bank-b. The coordinators' last request there has succeeded. */
    private String abortBecauseOfBankB() {
        String branch = "{'participant':'bank-b','endpoint':'" + bankB.endpoint() + "','vote':'YES'}";
        post(begin("") + "/commit", "{'branches':[" + branch + "]}").expect(200);
        String outage = URI.create(bankB.endpoint()).getAuthority() + ": no response";
        List<String> causes = new ArrayList<>(List.of(outage, outage, outage));
        causes.addAll(List.of("a: 409", "b: 409", "c: 409", "d: 409", "rare: 409"));
        causes.forEach(cause ->
                post(begin("") + "/abort", "{'message':'[" + cause + "]'}").expect(200));
        return outage;
    }

    private void assertHeadlineNamesAServiceThatCausesAborts(String outage) throws IOException {
        activate("Overview");
        browser.awaitAfterRefresh("h1", "bank-b makes transactions abort");
        assertThat(browser.textOf("[data-key=participants]")).containsPattern("bank-b ✕ causes aborts");
        assertThat(browser.text()).contains("3 transactions aborted because of bank-b", outage);
        browser.saveScreenshots("service-causes-aborts");

        browser.awaitAfterRefresh(".abort-reasons", "Other causes: 2 aborts");
        activate("Other causes");
        activate("rare: 409");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(browser.textOf("tbody"))
                        .contains("rare: 409")
                        .doesNotContain(outage));
        activate("Overview");
    }

    /** The ID has another incarnation, like one from before a restore. Each lookup reaches another node. */
    private void assertHeadlineNamesAServiceThatHoldsLocks(String id) throws IOException {
        String expired = id.substring(0, 4) + "1".repeat(12) + id.substring(16);
        String lookup = "{'branches':[{'transaction':'" + expired + "','branch':'bank-a'}]}";
        for (String node : List.of(serving, firstLeader)) {
            assertThat(nodes.api(node)
                            .post("/v1/outcomes/lookup", lookup, BEARER)
                            .text("/outcomes/0/outcome"))
                    .isEqualTo("EXPIRED");
        }

        browser.awaitAfterRefresh("h1", "bank-a holds locks that only an operator can free");
        assertThat(browser.text()).contains(expired, "assent prepared-branches");
        browser.saveScreenshots("service-holds-locks");
        browser.assertFitsANarrowWindow();
    }

    private void assertOnlyAnOperatorIsOfferedActions() throws JOSEException {
        browser.awaitAfterRefresh("main", "stock: commit not acknowledged", "depot: rollback not confirmed");
        assertThat(browser.text()).doesNotContain("Resolve…");

        activate("Sign out");
        browser.awaitText("Sign-in required");
        assertThat(browser.text()).doesNotContain("vera", "stock");
        enter(nodes.token("anna", "OPERATOR", HOUR));
        browser.awaitText("anna (OPERATOR)");
        browser.awaitText("Resolve…");
    }

    private void openResolution(String id) {
        browser.open(api.url() + "/console/#/transactions/" + id);
        browser.awaitAfterRefresh("main", id, "Resolve…");
        activate("Resolve…");
        browser.tabTo("outcome");
        browser.press(" ");
        browser.tabTo("reason");
    }

    private void assertDialogOfUnconfirmedRollback(String id) throws IOException {
        openResolution(id);
        assertThat(browser.textOf("fieldset")).contains("ABORTED").doesNotContain("COMMITTED");
        browser.type("   ");
        activate("Resolve this branch");
        assertThat(browser.focused()).isEqualTo("reason");
        assertThat(browser.read("document.activeElement.validationMessage")).contains("audit log");
        browser.saveScreenshots("resolve-rollback");

        browser.read("history.back()");
        awaitClosedDialog();
        browser.awaitAfterRefresh("main", "Coordinators", "depot: rollback not confirmed");
    }

    private void assertDetailsHaveSurvived(String stuck, String aborted, String lost) {
        browser.open(api.url() + "/console/#/transactions?label=reference:rent");
        browser.awaitAfterRefresh("tbody", stuck.substring(32), "transfer");
        browser.open(api.url() + "/console/#/transactions/" + aborted);
        browser.awaitAfterRefresh("main", aborted, "refund", "depot has not confirmed its rollback");
        browser.open(api.url() + "/console/#/transactions/" + lost);
        browser.awaitAfterRefresh("main", "payout", "recorded the branch of vault as ABORTED", "by berta: Disk lost");

        Api.Reply second =
                post(lost + "/resolution", "{'branch':'vault','outcome':'COMMITTED','by':'carl','reason':'r'}");
        assertThat(second.expect(409).text("/detail")).contains("already resolved as ABORTED by berta");
    }

    private void resolveUnderTheNameInTheToken(String id) {
        openResolution(id);
        browser.type("booked by hand");
        activate("Resolve this branch");
        browser.awaitText("stock is recorded as COMMITTED.");
        browser.press("Enter");
        browser.awaitText("COMMITTED by anna: booked by hand");
        activate("Overview");
    }

    /** An election ends too soon to be observed, so the page receives the view that the survivors had before it. */
    private void assertHeadlineDistrustsADeadLeader() {
        browser.read("""
                window.originalFetch = fetch,
                window.fetch = async (url, options) => {
                    const response = await originalFetch(url, options);
                    if (!url.pathname.endsWith('/cluster')) return response;
                    const cluster = await response.json();
                    cluster.groups[0].leader = '%s';
                    cluster.groups[0].replicas.forEach(each => each.role = each.role.replace('LEADER', 'FOLLOWER'));
                    return Response.json(cluster);
                }""".formatted(firstLeader));
        browser.awaitAfterRefresh("h1", "The cluster has no leader");
        assertThat(browser.textOf(".status-row"))
                .contains("Coordinator " + firstLeader + " does not respond")
                .doesNotContain("Leader:");
        browser.read("window.fetch = originalFetch");
    }

    private void assertPageWithoutQuorumAndWithoutItsNode() throws IOException {
        nodes.ids().stream()
                .filter(id -> !id.equals(serving) && !id.equals(firstLeader))
                .forEach(nodes::kill);
        browser.awaitAfterRefresh("h1", "The cluster has no quorum");
        assertThat(browser.textOf("[data-key=coordinators]")).contains(serving + " ✓ UP");
        activate("Cluster");
        browser.awaitText("A quorum is 2 of 3 replicas.");
        assertThat(browser.text()).contains("✓");

        nodes.kill(serving);

        browser.awaitAfterRefresh("#freshness", "The coordinator is unreachable.", "Last updated");
        assertThat(browser.text()).contains(serving).doesNotContain("✓");
        browser.saveScreenshots("stale");
    }
}
