package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.assent.coordinator.node.FileDamage;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.FullTierTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextException;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.util.FileSystemUtils;

/** Tests how a coordinator starts with a damaged history file or damaged acceptor storage. */
@FullTierTest
class DamagedDataDirectoryIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String PAXOS = "{'protocol':'PAXOS_COMMIT'}";

    private final List<String> committed = new ArrayList<>();
    private final List<String> fatalErrors = new CopyOnWriteArrayList<>();

    @TempDir
    private Path directory;

    @TestFactory
    Stream<DynamicTest> damagedHistoryKeepsOutcomesAndDamagedAcceptorStorageStopsTheNode() {
        Path image = directory.resolve("image");
        try (ConfigurableApplicationContext coordinator = start(image)) {
            Api api = api(coordinator);
            for (String request : List.of("", PAXOS)) {
                await().atMost(TIMEOUT)
                        .until(() -> api.post("/v1/transactions", request).status() == 201);
                String id = api.post("/v1/transactions", request).expect(201).text("/id");
                api.post("/v1/transactions/" + id + "/commit", "{'branches':[]}")
                        .expect(200);
                committed.add(id);
            }
        }
        List<DynamicTest> tests = new ArrayList<>();
        for (FileDamage damage : FileDamage.values()) {
            tests.add(dynamicTest("history " + damage, () -> assertServes(damaged(image, "history.mv.db", damage))));
        }
        for (FileDamage damage : List.of(FileDamage.DELETED, FileDamage.OVERWRITTEN)) {
            for (String name : List.of("acceptor", "watermark")) {
                tests.add(dynamicTest(
                        name + " " + damage, () -> assertStops(damaged(image, "acceptors/group-0/" + name, damage))));
            }
        }
        tests.add(dynamicTest(
                "segment DELETED",
                () -> assertStops(damaged(image, "acceptors/group-0/segment-000000001", FileDamage.DELETED))));
        return tests.stream();
    }

    private Path damaged(Path image, String file, FileDamage damage) throws IOException {
        Path copy = Files.createTempDirectory(directory, "copy");
        FileSystemUtils.copyRecursively(image, copy);
        damage.applyTo(copy.resolve(file));
        return copy;
    }

    private void assertServes(Path data) {
        try (ConfigurableApplicationContext coordinator = start(data)) {
            Api api = api(coordinator);
            await().atMost(TIMEOUT).until(() -> api.post("/v1/transactions", "").status() == 201);
            for (String id : committed) {
                assertThat(api.get("/v1/transactions/" + id).expect(200).text("/outcome"))
                        .isEqualTo("COMMITTED");
            }
            assertThat(api.get("/v1/transactions?outcome=ABORTED")
                            .expect(200)
                            .response()
                            .body())
                    .doesNotContain(committed);
            assertThat(fatalErrors).isEmpty();
        }
    }

    /** A node learns that it needs its acceptor only when it replays the log, which may be after its start. */
    private void assertStops(Path data) {
        try (ConfigurableApplicationContext coordinator = start(data)) {
            await().atMost(TIMEOUT).until(() -> !fatalErrors.isEmpty());
            assertThat(api(coordinator)
                            .get("/v1/transactions/" + committed.getLast())
                            .text("/outcome"))
                    .isNotEqualTo("ABORTED");
        } catch (ApplicationContextException e) {
            StartupRefusedException refusal = (StartupRefusedException) e.getCause();
            fatalErrors.add(refusal.getMessage() + " " + refusal.action());
        }
        assertThat(fatalErrors.getFirst()).contains(data.toString(), "assent.cluster.join", "assent.cluster.restore");
    }

    private ConfigurableApplicationContext start(Path data) {
        fatalErrors.clear();
        ApplicationContextInitializer<GenericApplicationContext> recordFatalErrors = context -> context.registerBean(
                ProcessEnd.class,
                () -> (reason, cause) -> fatalErrors.add(reason),
                definition -> definition.setPrimary(true));
        return new SpringApplicationBuilder(CoordinatorApplication.class)
                .initializers(recordFatalErrors)
                .run(
                        "--server.port=0",
                        "--assent.node.data-dir=" + data,
                        "--assent.history.min-free=1MB",
                        "--assent.raft.space.ballast=0",
                        "--assent.raft.election.timeout-min=50ms",
                        "--assent.raft.election.timeout-max=100ms",
                        "--assent.raft.election.step-down-wait=1h");
    }

    private static Api api(ConfigurableApplicationContext coordinator) {
        return new Api(coordinator.getEnvironment().getRequiredProperty("local.server.port", Integer.class));
    }
}
