package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.launcher.Ports;
import io.assent.protocol.FullTierTest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Tests the console's saga pages by keyboard in a real browser, against one real node. {@code
 * -Dassent.pictures=<directory>} saves screenshots.
 */
@FullTierTest
class ConsoleSagasIT {

    private static final String SECRET_OF_ANNA = "anna-0123456789abcdef0123456789abcdef";
    private static final String SECRET_OF_BEN = "ben-0123456789abcdef0123456789abcdef";
    private static final String[] AS_BEN = {"Authorization", "Bearer " + SECRET_OF_BEN};
    private static final String[] TWO_OPERATORS = {
        "--assent.lra.anonymous=true",
        "--assent.security.two-person=true",
        "--assent.security.clients[0].name=anna",
        "--assent.security.clients[0].secret=" + SECRET_OF_ANNA,
        "--assent.security.clients[0].roles=OPERATOR",
        "--assent.security.clients[1].name=ben",
        "--assent.security.clients[1].secret=" + SECRET_OF_BEN,
        "--assent.security.clients[1].roles=OPERATOR,INITIATOR"
    };

    /** The path of a step of the SDK, without the last segment. */
    private static final String FLIGHT = "assent/v1/sagas/airline/flight/" + "5e".repeat(32);

    @TempDir
    private Path directory;

    private LraParticipant shop;
    private Chromium browser;
    private ConfigurableApplicationContext node;
    private Lra lra;

    @BeforeEach
    void openBrowser() throws IOException {
        Optional<Path> program = Chromium.program();
        assumeTrue(program.isPresent(), "skipped: needs the Debian package chromium");
        shop = new LraParticipant();
        browser = new Chromium(program.orElseThrow(), directory.resolve("profile"));
        browser.emulate(1100, false);
    }

    @AfterEach
    void close() {
        if (browser != null) {
            browser.close();
            shop.close();
        }
        if (node != null) {
            node.close();
        }
    }

    private void startNode(String data, String... own) {
        List<Integer> ports = Ports.free(2);
        Stream<String> common = Stream.of(
                "--server.port=" + ports.getFirst(),
                "--assent.node.id=n1",
                "--assent.node.url=http://127.0.0.1:" + ports.getFirst(),
                "--assent.node.raft=127.0.0.1:" + ports.getLast(),
                "--assent.node.data-dir=" + directory.resolve(data),
                "--assent.delivery.request-timeout=30s",
                "--assent.lra.url=http://127.0.0.1:0/lra-coordinator",
                "--assent.lra.stuck-after=1h");
        node = new SpringApplicationBuilder(CoordinatorApplication.class)
                .run(Stream.concat(common, Stream.of(own)).toArray(String[]::new));
        Api api = new Api(ports.getFirst());
        await().atMost(Lra.TIMEOUT)
                .until(() -> api.get("/actuator/health/readiness").status() == 200);
        lra = new Lra(api);
    }

    private String startSaga(String name, String... steps) {
        String saga = lra.start("ClientID=" + name + "&Key=%3Cb%3E" + steps.length);
        for (String step : steps) {
            String links = shop.links(step, "compensate", "complete");
            lra.api().put(Lra.pathOf(saga), links, AS_BEN).expect(200);
        }
        return saga;
    }

    @Test
    void operatorsCancelRetryAndSettleASagaAndDealWithHeldOnesAfterARestore() throws Exception {
        startNode("first", TWO_OPERATORS);
        String trip = startSaga("trip", FLIGHT, "room");
        lra.join(lra.nest(trip), "<" + shop.url("/car/compensate?card=4111") + ">; rel=compensate")
                .expect(200);
        shop.respond("/car/compensate", 409, "The car has <b>left</b>");
        shop.respond("/room/compensate", 503, "The database is down");
        String released = startSaga("%3Ci%3Etour%3C/i%3E", "guide");
        String closed = startSaga("cruise", "cabin");

        findAndCancel();
        assertStepsShowWhyTheSagaDoesNotFinish();
        retryFailedStep();
        settleWithASecondOperator(trip);

        Path backups = backUp();
        browser.open("about:blank");
        node.close();
        startNode("restored", "--assent.cluster.restore=" + backups);
        releaseAndClose(released, closed);
    }

