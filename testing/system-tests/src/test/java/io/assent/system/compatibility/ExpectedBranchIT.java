package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Ports;
import io.assent.protocol.FullTierTest;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/**
 * Tests what a later leader does with a logged branch that only its caller has enlisted, and that therefore has no
 * endpoint. A single node is restarted.
 */
@FullTierTest
class ExpectedBranchIT {

    private static final String SUFFIX = "-0123456789abcdef0123456789abcdef";
    private static final String[] CLIENTS = {
        "--assent.security.secret=shared" + SUFFIX,
        "--assent.security.clients[0].name=middle",
        "--assent.security.clients[0].secret=middle" + SUFFIX,
        "--assent.security.clients[0].roles=PARTICIPANT",
        "--assent.security.clients[0].participants=middle"
    };

    private final String endpoint = "http://127.0.0.1:" + Ports.free() + "/";
    private final List<?> listed =
            List.of(Map.of("participant", "last", "endpoint", endpoint, "token", "t", "calls", 1, "vote", "YES"));
    private final RestClient http = ClusterClient.restClient(Timeouts.CONDITION)
            .defaultStatusHandler(status -> true, (request, response) -> {})
            .build();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private UpgradeCluster cluster;

    @Test
    void commitsOnlyIfTheBranchIsListed() {
        cluster = new UpgradeCluster(directory, 1);
        cluster.start(0, TestJars.coordinator().program(), CLIENTS);
        List<String> ids = List.of(beginAndEnlist(), beginAndEnlist());

        restart(TestJars.coordinator().program());
        assertThat(commit(ids.get(0), List.of())).contains("BRANCH_MISMATCH");
        assertThat(commit(ids.get(1), listed)).contains("COMMITTED");
        assertThat(ids)
                .map(id -> get("/v1/transactions/" + id).path("outcome").asString())
                .containsExactly("ABORTED", "COMMITTED");
    }

    private void restart(List<String> program) {
        cluster.process(0).close();
        cluster.start(0, program, CLIENTS);
    }

    private String beginAndEnlist() {
        String id = post("shared", "", Map.of("timeout", "PT1H")).required("id").asString();
        JsonNode branch = post(
                "middle",
                "/" + id + "/branches",
                Map.of("participant", "last", "endpoint", endpoint, "token", "t", "calls", 0));
        assertThat(branch.path("participant").asString()).as("%s", branch).isEqualTo("last");
        return id;
    }

    private String commit(String id, List<?> branches) {
        return post("shared", "/" + id + "/commit", Map.of("branches", branches, "await", "DECISION", "wait", "PT30S"))
                .toString();
    }

    /** The idempotency key makes a begin request write its transaction to the log. */
    private JsonNode post(String client, String path, Map<String, ?> body) {
        return http.post()
                .uri(cluster.process(0).url() + "/v1/transactions" + path)
                .header("Authorization", "Bearer " + client + SUFFIX)
                .header("Idempotency-Key", UUID.randomUUID().toString())
                .contentType(MediaType.APPLICATION_JSON)
                .body(body)
                .retrieve()
                .requiredBody(JsonNode.class);
    }

    private JsonNode get(String path) {
        return http.get()
                .uri(cluster.process(0).url() + path)
                .header("Authorization", "Bearer shared" + SUFFIX)
                .retrieve()
                .requiredBody(JsonNode.class);
    }
}
