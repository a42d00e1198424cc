package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.FullTierTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import tools.jackson.databind.JsonNode;

/**
 * Sends bad requests to the leader and to a follower of a real cluster. They are derived, with a fixed seed, from each
 * operation of the OpenAPI document, and from the LRA routes, which the document does not describe.
 */
@FullTierTest
@ExtendWith(OutputCaptureExtension.class)
class MalformedRequestsIT {

    private static final String JSON = "Content-Type: application/json";
    private static final List<String> QUERIES =
            List.of("?Key=50%", "?name=caf%E9", "?=", "?" + "a&".repeat(1_100), "?a=|");
    private static final List<String> HEADERS = List.of(
            "Content-Type: */*",
            "Content-Type: application/*",
            "Content-Type: json",
            JSON + ";charset=none",
            "Accept: ;",
            "Idempotency-Key: caf\u00e9",
            "Link: <",
            "Assent-Group: x");
    private static final List<String> PARAMETERS =
            List.of("", "-1", "9".repeat(30), "%00", "P9999999999999D", "x".repeat(2_000));
    private static final List<String> VALUES =
            List.of("null", "-1", "1e99", "\"\"", "\"\\u0000\"", "\"P9999999999999D\"", "[null]", "{}");
    private static final int BODIES_PER_OPERATION = 12;

    private final Random random = new Random(1);
    private final List<Request> requests = new ArrayList<>();
    private JsonNode document;

    /** A request. Unless it is invalid for certain, the operation may ignore its odd part. */
    private record Request(String line, String header, String body, boolean invalid) {

        int sendTo(int port) throws IOException {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.setSoTimeout(60_000);
                String text = String.join(
                        "\r\n",
                        line + " HTTP/1.1",
                        "Host: localhost",
                        header,
                        "Content-Length: " + body.length(),
                        "",
                        body);
                socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
                socket.getInputStream().skipNBytes("HTTP/1.1 ".length());
                return Integer.parseInt(new String(socket.getInputStream().readNBytes(3), StandardCharsets.US_ASCII));
            }
        }
    }

    @Test
    void noBadRequestCausesAServerErrorOrLogsAStackTraceOrASecret(@TempDir Path directory, CapturedOutput log) {
        try (ThreeNodes nodes = new ThreeNodes(directory, "--assent.lra.url=http://127.0.0.1:0/lra-coordinator")) {
            nodes.startAll();
            Api api = nodes.api(1);
            await().atMost(Lra.TIMEOUT)
                    .until(() -> api.post(Lra.BASE + "/start", "").status() == 201);
            int leader = Integer.parseInt(
                    api.get("/v1/cluster").text("/groups/0/leader").substring(1));
            String saga = Lra.pathOf(new Lra(api).start(""));
            addLraRequests(saga);
            addDocumentedRequests(api);
            int logged = log.length();

            List<String> wrong = new ArrayList<>();
            for (Request request : requests) {
                for (int node : List.of(leader, leader % 3 + 1)) {
                    // A node that stalls on a busy machine responds with 503 for a while.
                    int status = await(request.line())
                            .pollInSameThread()
                            .pollDelay(Duration.ZERO)
                            .atMost(Lra.TIMEOUT)
                            .until(() -> request.sendTo(nodes.port(node)), received -> received != 503);
                    if (status >= 500 || (request.invalid() && status < 400)) {
                        wrong.add("%d at the %s: %.140s, %s, %s"
                                .formatted(
                                        status,
                                        node == leader ? "leader" : "follower",
                                        request.line(),
                                        request.header(),
                                        request.body()));
                    }
                }
            }

            assertThat(requests).hasSizeGreaterThan(500);
            assertThat(String.join("\n", wrong)).isEmpty();
            assertThat(log.getAll().substring(logged))
                    .doesNotContain("\tat org.apache.coyote", "\tat io.assent", saga.substring(saga.lastIndexOf('-')));
        }
    }

    private void addLraRequests(String saga) {
        addCommon("GET " + saga + "/status", "", false);
        addCommon("POST " + Lra.BASE + "/start", "", true);
        addCommon("GET " + Lra.BASE, "", false);
        for (String route : List.of("", "/renew", "/remove", "/strict-close", "/close", "/cancel")) {
            addCommon("PUT " + saga + route, "", false);
        }
    }

    private void addDocumentedRequests(Api api) {
        document = api.get("/v3/api-docs").body();
        String transaction = api.post("/v1/transactions", "{}").text("/id");
        String saga = api.get("/v1/sagas").body().findValuesAsString("id").getFirst();
        for (var path : document.required("paths").properties()) {
            // No such node or group exists, so a request that happens to be valid does not change the cluster.
            String target = path.getKey()
                    .replace("sagas/{id}", "sagas/" + saga)
                    .replace("{id}", transaction)
                    .replace("{group}", "7");
            for (var operation : path.getValue().properties()) {
                addOperation(operation.getKey().toUpperCase(Locale.ROOT) + " " + target, operation.getValue());
            }
        }
    }

    private void addOperation(String line, JsonNode operation) {
        JsonNode schema = operation.at("/requestBody/content/application~1json/schema");
        addCommon(
                line,
                schema.isMissingNode() ? "" : "{}",
                operation.path("parameters").findValuesAsString("in").contains("query"));
        for (JsonNode parameter : operation.path("parameters")) {
            if (parameter.path("in").asString().equals("query")) {
                String query = "?" + parameter.required("name").asString() + "=";
                PARAMETERS.forEach(value -> requests.add(new Request(line + query + value, JSON, "", false)));
            }
        }
        if (!schema.isMissingNode()) {
            List.of("{", "[[]]", "\u00ff").forEach(body -> requests.add(new Request(line, JSON, body, true)));
            for (int i = 0; i < BODIES_PER_OPERATION; i++) {
                requests.add(new Request(line, JSON, oddValue(schema), false));
            }
        }
    }

    private void addCommon(String line, String body, boolean readsQuery) {
        QUERIES.forEach(query -> requests.add(new Request(line + query, JSON, body, readsQuery)));
        HEADERS.forEach(header -> requests.add(new Request(line, header, body, false)));
        requests.add(new Request(line + ";a=%", JSON, body, false));
    }

    /** Returns JSON that follows the structure of the schema, but lacks some fields and has odd values in the others. */
    private String oddValue(JsonNode schema) {
        if (schema.has("$ref")) {
            return oddValue(document.requiredAt(schema.path("$ref").asString().substring(1)));
        }
        if (schema.has("properties")) {
            return schema.path("properties").properties().stream()
                    .filter(property -> random.nextInt(schema.path("properties").size() + 1) < 2)
                    .map(property -> '"' + property.getKey() + "\":" + oddValue(property.getValue()))
                    .collect(Collectors.joining(",", "{", "}"));
        }
        return schema.has("items") && random.nextBoolean()
                ? "[" + oddValue(schema.path("items")) + "]"
                : VALUES.get(random.nextInt(VALUES.size()));
    }
}