    @Test
    void showsTheSagasThatAServiceWaitsToResumeOrCannotResume() throws IOException {
        startNode("only");
        String trip = lra.start("ClientID=trip");
        lra.put(trip, "cancel").expect(200);
        String segment = trip.substring(trip.lastIndexOf('/') + 1);
        String forgotten = segment.substring(0, 32) + "0".repeat(12);
        String waiting = "{'id':'" + segment + "','name':'trip','dueInMillis':9000000,'lastError':'<b>down</b>'}";
        String blocked = "{'id':'" + forgotten + "','name':'<i>tour</i>','blocked':true,'lastError':'No method'}";

        reportResumptions(waiting);
        browser.open(lra.api().url() + "/console/");
        browser.awaitText("The cluster is healthy");
        reportResumptions(waiting, blocked);
        awaitTextOf("main", "1 saga needs attention", "1 saga cannot be resumed at shop.");

        activate("1 saga", "Further sagas are not listed.");
        awaitTextOf(
                "[data-key=resumptions]",
                "<i>tour</i>",
                "cannot be resumed",
                "shop",
                "waits, next attempt in 2 h",
                "<b>down</b>",
                "repeat the call");
        browser.saveScreenshots("sagas-waiting");
        browser.assertFitsANarrowWindow();

        browser.open(lra.api().url() + "/console/#/sagas/" + forgotten);
        awaitTextOf("main", "<i>tour</i>", "no longer have this saga", "cannot be resumed", "No method", "What to do");
        browser.open(lra.api().url() + "/console/#/sagas/" + segment.substring(0, 44));
        awaitTextOf("main", "CANCELLED", "waits, next attempt in 2 h", "<b>down</b>");
        browser.saveScreenshots("saga-waiting");

        assertPagesWorkWithoutTheRouteForResumptions();
    }

    private void reportResumptions(String... sagas) {
        String report = "{'participant':'shop','truncated':true,'sagas':[" + String.join(",", sagas) + "]}";
        lra.api().post("/v1/resumptions", report).expect(200);
    }

    /** Diverts the page's request to a route that the node lacks, as an earlier release lacks this one. */
    private void assertPagesWorkWithoutTheRouteForResumptions() {
        browser.read(
                "window.fetch = (send => (url, options) => send(String(url).replace('resumptions', 'absent'), options))(fetch)");
        await().atMost(Lra.TIMEOUT)
                .untilAsserted(
                        () -> assertThat(browser.text()).contains("CANCELLED").doesNotContain("resumed", "Resumption"));
        activate("Sagas", "Needs attention");
        await().atMost(Lra.TIMEOUT)
                .untilAsserted(() -> assertThat(browser.text()).contains("trip").doesNotContain("resumed"));
        activate("Overview", "The cluster is healthy");
    }

    private void awaitTextOf(String selector, String... texts) {
        await().atMost(Lra.TIMEOUT)
                .untilAsserted(() -> assertThat(browser.textOf(selector)).contains(texts));
    }

    private void findAndCancel() throws IOException {
        browser.open(lra.api().url() + "/console/#/sagas");
        await().atMost(Lra.TIMEOUT).until(() -> browser.focused().equals("secret"));
        browser.type(SECRET_OF_ANNA);
        browser.press("Enter");
        browser.awaitText("<i>tour</i>");
        assertThat(browser.textOf("tbody")).contains("trip · <b>2", "cruise · <b>1");
        browser.tabTo("name");
        browser.type("trip");
        browser.press("Enter");
        await().atMost(Lra.TIMEOUT)
                .untilAsserted(() ->
                        assertThat(browser.textOf("tbody")).contains("trip").doesNotContain("cruise"));
        activate("trip", "1. airline: flight");

        activate("Cancel saga…", "Every step is compensated");
        confirm("Cancel this saga", "The cancellation was accepted");
    }

    private void assertStepsShowWhyTheSagaDoesNotFinish() throws IOException {
        browser.awaitText("The database is down");
        assertThat(browser.textOf("[data-key=cancellation]")).contains("Cancelled because of", "an operator", "Reason");
        assertThat(step(1)).contains("Row ID");
        assertThat(step(1)).contains("COMPENSATING", "none until later steps").doesNotContain("Retry", "Settle");
        assertThat(step(2)).containsPattern("Attempts\\s+[1-9]").contains("HTTP 503", "Next retry");
        assertThat(step(3)).contains("FAILED_TO_COMPENSATE", "The car has <b>left</b>", "Nested saga");
        assertThat(browser.text()).contains("anna: Checked").doesNotContain("card=");
        browser.saveScreenshots("saga");
        browser.assertFitsANarrowWindow();

        activate("Overview", "1 saga needs attention");
        browser.saveScreenshots("overview-sagas");
        activate("Show the sagas", "A step has failed permanently");
        assertThat(browser.text()).doesNotContain("cruise");
        browser.saveScreenshots("sagas");
        browser.assertFitsANarrowWindow();
        activate("trip", "1. airline: flight");
    }

