package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster of three nodes in which the leader's event loop is blocked. */
@SystemTest
class StuckGroupIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String LIVENESS = "/actuator/health/liveness";

    @Test
    void stuckLeaderFailsItsProbeAndAnotherNodeTakesOver(@TempDir Path directory) {
        CompletableFuture<Void> released = new CompletableFuture<>();
        try (ThreeNodes nodes = new ThreeNodes(directory)) {
            nodes.startAll();
            int stuck = await().atMost(TIMEOUT).until(() -> leader(nodes), node -> node > 0);
            try {
                blockEventLoop(group(nodes, stuck), released);

                await().atMost(TIMEOUT)
                        .untilAsserted(() -> nodes.api(stuck).get(LIVENESS).expect(503));
                int successor = await().atMost(TIMEOUT).until(() -> leader(nodes), node -> node > 0 && node != stuck);
                await().atMost(TIMEOUT)
                        .untilAsserted(() ->
                                nodes.api(stuck).post("/v1/transactions", "{}").expect(201));
                assertThat(nodes.api(successor).get(LIVENESS).response().statusCode())
                        .isEqualTo(200);
            } finally {
                released.complete(null);
            }
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> nodes.api(stuck).get(LIVENESS).expect(200));
        }
    }

    /** The loop runs the callback of a barrier, unless the barrier completes before the callback is attached. */
    private static void blockEventLoop(Group group, CompletableFuture<Void> released) {
        AtomicBoolean blocked = new AtomicBoolean();
        await().atMost(TIMEOUT).until(() -> {
            var _ = group.barrier().thenRun(() -> {
                if (Thread.currentThread().getName().startsWith("assent-group-")) {
                    blocked.set(true);
                    released.join();
                }
            });
            return blocked.get();
        });
    }

    private static Group group(ThreeNodes nodes, int node) {
        return nodes.context(node).getBean(HostedGroups.class).group(0).orElseThrow();
    }

    private static int leader(ThreeNodes nodes) {
        return IntStream.rangeClosed(1, 3)
                .filter(node -> group(nodes, node).leadership().ready())
                .findFirst()
                .orElse(0);
    }
}
