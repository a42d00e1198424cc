package io.assent.coordinator;

import io.assent.protocol.Protocol;
import io.assent.protocol.api.Headers;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The training run for the JVM's ahead-of-time cache, which {@code deploy/unpack} and the image build execute. Starts
 * a single node with temporary data, runs transactions of every protocol, and exits. The cache then holds the classes
 * that a node needs to become ready and to serve its first requests.
 */
public final class TrainingRun {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(50);
    private static final String TRANSACTIONS = "/v1/transactions";

    private final HttpClient client;
    private final URI node;
    private final URI participant;

    TrainingRun(HttpClient client, URI node, URI participant) {
        this.client = client;
        this.node = node;
        this.participant = participant;
    }

    /** Runs the training, and throws an exception if a request fails. */
    public static void main(String[] args) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory(Path.of(""), "training").toAbsolutePath();
        try (ConfigurableApplicationContext context = CoordinatorApplication.start(
                        "--server.address=127.0.0.1",
                        "--server.port=0",
                        "--server.tomcat.basedir=" + directory.resolve("tomcat"),
                        "--assent.node.data-dir=" + directory.resolve("data"),
                        // The disk of a build may be nearly full.
                        "--assent.raft.space.low=1MB",
                        "--assent.raft.space.ballast=0");
                TrainingParticipant participant = new TrainingParticipant();
                HttpClient client = HttpClient.newHttpClient()) {
            String port = context.getEnvironment().getRequiredProperty("local.server.port");
            new TrainingRun(client, URI.create("http://127.0.0.1:" + port), participant.endpoint()).run();
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    void run() throws IOException, InterruptedException {
        send(request("/actuator/health/readiness"));
        for (Protocol protocol : Protocol.values()) {
            String begin = "{\"protocol\": \"" + protocol + "\"}";
            String commit = "{\"branches\": [" + branch(1, protocol) + ", " + branch(2, protocol) + "]}";

            String id = idOf(send(post(TRANSACTIONS, begin)));
            send(post(TRANSACTIONS + "/" + id + "/commit", commit));
            send(request(TRANSACTIONS + "/" + id));
            send(post(
                    "/v1/outcomes/lookup",
                    "{\"branches\": [{\"transaction\": \"" + id + "\", \"branch\": \"training-1\"}]}"));

            String keyed = idOf(send(post(TRANSACTIONS, begin)
                    .header(Headers.IDEMPOTENCY_KEY, UUID.randomUUID().toString())));
            sendInBatch("{\"transaction\": \"" + keyed + "\", \"commit\": " + commit + "}");

            String aborted = idOf(sendInBatch("{\"begin\": " + begin + "}").required("transaction"));
            send(post(TRANSACTIONS + "/" + aborted + "/abort", "{}"));
        }
        send(request("/v1/cluster"));
        exchange(request("/actuator/prometheus"));
    }

    private String branch(int number, Protocol protocol) {
        return "{\"participant\": \"training-%s\", \"endpoint\": \"%s\", \"protocols\": [\"%s\"]}"
                .formatted(number, participant, protocol);
    }

    private static String idOf(JsonNode transaction) {
        return transaction.required("id").asString();
    }

    private JsonNode sendInBatch(String item) throws IOException, InterruptedException {
        JsonNode response = send(post("/v1/batch", "{\"requests\": [" + item + "]}"));
        if (response.has("problem")) {
            throw new IOException("A batch request of the training run failed: " + response);
        }
        return response;
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(node.resolve(path)).timeout(TIMEOUT);
    }

    private HttpRequest.Builder post(String path, String body) {
        return request(path)
                .header(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON_VALUE)
                .POST(BodyPublishers.ofString(body));
    }

    private JsonNode send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return JsonMapper.shared().readTree(exchange(request));
    }

    /** Sends a request, retries it while the node is not ready for it, and returns the response body. */
    private String exchange(HttpRequest.Builder builder) throws IOException, InterruptedException {
        HttpRequest request = builder.build();
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
        while (response.statusCode() == HttpStatus.SERVICE_UNAVAILABLE.value() && System.nanoTime() - deadline < 0) {
            Thread.sleep(RETRY_PAUSE);
            response = client.send(request, BodyHandlers.ofString());
        }
        if (response.statusCode() >= HttpStatus.BAD_REQUEST.value()) {
            throw new IOException("The request " + request + " of the training run failed with status "
                    + response.statusCode() + ": " + response.body());
        }
        return response.body();
    }
}
