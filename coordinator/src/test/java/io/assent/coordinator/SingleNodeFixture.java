package io.assent.coordinator;

import static org.awaitility.Awaitility.await;

import io.assent.protocol.Protocol;
import java.time.Duration;
import java.time.Instant;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.springframework.boot.micrometer.metrics.test.autoconfigure.AutoConfigureMetrics;
import org.springframework.boot.test.context.SpringBootTest;

/** Runs one real coordinator and a scripted participant for each test class, and builds requests to them. */
@SpringBootTest(
        classes = CoordinatorApplication.class,
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "assent.limits.branches=3",
            "assent.log.open-transactions=" + SingleNodeFixture.MAX_OPEN,
            "assent.delivery.connect-timeout=30s",
            "assent.delivery.request-timeout=60s",
            // Ratis makes a leader step down after a JVM pause that is longer than this.
            "assent.raft.election.step-down-wait=1h"
        })
@AutoConfigureMetrics
abstract class SingleNodeFixture extends NodeFixture {

    static final int MAX_OPEN = 300;

    static ScriptedParticipant participant;

    SingleNodeFixture(int port) {
        super(port);
    }

    @BeforeAll
    static void start() {
        participant = new ScriptedParticipant();
    }

    @AfterAll
    static void stop() {
        participant.close();
    }

    /**
     * Moves the coordinator's clock to the deadline of a transaction, and waits for the abort.
     *
     * @param precondition assertions that must hold before the deadline is reached
     */
    void advanceToDeadline(String id, ThrowingRunnable precondition) {
        String path = "/v1/transactions/" + id;
        long deadline = Instant.parse(api.get(path).text("/deadline")).toEpochMilli();
        ConditionFactory polling = await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20));
        polling.untilAsserted(precondition);
        TIME.pause();
        try {
            TIME.advance(Duration.ofMillis(deadline - 1 - steadyClock.millis()));
            // A request that was in flight during the jump counts as slow until it completes.
            polling.untilAsserted(precondition);
            TIME.advance(Duration.ofMillis(1));
            polling.until(() -> api.get(path).text("/outcome").equals("ABORTED"));
        } finally {
            TIME.resume();
        }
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
