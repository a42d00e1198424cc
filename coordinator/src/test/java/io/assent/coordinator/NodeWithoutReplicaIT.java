package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the routes of a transaction at a node that has no replica of its group. */
@SystemTest
class NodeWithoutReplicaIT {

    @TempDir
    private Path directory;

    @Test
    void nodeServesLookupsAndReadsWithoutAnEarlierRequest() {
        try (ThreeNodes nodes = new ThreeNodes(directory, "--assent.cluster.replicas=1")) {
            nodes.startAll();
            int host = IntStream.rangeClosed(1, 3)
                    .filter(n ->
                            !nodes.context(n).getBean(HostedGroups.class).all().isEmpty())
                    .findFirst()
                    .orElseThrow();
            ConditionFactory patiently = await().atMost(Duration.ofMinutes(2));
            String id = patiently
                    .until(() -> nodes.api(host).post("/v1/transactions", "{}"), reply -> reply.status() == 201)
                    .text("/id");
            String path = "/v1/transactions/" + id;
            nodes.api(host).post(path + "/abort", "").expect(200);

            Api other = nodes.api(host % 3 + 1);

            patiently.untilAsserted(() -> {
                assertThat(other.post("/v1/outcomes/lookup", "{'branches':[{'transaction':'" + id + "','branch':'a'}]}")
                                .text("/outcomes/0/outcome"))
                        .isEqualTo("ABORTED");
                for (String route : List.of(
                        path,
                        path + "?consistency=bounded",
                        path + "?consistency=local",
                        path + "/events",
                        "/v1/transactions?state=ABORTED")) {
                    assertThat(other.get(route).expect(200).response().body())
                            .as(route)
                            .contains("ABORT");
                }
            });
        }
    }
}
