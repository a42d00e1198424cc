package io.assent.coordinator;

import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.AdjustableClock;
import io.assent.coordinator.leader.SteadyClock;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestConstructor;
import org.springframework.test.context.bean.override.convention.TestBean;

/** Gives the node of each test class an adjustable clock and an empty data directory, and waits until it is ready. */
@TestConstructor(autowireMode = TestConstructor.AutowireMode.ALL)
@DirtiesContext
abstract class NodeFixture {

    static final Duration TIMEOUT = Duration.ofSeconds(90);

    static final AdjustableClock TIME = new AdjustableClock();

    @TempDir
    private static Path directory;

    @TestBean
    SteadyClock steadyClock;

    final Api api;

    NodeFixture(int port) {
        this.api = new Api(port);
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
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .until(() -> api.get("/actuator/health/readiness").status() == 200);
    }
}
