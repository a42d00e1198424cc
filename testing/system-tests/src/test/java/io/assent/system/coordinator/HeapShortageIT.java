package io.assent.system.coordinator;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.Headers;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a coordinator rejects new transactions while it is short of heap memory, and then recovers. The tests fill
 * the heap with open transactions that have the largest labels allowed.
 */
@FullTierTest
class HeapShortageIT {

    private static final String SHORTAGE = "short of heap memory";
    private static final int BATCH_SIZE = 128;
    private static final int MAX_BATCHES = 500;
    private static final Pattern ID = Pattern.compile("\"id\":\"(\\w+)\"");
    private static final String LARGE_BEGIN = IntStream.range(0, 16)
            .mapToObj(label -> "\"" + "k".repeat(60) + label + "\":\"" + "v".repeat(256) + "\"")
            .collect(joining(",", "{\"begin\":{\"timeout\":\"10m\",\"labels\":{", "}}}"));

    @TempDir
    Path directory;

    private URI url;

    @Test
    void rejectsNewTransactionsOnLowHeapUntilTheOpenOnesHaveFinished() throws IOException {
        fillAndRecover("G1", 128);
    }

    @ParameterizedTest
    @CsvSource({"Serial, 192", "Parallel, 192", "Z, 256"})
    void rejectsNewTransactionsOnLowHeapAndRecoversWithNonG1Collectors(String collector, int megabytes)
            throws IOException {
        fillAndRecover(collector, megabytes);
    }

    private void fillAndRecover(String collector, int megabytes) throws IOException {
        List<String> program = new ArrayList<>(List.of(
                "-XX:-UseSerialGC",
                "-XX:+Use" + collector + "GC",
                "-Xmx" + megabytes + "m",
                "-XX:+ExitOnOutOfMemoryError"));
        program.addAll(Jvm.jar(TestJars.COORDINATOR));
        try (ServerGroup servers = new ServerGroup(directory)) {
            Server node = servers.startCoordinator(program, "--assent.log.open-transactions=100000");
            servers.awaitReady();
            url = node.url();
            String known = ids(beginWithKey().body()).getFirst();

            List<List<String>> open = beginUntilRejected();

            assertThatTheShortageIsReported();
            assertThat(ids(beginWithKey().body())).containsExactly(known);
            assertThat(post("/v1/transactions/" + known + "/commit", "{\"branches\":[]}")
                            .body())
                    .contains("\"outcome\":\"COMMITTED\"");
            assertThat(PlainHttp.get(url + "/v1/transactions/" + known).body()).contains("\"outcome\":\"COMMITTED\"");
            for (List<String> ids : open) {
                String aborted = batch(ids.stream()
                        .map(id -> "{\"transaction\":\"" + id + "\",\"abort\":{}}")
                        .toList());
                assertThat(aborted.lines()).hasSameSizeAs(ids).allMatch(line -> line.contains("\"ABORTED\""));
            }
            Polling.until("the node accepts new transactions", Duration.ofMinutes(2), this::acceptsBegin);
        }
    }

    private boolean acceptsBegin() {
        try {
            return post("/v1/transactions", "{}").statusCode() == 201;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the IDs of the transactions that began, by batch. */
    private List<List<String>> beginUntilRejected() throws IOException {
        List<List<String>> open = new ArrayList<>();
        String response = "";
        for (int i = 0; i < MAX_BATCHES && !response.contains("\"status\":429"); i++) {
            response = batch(Collections.nCopies(BATCH_SIZE, LARGE_BEGIN));
            open.add(ids(response));
        }
        assertThat(response).contains(SHORTAGE);
        open.removeIf(List::isEmpty);
        return open;
    }

    private void assertThatTheShortageIsReported() throws IOException {
        HttpResponse<String> rejected = post("/v1/transactions", "{}");
        assertThat(rejected.statusCode()).isEqualTo(429);
        assertThat(rejected.body()).contains(SHORTAGE);

        var client = new RestCoordinatorClient(List.of(url), null, Duration.ofSeconds(30), Duration.ofSeconds(30));
        assertThatExceptionOfType(CoordinatorUnavailableException.class)
                .isThrownBy(() -> client.begin(
                        new BeginRequest(null, null, null, null, null), Deadline.in(Duration.ofMillis(100))))
                .withMessageContaining(SHORTAGE);

        assertThat(PlainHttp.get(url + "/actuator/prometheus").body())
                .contains(
                        "assent_shortage{resource=\"heap\"} 1.0",
                        "assent_shortage_rejections_total{resource=\"heap\"}",
                        "assent_heap_used_bytes ",
                        "assent_heap_limit_bytes ",
                        "assent_disk_reserve_bytes ",
                        "assent_horizon_lag_seconds{group=\"0\"} 0.0");
    }

    private HttpResponse<String> beginWithKey() throws IOException {
        return PlainHttp.post(url + "/v1/transactions", "{\"timeout\":\"10m\"}", Headers.IDEMPOTENCY_KEY, "known");
    }

    private String batch(List<String> requests) throws IOException {
        return post("/v1/batch", "{\"requests\":[" + String.join(",", requests) + "]}")
                .body();
    }

    private HttpResponse<String> post(String path, String json) throws IOException {
        return PlainHttp.post(url + path, json);
    }

    private static List<String> ids(String response) {
        return ID.matcher(response).results().map(match -> match.group(1)).toList();
    }
}
