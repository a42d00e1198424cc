package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.SystemTest;
import io.assent.protocol.api.LraHeaders;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that sagas continue when the leader of a cluster of three real nodes stops. All requests go to followers. */
@SystemTest
class SagaFailoverIT {

    @TempDir
    private Path directory;

    @Test
    void nextLeaderContinuesCompensationsTimeLimitsAndActiveSagas() {
        try (LraParticipant shop = new LraParticipant();
                ThreeNodes nodes = new ThreeNodes(directory, "--assent.lra.url=http://127.0.0.1:0/lra-coordinator")) {
            nodes.startAll();
            await().atMost(Lra.TIMEOUT)
                    .until(() -> nodes.api(1).post(Lra.BASE + "/start", "").status() == 201);
            int leader = Integer.parseInt(
                    nodes.api(1).get("/v1/cluster").text("/groups/0/leader").substring(1));
            Lra lra = new Lra(nodes.api(leader % 3 + 1));
            String active = lra.start("");
            Api.Reply joined = lra.api()
                    .put(
                            Lra.pathOf(active),
                            "",
                            "Link",
                            shop.links("tour", "compensate", "complete"),
                            LraHeaders.PARTICIPANT_DATA,
                            "17");
            assertThat(joined.expect(200).header(LraHeaders.RECOVERY))
                    .contains(joined.response().body());
            String cancelled = lra.start("");
            shop.respond("/car/compensate", 503, "");
            shop.respond("/car/status", 200, "Compensating");
            lra.join(cancelled, shop.links("room", "compensate")).expect(200);
            lra.join(cancelled, shop.links("car", "compensate", "status")).expect(200);
            assertThat(lra.put(cancelled, "cancel").expect(200).response().body())
                    .isEqualTo("Cancelling");
            assertThat(lra.api().get(Lra.BASE + "/recovery").body().findValuesAsString("lraId"))
                    .containsExactly(cancelled);
            assertStatusNamesAnOperatorsCancellation(lra);
            String limited = lra.start("TimeLimit=1000");

            nodes.stop(leader);

            shop.respond("/car/status", 200, "Compensated");
            lra.awaitFinished(cancelled, "Cancelled");
            lra.awaitFinished(limited, "Cancelled");
            lra.put(active, "close").expect(200);
            lra.awaitFinished(active, "Closed");
            assertThat(shop.lines())
                    .filteredOn(line -> line.startsWith("PUT"))
                    .containsExactly("PUT /car/compensate", "PUT /room/compensate", "PUT /tour/complete");
            assertThat(shop.calls().getLast().headers().getFirst(LraHeaders.PARTICIPANT_DATA))
                    .isEqualTo("17");
            for (int node : List.of(leader % 3 + 1, (leader + 1) % 3 + 1)) {
                assertThat(nodes.api(node)
                                .get("/v1/sagas?phase=FINISHED")
                                .expect(200)
                                .body()
                                .path("sagas"))
                        .hasSize(4);
            }
        }
    }

    private static void assertStatusNamesAnOperatorsCancellation(Lra follower) {
        String saga = follower.start("");
        follower.api()
                .post(Lra.viewPathOf(saga) + "/cancel", "{'by':'anna','reason':'Lost'}")
                .expect(200);
        assertThat(follower.status(saga).expect(200).header(LraHeaders.REASON)).hasValue("operator");
    }
}
