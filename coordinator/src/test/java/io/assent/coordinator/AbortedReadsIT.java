package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that every node of a real cluster reports an aborted transaction as ABORTED, not as pending. */
@SystemTest
class AbortedReadsIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    private Path directory;

    private ThreeNodes nodes;

    @BeforeEach
    void startAll() {
        nodes = new ThreeNodes(directory);
        nodes.startAll();
    }

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    private String begin(int node, Protocol protocol) {
        return await().atMost(TIMEOUT)
                .until(
                        () -> nodes.api(node)
                                .post("/v1/transactions", "{'protocol':'" + protocol + "','timeout':'PT1H'}"),
                        reply -> reply.status() == 201)
                .text("/id");
    }

    private String state(int node, String id, String query) {
        return nodes.api(node).get("/v1/transactions/" + id + query).expect(200).text("/state");
    }

    private int leader() {
        return await().atMost(TIMEOUT)
                        .until(
                                () -> nodes.api(1).get("/v1/cluster").text("/groups/0/leader"),
                                name -> name.matches("n[1-3]"))
                        .charAt(1)
                - '0';
    }

    @Test
    void everyNodeReportsAnAbortedTransactionAsAbortedEvenAfterAnElection() {
        String left = begin(1, Protocol.PAXOS_COMMIT);
        for (Protocol protocol : Protocol.values()) {
            String id = begin(1, protocol);
            nodes.api(2).post("/v1/transactions/" + id + "/abort", "").expect(200);
            for (int node = 1; node <= 3; node++) {
                assertThat(state(node, id, "?consistency=bounded")).isEqualTo("ABORTED");
                assertThat(state(node, id, "")).isEqualTo("ABORTED");
            }
        }

        int stopped = leader();
        nodes.stop(stopped);

        List<Integer> others =
                IntStream.rangeClosed(1, 3).filter(n -> n != stopped).boxed().toList();
        for (int node : others) {
            await().atMost(TIMEOUT).until(() -> isRecoveredAsAborted(node, left));
        }
    }

    /** The new leader recovers the outcome from the acceptors and then logs it. A read may show each of these steps. */
    private boolean isRecoveredAsAborted(int node, String id) {
        Api.Reply response = nodes.api(node).get("/v1/transactions/" + id);
        if (response.status() != 200) {
            return false;
        }
        assertThat(response.text("/state")).isIn("PREPARING", "ABORTING", "ABORTED");
        return response.text("/state").equals("ABORTED");
    }
}
