package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An operator at the console, with a keyboard, in a real browser. {@code -Dassent.docs=write} takes the picture of the
 * documentation anew.
 */
@SystemTest
class ConsoleIT {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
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
        await().atMost(PATIENCE).until(() -> browser.focused().equals("secret"));
        browser.type(secret);
        browser.press("Enter");
    }

    private void startAll() {
        nodes.startAll();
        await().atMost(PATIENCE)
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

    /** A node that leads nothing: the console has to work there too. */
    private int follower() {
        String leader = nodes.api(1).get("/v1/cluster", BEARER).expect(200).text("/groups/0/leader");
        return leader.equals("n2") ? 1 : 2;
    }

    @Test
    void whatIsStuckIsFoundReadAndResolvedByKeyboard() throws IOException {
        try (ScriptedParticipant participant = new ScriptedParticipant()) {
            startAll();
            participant.replies("stock", "COMMIT", "{'type':'HEURISTIC','kind':'ROLLBACK'}");
            String heuristic = commit("refund", "stock", participant.endpoint());
            commit(
                    "transfer",
                    "bank-b",
                    participant.endpoint("/gone", aResponse().withStatus(404)));
            int asked = follower();
            browser.looks(1100, false);
            browser.open(nodes.api(asked).url() + "/console/");

            enter("x" + SECRET);
            browser.awaitText("This secret is wrong");
            enter(SECRET);
            browser.awaitText("2 transactions need attention");
            assertThat(browser.text())
                    .contains("bank-b has not confirmed the commit", "answered 404", "What to do", "order:17");
            takePicture();

            browser.tabTo("refund");
            browser.press("Enter");
            browser.awaitText("stock has rolled its branch back by itself");
            browser.awaitText("ROLLBACK by itself");
            assertThat(browser.text()).contains(heuristic, "<b>shop</b>");
            browser.awaitText("What happened");
            assertThat(browser.read("document.querySelector('.timeline').innerText"))
                    .containsSubsequence("Begun", "Voted", "YES", "Decided", "Ended its branch by itself", "ROLLBACK");
            takePictures("transaction");

            browser.tabTo("Resolve…");
            browser.press("Enter");
            browser.awaitText("The transaction is COMMITTED and stays so.");
            browser.tabTo("outcome");
            browser.press(" ");
            browser.tabTo("by");
            browser.type("anna");
            browser.tabTo("reason");
            browser.type("booked by hand");
            browser.tabTo("Resolve this branch");
            browser.press("Enter");
            browser.awaitText("stock stands as COMMITTED. The transaction is COMMITTED, as before.");
            browser.press("Enter");
            browser.awaitText("COMMITTED by anna: booked by hand");
            assertThat(nodes.api(asked)
                            .get("/v1/transactions/" + heuristic, BEARER)
                            .expect(200)
                            .text("/outcome"))
                    .isEqualTo("COMMITTED");

            browser.tabTo("Now");
            browser.press("Enter");
            browser.awaitText("1 transaction needs attention");
        }
    }

    @Test
    void whoHasASecretOfHerOwnIsNotAskedForHerName() throws IOException {
        try (ScriptedParticipant participant = new ScriptedParticipant()) {
            startAll();
            participant.replies("stock", "COMMIT", "{'type':'HEURISTIC','kind':'ROLLBACK'}");
            commit("refund", "stock", participant.endpoint());
            browser.open(nodes.api(1).url() + "/console/");
            enter(SECRET_OF_ANNA);
            browser.awaitText("1 transaction needs attention");
            browser.tabTo("refund");
            browser.press("Enter");
            browser.awaitText("ROLLBACK by itself");

            browser.tabTo("Resolve…");
            browser.press("Enter");
            browser.awaitText("It will stand in the log under your name, anna.");
            browser.tabTo("outcome");
            browser.press(" ");
            browser.tabTo("reason");
            browser.type("booked by hand");
            browser.tabTo("Resolve this branch");
            browser.press("Enter");

            browser.awaitText("stock stands as COMMITTED. The transaction is COMMITTED, as before.");
        }
    }

    /** What it looks like on a phone and on a desk, for whoever wants to see it with his own eyes. */
    private void takePictures(String name) throws IOException {
        String folder = System.getProperty("assent.pictures");
        if (folder != null) {
            for (int width : new int[] {360, 1100}) {
                for (boolean dark : new boolean[] {false, true}) {
                    browser.looks(width, dark);
                    browser.picture(Path.of(folder, name + "-" + width + (dark ? "-dark" : "") + ".png"));
                }
            }
            browser.looks(1100, false);
        }
    }

    private void takePicture() throws IOException {
        if ("write".equals(System.getProperty("assent.docs"))) {
            browser.picture(Path.of("..", "docs", "images", "console.png"));
        }
    }

    @Test
    void saysWhatNobodyTellsAndWhatIsOld() {
        nodes.start(1);
        browser.open(nodes.api(1).url() + "/console/");
        enter(SECRET);
        browser.awaitText("No trouble found, but this may be incomplete");
        browser.awaitText("n3: It cannot be reached");

        nodes.stop(1);

        browser.awaitText("How it is now is not known");
        assertThat(browser.text()).contains("What you see is", "Other coordinators: n2 n3");
    }
}
