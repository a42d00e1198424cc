package io.assent.coordinator.training;

import io.assent.protocol.Protocol;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.UUID;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The requests that a training run sends to one node. */
public final class TrainingWorkload {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

    private final HttpClient client;
    private final URI node;
    private final URI participant;

    public TrainingWorkload(HttpClient client, URI node, URI participant) {
        this.client = client;
        this.node = node;
        this.participant = participant;
    }

    public void runTransactions() throws IOException, InterruptedException {
        send(request("/actuator/health/readiness"));
        for (Protocol protocol : Protocol.values()) {
            String begin = "{\"protocol\": \"" + protocol + "\"}";
            String commit = "{\"branches\": [" + branch(1, protocol) + ", " + branch(2, protocol) + "]}";

            String id = idOf(send(post(ApiPaths.TRANSACTIONS, begin)));
            send(post(Urls.expand(ApiPaths.TRANSACTION_COMMIT, id), commit));
            send(request(Urls.expand(ApiPaths.TRANSACTION, id)));
            send(post(
                    ApiPaths.OUTCOMES_LOOKUP,
                    "{\"branches\": [{\"transaction\": \"" + id + "\", \"branch\": \"training-1\"}]}"));

            sendInBatch(commitItem(beginWithKey(begin), commit));

            String aborted = idOf(sendInBatch("{\"begin\": " + begin + "}").required("transaction"));
            send(post(Urls.expand(ApiPaths.TRANSACTION_ABORT, aborted), "{}"));
            // The first requests to a new leader are commits of transactions that the failover has aborted.
            send(batchOf(commitItem(aborted, commit)));
        }
        send(post(
                ApiPaths.LEASES_RELEASE,
                send(post(ApiPaths.LEASES, "{\"count\": 2}")).toString()));
        exchange(request("/actuator/prometheus"));
    }

    /** Transfers group 0 to another node, which has to adopt an open transaction. */
    public void transferLeadership() throws IOException, InterruptedException {
        String open = beginWithKey("{}");
        String target = leader().equals("n1") ? "n2" : "n1";
        retryUntil("the transfer of leadership", () -> {
            send(post(Urls.expand(ApiPaths.GROUP_LEADER, 0), "{\"node\": \"" + target + "\"}"));
            return leader().equals(target);
        });
        send(post(Urls.expand(ApiPaths.TRANSACTION_ABORT, open), "{}"));
    }

    private String leader() throws IOException, InterruptedException {
        return send(request(ApiPaths.CLUSTER)).at("/groups/0/leader").asString("");
    }

    public void addGroup() throws IOException, InterruptedException {
        // A new cluster rejects changes until its first group is ready.
        HttpRequest change =
                withBody("PATCH", ApiPaths.CLUSTER, "{\"groups\": 2}").build();
        retryUntil(
                "the start of a change",
                () -> client.send(change, BodyHandlers.ofString()).statusCode() == HttpStatus.ACCEPTED.value());
        retryUntil("the end of a change", () -> {
            JsonNode layout = send(request(ApiPaths.CLUSTER_LAYOUT));
            return layout.required("groups").size() == 2
                    && layout.required("settled").asBoolean();
        });
    }

    private String beginWithKey(String body) throws IOException, InterruptedException {
        String key = UUID.randomUUID().toString();
        return idOf(send(post(ApiPaths.TRANSACTIONS, body).header(Headers.IDEMPOTENCY_KEY, key)));
    }

    private String branch(int number, Protocol protocol) {
        return "{\"participant\": \"training-%s\", \"endpoint\": \"%s\", \"protocols\": [\"%s\"]}"
                .formatted(number, participant, protocol);
    }

    private static String idOf(JsonNode transaction) {
        return transaction.required("id").asString();
    }

    private static String commitItem(String transaction, String commit) {
        return "{\"transaction\": \"" + transaction + "\", \"commit\": " + commit + "}";
    }

    private HttpRequest.Builder batchOf(String item) {
        return post(ApiPaths.BATCH, "{\"requests\": [" + item + "]}");
    }

    private JsonNode sendInBatch(String item) throws IOException, InterruptedException {
        JsonNode response = send(batchOf(item));
        if (response.has("problem")) {
            throw new IOException("A batch request of the training run failed: " + response);
        }
        return response;
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(node.resolve(path)).timeout(TIMEOUT);
    }

    private HttpRequest.Builder post(String path, String body) {
        return withBody("POST", path, body);
    }

    private HttpRequest.Builder withBody(String method, String path, String body) {
        return request(path)
                .header(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON_VALUE)
                .method(method, BodyPublishers.ofString(body));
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

    private static void retryUntil(String event, Attempt attempt) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!attempt.succeeds()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("The training run waited " + TIMEOUT.toSeconds() + " seconds for " + event);
            }
            Thread.sleep(RETRY_PAUSE);
        }
    }

    private interface Attempt {
        boolean succeeds() throws IOException, InterruptedException;
    }
}
