package io.assent.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.benchmarks.participant.Participants.Participant;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the creation of many committed transactions in batches, against a stub of a coordinator. */
class BulkTransactionsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final AtomicInteger ids = new AtomicInteger();
    private final Queue<JsonNode> commits = new ConcurrentLinkedQueue<>();
    private HttpServer coordinator;

    @BeforeEach
    void start() throws IOException {
        coordinator = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        coordinator.createContext("/v1/batch", this::respond);
        coordinator.start();
    }

    @AfterEach
    void stop() {
        coordinator.stop(0);
    }

    /** Accepts every begin request, and every commit request except the first. */
    private void respond(HttpExchange exchange) throws IOException {
        JsonNode requests = JsonMapper.shared()
                .readTree(exchange.getRequestBody().readAllBytes())
                .path("requests");
        StringBuilder lines = new StringBuilder();
        for (JsonNode request : requests) {
            if (request.has("begin")) {
                lines.append("{\"request\":0,\"status\":201,\"transaction\":{\"id\":\"t")
                        .append(ids.getAndIncrement())
                        .append("\"}}\n");
            } else if (request.path("transaction").asString().equals("t0")) {
                lines.append(
                        "{\"request\":0,\"status\":429,\"problem\":{\"type\":\"urn:assent:problem:overloaded\"}}\n");
            } else {
                commits.add(request.path("commit"));
                lines.append("{\"request\":0,\"status\":200,\"transaction\":{\"outcome\":\"COMMITTED\",\"id\":\"")
                        .append(request.path("transaction").asString())
                        .append("\"}}\n");
            }
        }
        byte[] body = lines.toString().getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    @Test
    void replacesRejectedTransactionsUntilTheRequestedNumberHasCommitted() throws IOException {
        try (HttpCalls http = new HttpCalls(4)) {
            assertThat(new BulkTransactions(http, url(), List.of()).make(600, TIMEOUT))
                    .hasSize(600)
                    .doesNotContain("t0")
                    .doesNotHaveDuplicates();
        }
        assertThat(commits)
                .allSatisfy(commit -> assertThat(commit.path("branches")).isEmpty());
    }

    @Test
    void commitRequestsIncludeYesVotesAndWaitOnlyForTheDecision() throws IOException {
        try (HttpCalls http = new HttpCalls(4)) {
            Participant bank = new Participant("bank-0", URI.create("http://127.0.0.1:8091/silent/bank-0"));
            assertThat(new BulkTransactions(http, url(), List.of(bank)).make(3, TIMEOUT))
                    .hasSize(3);
        }
        assertThat(commits).hasSize(3).allSatisfy(commit -> {
            assertThat(commit.path("await").asString()).isEqualTo("DECISION");
            assertThat(commit.path("branches").path(0).path("vote").asString()).isEqualTo("YES");
        });
    }

    private URI url() {
        return URI.create("http://127.0.0.1:" + coordinator.getAddress().getPort());
    }
}
