package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.Ports;
import io.assent.protocol.FullTierTest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.JsonNode;

/** Tests that sagas survive a restart, a restore and the growth of a cluster, with real nodes in this process. */
@FullTierTest
class SagaDurabilityIT {

    private static final String BY = "{'by':'anna','reason':'Checked'}";

    @TempDir
    private Path directory;

    private final LraParticipant shop = new LraParticipant();
    private final List<Integer> ports = Ports.free(4);
    private final Map<Integer, ConfigurableApplicationContext> running = new TreeMap<>();

    @AfterEach
    void stopAll() {
        running.values().forEach(ConfigurableApplicationContext::close);
        shop.close();
    }

    private Lra start(int number, String data, String... own) {
        int port = ports.get(number - 1);
        Stream<String> common = Stream.of(
                "--server.port=" + port,
                "--assent.node.id=n" + number,
                "--assent.node.url=http://127.0.0.1:" + port,
                "--assent.node.raft=127.0.0.1:" + ports.get(number + 1),
                "--assent.node.data-dir=" + directory.resolve(data),
                "--assent.raft.election.timeout-min=3s",
                "--assent.raft.election.timeout-max=5s",
                "--assent.raft.election.step-down-wait=10s",
                "--assent.lra.url=http://127.0.0.1:0/lra-coordinator");
        running.put(
                number,
                new SpringApplicationBuilder(CoordinatorApplication.class)
                        .run(Stream.concat(common, Stream.of(own)).toArray(String[]::new)));
        Api api = new Api(port);
        await().atMost(Lra.TIMEOUT)
                .until(() -> api.get("/actuator/health/readiness").status() == 200);
        return new Lra(api);
    }

    private void stop(int number) {
        Objects.requireNonNull(running.remove(number)).close();
    }

    private String startWith(Lra lra, String step) {
        String saga = lra.start("");
        lra.join(saga, shop.links(step, "compensate", "complete")).expect(200);
        return saga;
    }

    /** Takes a backup, which also writes a checkpoint. */
    private Path backUp(Lra lra) throws IOException, InterruptedException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        HttpRequest request = HttpRequest.newBuilder(URI.create(lra.api().url() + "/v1/cluster/groups/0/snapshot"))
                .POST(BodyPublishers.noBody())
                .build();
        try (HttpClient client = HttpClient.newHttpClient()) {
            assertThat(client.send(request, BodyHandlers.ofFile(backups.resolve("group-0.backup")))
                            .statusCode())
                    .isEqualTo(200);
        }
        return backups;
    }

    @Test
    void restartCombinesTheCheckpointWithTheLogAfterIt() throws Exception {
        Lra lra = start(1, "data", "--assent.raft.snapshot.on-stop=false");
        String early = startWith(lra, "flight");
        String ended = startWith(lra, "tour");
        backUp(lra);
        lra.join(early, shop.links("room", "compensate")).expect(200);
        lra.put(ended, "close").expect(200);
        lra.awaitFinished(ended, "Closed");
        String late = startWith(lra, "car");
        stop(1);

        lra = start(1, "data");

        assertThat(lra.api().get("/v1/sagas?phase=ACTIVE").body().path("sagas")).hasSize(2);
        for (String saga : List.of(early, late)) {
            lra.put(saga, "cancel").expect(200);
            lra.awaitFinished(saga, "Cancelled");
        }
        assertThat(shop.lines())
                .containsExactly(
                        "PUT /tour/complete", "PUT /room/compensate", "PUT /flight/compensate", "PUT /car/compensate");
    }

    @Test
    void restoreHoldsActiveSagasContinuesEndingOnesAndProvesNothingAboutLaterOnes() throws Exception {
        Lra lra = start(1, "lost");
        String released = startWith(lra, "flight");
        String closed = startWith(lra, "room");
        String ending = startWith(lra, "car");
        shop.respond("/car/compensate", 503, "");
        lra.put(ending, "cancel").expect(200);
        Path backups = backUp(lra);
        String later = startWith(lra, "tour");
        stop(1);
        shop.respond("/car/compensate", 200, "");

        lra = start(1, "restored", "--assent.cluster.restore=" + backups);

        lra.awaitFinished(ending, "Cancelled");
        lra.put(later, "close").expect(412);
        lra.status(released).expect(412);
        assertThat(lra.put(released, "close").expect(412).response().body()).contains("is held");
        assertThat(lra.api().get("/v1/sagas?attention=HELD").body().path("sagas"))
                .hasSize(2);
        lra.api().post(Lra.viewPathOf(closed) + "/close", BY).expect(200);
        lra.awaitFinished(closed, "Closed");
        lra.api().post(Lra.viewPathOf(released) + "/release", BY).expect(200);
        lra.put(released, "close").expect(200);
        lra.awaitFinished(released, "Closed");
        assertThat(shop.lines()).containsOnly("PUT /car/compensate", "PUT /room/complete", "PUT /flight/complete");
    }

    @Test
    void sagaMovesToAJoiningNodeAndANewGroupReachesTheVersionOfSagas() throws Exception {
        Lra first = start(1, "n1", "--assent.cluster.replicas=1");
        String saga = startWith(first, "room");
        backUp(first);
        Lra second = start(
                2,
                "n2",
                "--assent.cluster.replicas=1",
                "--assent.cluster.join=" + first.api().url());
        awaitSettled(first.api());

        first.api().patch("/v1/cluster", "{'groups':2}").expect(202);
        awaitSettled(first.api());
        first.api().post("/v1/cluster/nodes/n1/drain", "").expect(202);
        awaitSettled(first.api());

        await().atMost(Lra.TIMEOUT).untilAsserted(() -> {
            JsonNode groups = second.api().get("/v1/cluster").body().path("groups");
            assertThat(groups.findValuesAsString("leader")).containsExactly("n2", "n2");
            assertThat(groups.findValuesAsString("version")).containsExactly("4", "4");
        });
        assertThat(first.api().get("/v1/sagas").expect(200).body().path("sagas"))
                .hasSize(1);
        first.put(saga, "cancel").expect(200);
        second.awaitFinished(saga, "Cancelled");
        assertThat(shop.lines()).containsExactly("PUT /room/compensate");
    }

    private static void awaitSettled(Api api) {
        await().atMost(Lra.TIMEOUT)
                .until(() -> api.get("/v1/cluster/layout").text("/settled").equals("true"));
    }
}