    private void retryFailedStep() {
        shop.respond("/car/compensate", 200, "");
        activate("Retry… step 3", "Earlier steps may already have been compensated.");
        activate("Retry this step", "The retry was accepted");
        assertThat(browser.textOf("dialog")).contains("Some callbacks have not succeeded yet.");
        closeDialog();
        await().atMost(Lra.TIMEOUT).untilAsserted(() -> assertThat(step(3)).contains("COMPENSATED"));
    }

    private void settleWithASecondOperator(String trip) throws IOException {
        activate("Settle… step 2", "The step will be recorded as COMPENSATED.");
        assertThat(browser.textOf("dialog")).contains("only if the participant is permanently lost");
        browser.saveScreenshots("saga-settle");
        confirm("Settle this step", "An operator other than anna must also settle step 2");
        assertThat(shop.lines()).noneMatch(line -> line.contains("flight"));

        lra.api()
                .post(Lra.viewPathOf(trip) + "/settle", "{'step':2,'reason':'Refunded'}", AS_BEN)
                .expect(200);
        activate("Stop refreshing", "Refreshing is off.");
        activate("Start refreshing", "FINISHED");
        assertThat(step(2)).contains("COMPENSATED", "ben: Refunded");
        assertThat(browser.textOf("h1")).contains("CANCELLED");
    }

    private Path backUp() throws IOException, InterruptedException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        HttpRequest request = HttpRequest.newBuilder(URI.create(lra.api().url() + "/v1/cluster/groups/0/snapshot"))
                .headers(AS_BEN)
                .POST(BodyPublishers.noBody())
                .build();
        try (HttpClient client = HttpClient.newHttpClient()) {
            assertThat(client.send(request, BodyHandlers.ofFile(backups.resolve("group-0.backup")))
                            .statusCode())
                    .isEqualTo(200);
        }
        return backups;
    }

    private void releaseAndClose(String released, String closed) throws IOException {
        browser.open(lra.api().url() + "/console/#/sagas?attention=HELD");
        browser.awaitText("Held after a restore");
        browser.tabTo("id");
        browser.type("…" + released.replaceFirst(".*?[0-9a-f]{36}([0-9a-f]{8}).*", "$1"));
        browser.press("Enter");
        await().atMost(Lra.TIMEOUT)
                .until(() -> browser.read("document.querySelectorAll('tbody tr').length")
                        .equals("1"));
        assertThat(browser.read("location.hash")).matches("#/sagas\\?id=[0-9a-f]{8}");
        browser.tabTo("id");
        browser.type(released);
        browser.press("Enter");
        browser.awaitText("suspended while the saga is held");
        assertThat(browser.read("location.hash")).matches("#/sagas/[0-9a-f]{44}");
        browser.saveScreenshots("saga-held");

        activate("Release saga…", "The application can continue the saga.");
        browser.tabTo("reason");
        browser.type("Running");
        browser.tabTo("by");
        browser.type("carl");
        activate("Release this saga", "The saga is ACTIVE.");
        closeDialog();
        browser.awaitText("carl: Running");
        lra.put(released, "close").expect(200);

        activate("Sagas", "cruise");
        activate("cruise", "Close saga…");
        activate("Close saga…", "Every step is completed");
        confirm("Close this saga", "The closure was accepted");
        lra.awaitFinished(closed, "Closed");
    }

    private void activate(String control, String expectedText) {
        browser.tabTo(control);
        browser.press("Enter");
        browser.awaitText(expectedText);
    }

    /** Gives a reason, submits the open dialog, and dismisses its result. */
    private void confirm(String button, String expectedText) {
        browser.tabTo("reason");
        browser.type("Checked");
        activate(button, expectedText);
        closeDialog();
    }

    private void closeDialog() {
        browser.press("Enter");
        await().atMost(Lra.TIMEOUT).until(() -> browser.textOf("dialog").isEmpty());
    }

    private String step(int number) {
        return browser.textOf("[data-key=\"step " + number + "\"]");
    }
}
