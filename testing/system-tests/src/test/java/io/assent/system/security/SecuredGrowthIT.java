package io.assent.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.LayoutView;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Tests that a cluster with TLS and roles can replace a node and add a group. */
@FullTierTest
@Tag(FullTierPart.SCALING)
class SecuredGrowthIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private SecuredCluster cluster;

    @Test
    void replacingANodeAndAddingAGroupMovesReplicasAndKeepsIdempotencyKeys() throws IOException {
        cluster = new SecuredCluster(directory);
        cluster.start();
        List<String> transactions = beginWithKeys();

        cluster.join("n4");
        send("POST", "/v1/cluster/nodes/n1/drain", "", cluster.as("anna"));
        send("PATCH", "/v1/cluster", "{'groups':2}", cluster.as("anna"));
        Polling.until("the changes are complete", Timeouts.CONDITION, () -> layout().settled());

        assertThat(layout().groups()).hasSize(2).allSatisfy(group -> {
            assertThat(group.nodes()).containsExactly("n2", "n3", "n4");
            assertThat(group.slots()).isEqualTo(8192);
        });
        assertThat(beginWithKeys()).isEqualTo(transactions);
        cluster.verifyFailover();
    }

    private LayoutView layout() {
        return JsonMapper.shared()
                .readValue(send("GET", "/v1/cluster/layout", "", cluster.as("anna")), LayoutView.class);
    }

    private List<String> beginWithKeys() {
        return IntStream.range(0, 12)
                .mapToObj(number -> {
                    Map<String, String> headers = new HashMap<>(cluster.as("shop"));
                    headers.put(Headers.IDEMPOTENCY_KEY, "order-" + number);
                    return JsonMapper.shared()
                            .readTree(send("POST", "/v1/transactions", "{}", headers))
                            .required("id")
                            .asString();
                })
                .toList();
    }

    /** Retries a request while a leader changes or a node is slow to respond, and returns the response's body. */
    private String send(String method, String path, String json, Map<String, String> headers) {
        String url = cluster.coordinators.getLast().url() + path;
        HttpResponse<String> response = Polling.untilPresent(
                method + " " + path + " is accepted",
                Timeouts.CONDITION,
                () -> Optional.of(cluster.send(method, url, json, headers))
                        .filter(sent -> sent.statusCode() != 503 && sent.statusCode() != 409));
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 202);
        return response.body();
    }
}
