package io.assent.system.coordinator;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.protocol.FullTierTest;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a coordinator with the smallest heap survives loads that would need several times as much. The node exits
 * if its heap is exhausted. Its participants accept connections and never respond.
 */
@FullTierTest
class SmallHeapIT {

    private static final Pattern ID = Pattern.compile("\"id\":\"(\\w+)\"");
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ServerGroup servers;
    private final List<Socket> connections = new ArrayList<>();
    private final List<ServerSocket> participants = new ArrayList<>();
    private URI url;

    SmallHeapIT(@TempDir Path directory) throws IOException {
        servers = new ServerGroup(directory);
        for (int i = 0; i < 30; i++) {
            participants.add(new ServerSocket(0, 0, InetAddress.getLoopbackAddress()));
        }
    }

    @BeforeEach
    void startNode() {
        List<String> program =
                new ArrayList<>(List.of("-XX:-UseSerialGC", "-XX:+UseG1GC", "-Xmx128m", "-XX:+ExitOnOutOfMemoryError"));
        program.addAll(Jvm.jar(TestJars.COORDINATOR));
        url = servers.startCoordinator(program, "--assent.lra.url=http://127.0.0.1:0/lra-coordinator")
                .url();
        servers.awaitReady();
    }

    @AfterEach
    void stop() throws IOException {
        try (servers) {
            disconnect();
            for (ServerSocket participant : participants) {
                participant.close();
            }
        }
    }

    @Test
    void servesProbesAndAbortsWhileAThousandCommitsWait() throws IOException {
        List<String> ids = begin(1_000);
        for (String id : ids) {
            String body = commit("60s", 2, 0);
            send("POST /v1/transactions/" + id + "/commit HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                    + "Content-Type: application/json\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
        }

        assertThatTheNodeIsLive();
        ids.forEach(this::abort);
        awaitNewTransactions();
    }

    @Test
    void servesProbesBesideThousandsOfIdleAndIncompleteRequests() throws IOException {
        for (int i = 0; i < 2_000; i++) {
            send("");
            send("POST /v1/transactions HTTP/1.1\r\nHost: 127.0");
        }

        assertThatTheNodeIsLive();
        disconnect();
        awaitNewTransactions();
    }

    @Test
    void survivesConcurrentBodiesThatGrowTwentyfoldWhenParsed() throws Exception {
        String path = "/v1/transactions/" + begin(1).getFirst() + "/commit";
        String body = "{\"branches\":[" + String.join(",", Collections.nCopies(340_000, "{}")) + "]}";

        List<Integer> statuses = concurrently(32, () -> post(path, body).statusCode());

        assertThat(statuses).isSubsetOf(413, 429);
        Polling.until(
                "the node parses one such body", TIMEOUT, () -> post(path, body).statusCode() == 413);
    }

    @Test
    void rejectsTheLargestCommitsBeforeTheyFillTheHeapAndAcceptsThemAfterAborts() throws Exception {
        List<String> ids = begin(500);
        String body = commit("0s", 128, 950);

        List<Integer> statuses = ids.stream()
                .map(id -> post("/v1/transactions/" + id + "/commit", body).statusCode())
                .toList();

        assertThat(statuses).containsOnly(202, 429);
        assertThat(concurrently(8, () -> PlainHttp.status(url + "/v1/transactions?limit=500")))
                .isSubsetOf(200, 413, 429);
        ids.forEach(this::abort);
        awaitNewTransactions();
        String path = "/v1/transactions/" + begin(1).getFirst() + "/commit";
        Polling.until(
                "the node accepts a large commit",
                TIMEOUT,
                () -> post(path, body).statusCode() == 202);
    }

    @Test
    void survivesTheCallbacksOfLargeSagasToManySilentHosts() throws Exception {
        List<String> sagas = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            String saga = post("/lra-coordinator/start", "").body();
            for (ServerSocket participant : participants) {
                String link = "<http://127.0.0.1:%d/%s>; rel=\"compensate\""
                        .formatted(participant.getLocalPort(), "x".repeat(1_000));
                assertThat(PlainHttp.send(
                                        "PUT",
                                        saga,
                                        "",
                                        "Link",
                                        link,
                                        "Narayana-LRA-Participant-Data",
                                        "d".repeat(2_000))
                                .statusCode())
                        .isEqualTo(200);
            }
            sagas.add(saga);
        }
        Queue<String> open = new ConcurrentLinkedQueue<>(sagas);

        List<Integer> statuses = concurrently(
                sagas.size(),
                () -> PlainHttp.send("PUT", open.remove() + "/cancel", "").statusCode());

        assertThat(statuses).contains(200).isSubsetOf(200, 429);
        awaitNewTransactions();
    }

    private String commit(String wait, int branches, int padding) {
        String endpoint = "http://127.0.0.1:" + participants.getFirst().getLocalPort() + "/" + "x".repeat(padding);
        return IntStream.range(0, branches)
                .mapToObj(number -> """
                        {"participant":"p%d","endpoint":"%s","fallbackEndpoint":"%s"}\
                        """.formatted(number, endpoint, endpoint))
                .collect(joining(",", "{\"wait\":\"" + wait + "\",\"branches\":[", "]}"));
    }

    private List<String> begin(int count) {
        List<String> ids = new ArrayList<>();
        Polling.until(count + " transactions have begun", TIMEOUT, () -> {
            List<String> items =
                    Collections.nCopies(Math.min(250, count - ids.size()), "{\"begin\":{\"timeout\":\"10m\"}}");
            String lines = post("/v1/batch", "{\"requests\":[" + String.join(",", items) + "]}")
                    .body();
            ID.matcher(lines).results().forEach(match -> ids.add(match.group(1)));
            return ids.size() == count;
        });
        return ids;
    }

    private void abort(String id) {
        Polling.until(
                "the node aborts " + id,
                TIMEOUT,
                () -> post("/v1/transactions/" + id + "/abort", "{}").statusCode() == 200);
    }

    private void assertThatTheNodeIsLive() throws IOException {
        assertThat(PlainHttp.get(url + "/actuator/health/liveness").statusCode())
                .isEqualTo(200);
    }

    private void awaitNewTransactions() {
        Polling.until(
                "the node accepts new transactions",
                TIMEOUT,
                () -> post("/v1/transactions", "{}").statusCode() == 201);
    }

    private static <T> List<T> concurrently(int callers, Callable<T> call) throws InterruptedException {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            return threads.invokeAll(Collections.nCopies(callers, call)).stream()
                    .map(Future::resultNow)
                    .toList();
        }
    }

    private HttpResponse<String> post(String path, String json) {
        try {
            return PlainHttp.post(url + path, json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Opens a connection, and leaves it open without reading a response. */
    private void send(String text) throws IOException {
        Socket connection = new Socket(url.getHost(), url.getPort());
        connections.add(connection);
        connection.getOutputStream().write(text.getBytes(US_ASCII));
    }

    private void disconnect() throws IOException {
        for (Socket connection : connections) {
            connection.close();
        }
    }
}
