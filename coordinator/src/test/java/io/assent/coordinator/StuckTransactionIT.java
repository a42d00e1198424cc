package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that each of three real nodes names the participant that blocks a transaction, and suggests a remedy. */
@SystemTest
class StuckTransactionIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    private Path directory;

    @Test
    void everyNodeReportsAMissingAcknowledgementWithin30Seconds() {
        try (ThreeNodes nodes = new ThreeNodes(directory);
                ScriptedParticipant participant = new ScriptedParticipant()) {
            nodes.startAll();
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> nodes.api(1).post("/v1/transactions", "").status() == 201);
            String endpoint = participant.endpoint("/gone", aResponse().withStatus(404));
            String id = nodes.api(1)
                    .post("/v1/transactions", "{'name':'transfer'}")
                    .expect(201)
                    .text("/id");
            nodes.api(2)
                    .post(
                            "/v1/transactions/" + id + "/commit",
                            "{'await':'DECISION','branches':[{'participant':'bank-b','endpoint':'" + endpoint
                                    + "','vote':'YES'}]}")
                    .expect(200);

            for (int node = 1; node <= 3; node++) {
                Api api = nodes.api(node);
                await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
                    Api.Reply reply = api.get("/v1/transactions?attention=ANY").expect(200);
                    assertThat(reply.text("/transactions/0/id")).isEqualTo(id);
                    assertThat(reply.text("/transactions/0/name")).isEqualTo("transfer");
                    assertThat(reply.text("/transactions/0/attention/code")).isEqualTo("WAITS_FOR_ACK");
                    assertThat(reply.text("/transactions/0/attention/branch")).isEqualTo("bank-b");
                    assertThat(reply.text("/transactions/0/attention/message"))
                            .contains("returned HTTP 404: no participant is listening");
                    assertThat(reply.text("/transactions/0/attention/remedy")).contains(endpoint);
                    assertThat(reply.body().path("missing")).isEmpty();
                });
                Api.Reply participants = api.get("/v1/participants").expect(200);
                assertThat(participants.text("/participants/0/state")).isEqualTo("DOWN");
                assertThat(participants.text("/participants/0/oldest/transaction"))
                        .isEqualTo(id);
            }
        }
    }
}
