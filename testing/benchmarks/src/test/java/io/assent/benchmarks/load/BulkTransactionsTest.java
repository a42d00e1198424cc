package io.assent.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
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
    void anAttemptCountsAsCommittedOnlyIfItsWholeBatchCommits() throws IOException {
        try (HttpCalls http = new HttpCalls(4)) {
            Workload batches = new BulkTransactions(http, url()).keyedBatches(3);

            assertThat(batches.attempt(0).status()).isEqualTo("incomplete batch");
            assertThat(batches.attempt(1).status()).isEqualTo(Attempt.COMMITTED);
        }
        assertThat(commits)
                .hasSize(5)
                .allSatisfy(
                        commit -> assertThat(commit.path("await").asString()).isEqualTo("DECISION"));
    }

    private URI url() {
        return URI.create("http://127.0.0.1:" + coordinator.getAddress().getPort());
    }
}
