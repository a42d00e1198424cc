package io.assent.coordinator;

import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.AdjustableClock;
import io.assent.coordinator.leader.SteadyClock;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestConstructor;
import org.springframework.test.context.bean.override.convention.TestBean;

/** Runs one real node with sagas and an adjustable clock for each test class, and a participant for each test. */
@SpringBootTest(
        classes = CoordinatorApplication.class,
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "assent.lra.url=http://127.0.0.1:0/lra-coordinator",
            "assent.delivery.connect-timeout=30s",
            "assent.delivery.request-timeout=5m",
            "assent.raft.election.step-down-wait=1h"
        })
@TestConstructor(autowireMode = TestConstructor.AutowireMode.ALL)
@DirtiesContext
abstract class SagaNodeFixture {

    static final AdjustableClock TIME = new AdjustableClock();

    @TempDir
    private static Path directory;

    @TestBean
    SteadyClock steadyClock;

    final Api api;
    final Lra lra;
    final MeterRegistry meters;

    @AutoClose
    final LraParticipant shop = new LraParticipant();

    SagaNodeFixture(int port, MeterRegistry meters) {
        this.api = new Api(port);
        this.lra = new Lra(api);
        this.meters = meters;
    }

    static SteadyClock steadyClock() {
        return TIME.steadyClock();
    }

    @DynamicPropertySource
    static void dataDirectory(DynamicPropertyRegistry registry) {
        registry.add("assent.node.data-dir", () -> directory.resolve("data").toString());
    }

    @BeforeEach
    void awaitReady() {
        await().atMost(Lra.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .until(() -> api.get("/actuator/health/readiness").status() == 200);
    }
}
