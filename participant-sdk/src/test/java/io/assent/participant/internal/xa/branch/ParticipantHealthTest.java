package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the health endpoints of a participant whose coordinators are unreachable. */
@SystemTest
class ParticipantHealthTest {

    @RegisterExtension
    static final RunningBank RUNNING = new RunningBank(
            61,
            "management.endpoints.web.exposure.include=health",
            "management.endpoint.health.show-details=always",
            "management.endpoint.health.probes.enabled=true",
            "management.endpoint.health.group.transfers.include=assent",
            "management.endpoint.health.group.transfers.status.http-mapping.unknown=503");

    private final FakeCoordinator coordinator = RUNNING.coordinator();
    private final Bank bank = RUNNING.bank();

    private HttpResponse<String> get(String path) {
        return coordinator.exchange(
                HttpRequest.newBuilder(URI.create(bank.url() + path)).build());
    }

    private JsonNode healthy(String path) {
        HttpResponse<String> response = get(path);
        assertThat(response.statusCode()).isEqualTo(200);
        return FakeCoordinator.JSON.readTree(response.body());
    }

    @Test
    void serviceStaysUpAndTheAssentIndicatorIsUnknownWhileCoordinatorsAreDown() {
        TransactionId transaction = coordinator.transaction();
        bank.call(
                transaction,
                () -> bank.work()
                        .branch(() -> bank.accounts().insert(UUID.randomUUID().toString())),
                "Assent-Prepare",
                "now");
        assertThat(bank.inDoubt()).isEqualTo(1);
        coordinator.server().stop();

        // The outcome lookup of the in-doubt branch detects the outage.
        await().atMost(Duration.ofSeconds(60))
                .until(() -> get("/actuator/health/transfers").statusCode() == 503);

        JsonNode health = healthy("/actuator/health");
        assertThat(health.path("status").asString()).isEqualTo("UP");
        JsonNode assent = health.path("components").path("assent");
        assertThat(assent.path("status").asString()).isEqualTo("UNKNOWN");
        assertThat(Duration.parse(assent.path("details").path("oldestInDoubt").asString()))
                .isPositive();
        assertThat(healthy("/actuator/health/readiness").toString()).doesNotContain("assent");
        assertThat(healthy("/actuator/health/liveness").toString()).doesNotContain("assent");
    }
}
