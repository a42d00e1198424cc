package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.protocol.FullTierTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests that a restarted coordinator serves finished transactions and their events from its history file. */
@FullTierTest
class HistoryIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    private ConfigurableApplicationContext start() {
        return start(directory.resolve("data"));
    }

    private static ConfigurableApplicationContext start(Path data) {
        return new SpringApplicationBuilder(CoordinatorApplication.class, FixedTimeoutExtender.class)
                .run(
                        "--server.port=0",
                        "--assent.node.data-dir=" + data,
                        "--assent.history.min-free=1MB",
                        "--assent.raft.election.step-down-wait=1h");
    }

    private static Api api(ConfigurableApplicationContext coordinator) {
        return new Api(coordinator.getEnvironment().getRequiredProperty("local.server.port", Integer.class));
    }

    private static String commit(Api api) {
        await().atMost(TIMEOUT).until(() -> api.post("/v1/transactions", "").status() == 201);
        String id = api.post("/v1/transactions", "{'name':'transfer','labels':{'order':'17'}}")
                .expect(201)
                .text("/id");
        api.post("/v1/transactions/" + id + "/commit", "{'branches':[]}").expect(200);
        return id;
    }

    @Test
    void finishedTransactionsAreFoundAfterARestart() {
        String id;
        String events;
        try (ConfigurableApplicationContext coordinator = start()) {
            id = commit(api(coordinator));
            events = api(coordinator)
                    .get("/v1/transactions/" + id + "/events")
                    .expect(200)
                    .response()
                    .body();
            assertThat(events).contains("BEGUN", "COMMIT_ASKED", "DECIDED", "\"complete\":true");
        }
        try (ConfigurableApplicationContext coordinator = start()) {
            Api api = api(coordinator);

            assertThat(api.get("/v1/transactions/" + id + "/events")
                            .expect(200)
                            .response()
                            .body())
                    .isEqualTo(events);
            Api.Reply found = api.get("/v1/transactions?name=transfer&label=order:17&outcome=COMMITTED")
                    .expect(200);
            assertThat(found.text("/transactions/0/id")).isEqualTo(id);
            assertThat(found.body().path("transactions")).hasSize(1);
        }
    }

    @Test
    void anAbortKeepsItsCauseAfterARestart() {
        String path;
        try (ConfigurableApplicationContext coordinator = start()) {
            Api api = api(coordinator);
            commit(api);
            path = "/v1/transactions/"
                    + api.post("/v1/transactions", "").expect(201).text("/id");
            api.post(path + "/abort", "{'message':'[bank-a: 409] Overdrawn'}").expect(200);
        }
        try (ConfigurableApplicationContext coordinator = start()) {
            Api api = api(coordinator);
            commit(api);

            assertThat(api.get(path).expect(200).text("/reason/cause")).isEqualTo("bank-a: 409");
            assertThat(api.get("/v1/transactions").expect(200).body().path("gaps"))
                    .isEmpty();
        }
    }

    /** Copies the history to a new cluster, for which the transaction counts as expired. */
    @Test
    void consoleShowsEventsFromTheHistoryForAnExpiredTransaction() throws IOException {
        Optional<Path> program = Chromium.program();
        assumeTrue(program.isPresent(), "skipped: needs the Debian package chromium");
        String id;
        try (ConfigurableApplicationContext coordinator = start()) {
            id = commit(api(coordinator));
        }
        Path other = Files.createDirectory(directory.resolve("other"));
        Files.copy(directory.resolve("data").resolve("history.mv.db"), other.resolve("history.mv.db"));
        try (ConfigurableApplicationContext coordinator = start(other);
                Chromium browser = new Chromium(program.orElseThrow(), directory.resolve("profile"))) {
            Api api = api(coordinator);
            await().atMost(TIMEOUT)
                    .until(() -> api.get("/v1/transactions/" + id).status() == 410);

            browser.open(api.url() + "/console/#/transactions/" + id);

            browser.awaitText("These events are from the history.");
            browser.awaitText("Commit requested");
        }
    }
}
