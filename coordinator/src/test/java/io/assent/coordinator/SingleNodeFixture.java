package io.assent.coordinator;

import static org.awaitility.Awaitility.await;

import io.assent.protocol.Protocol;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.micrometer.metrics.test.autoconfigure.AutoConfigureMetrics;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestConstructor;

/** Runs one real coordinator and a scripted participant for each test class, and builds requests to them. */
@SpringBootTest(
        classes = CoordinatorApplication.class,
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {"assent.limits.branches=3", "assent.log.open-transactions=" + SingleNodeFixture.OPEN})
@TestConstructor(autowireMode = TestConstructor.AutowireMode.ALL)
@DirtiesContext
@AutoConfigureMetrics
abstract class SingleNodeFixture {

    static final int OPEN = 300;

    static final Duration PATIENCE = Duration.ofSeconds(90);

    @TempDir
    private static Path directory;

    static ScriptedParticipant participant;
    final Api api;

    SingleNodeFixture(int port) {
        this.api = new Api(port);
    }

    @DynamicPropertySource
    static void dataDirectory(DynamicPropertyRegistry registry) {
        registry.add("assent.node.data-dir", () -> directory.resolve("data").toString());
    }

    @BeforeAll
    static void start() {
        participant = new ScriptedParticipant();
    }

    @BeforeEach
    void awaitReady() {
        await().atMost(PATIENCE)
                .until(() -> api.get("/actuator/health/readiness").status() == 200);
    }

    @AfterAll
    static void stop() {
        participant.close();
    }

    String begin() {
        return api.post("/v1/transactions", "").expect(201).text("/id");
    }

    String path(String id, String action) {
        return "/v1/transactions/" + id + "/" + action;
    }

    String branch(String name) {
        return "{'participant':'" + name + "','endpoint':'" + participant.endpoint() + "'}";
    }

    String begin(Protocol protocol) {
        return api.post("/v1/transactions", "{'protocol':'" + protocol + "'}")
                .expect(201)
                .text("/id");
    }

    String branch(String id, Protocol protocol) {
        return branch(id).replace("}", ",'protocols':['" + protocol + "']}");
    }

    Api.Reply commit(String id, String... branches) {
        return api.post(path(id, "commit"), "{'branches':[" + String.join(",", branches) + "]}");
    }
}
