package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.launcher.Ports;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.saga.Links;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.saga.SagaTransition;
import io.assent.protocol.saga.Scope;
import io.micrometer.core.instrument.MeterRegistry;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Tests that open sagas need no heap. It writes a million sagas with three steps to the log of one real node. Every
 * second one is being cancelled, and its participant does not respond.
 */
@FullTierTest
class MillionSagasIT {

    private static final int SAGAS = 1_000_000;
    private static final int IN_FLIGHT = 1_000;
    private static final long MAX_HEAP_GROWTH = 128L * 1024 * 1024;

    @TempDir
    private Path directory;

    private static long usedHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static Saga saga(int number, long incarnation, LraParticipant participant) {
        long now = System.currentTimeMillis();
        String secret = UUID.randomUUID().toString().replace("-", "");
        Saga.Origin origin =
                new Saga.Origin(SagaId.of(0, incarnation, now, number), secret, "http://127.0.0.1/lra-coordinator");
        Saga saga = Saga.start(origin, "trip", now, now + Duration.ofDays(1).toMillis());
        for (String step : List.of("/flights/", "/rooms/", "/cars/")) {
            String url = participant.url(step + number);
            Links links = Links.of(Map.of(Relation.COMPENSATE, url + "/undo", Relation.COMPLETE, url + "/done"));
            saga = SagaTransition.on(saga, new SagaEvent.Join(0, links, "", Scope.NO_DEADLINE), incarnation, now)
                    .after();
        }
        return number % 2 == 0
                ? saga
                : SagaTransition.on(saga, new SagaEvent.End(0, true), incarnation, now)
                        .after();
    }

    private static void fill(Group group, LraParticipant participant) {
        long incarnation = Objects.requireNonNull(group.state().founded()).incarnation();
        for (int first = 0; first < SAGAS; first += IN_FLIGHT) {
            List<CompletableFuture<LeaderAnswer>> writes = IntStream.range(first, first + IN_FLIGHT)
                    .mapToObj(number -> SagaRows.change(null, saga(number, incarnation, participant)))
                    .map(record -> group.write(record, group.leadership().term(), false))
                    .toList();
            assertThat(writes).map(CompletableFuture::join).hasOnlyElementsOfType(LeaderAnswer.Barrier.class);
        }
    }

    @Test
    void millionOpenSagasNeitherFillTheHeapNorBlockANewSaga() {
        int port = Ports.free(1).getFirst();
        try (LraParticipant silent = new LraParticipant();
                LraParticipant shop = new LraParticipant();
                ConfigurableApplicationContext node = new SpringApplicationBuilder(CoordinatorApplication.class)
                        .run(
                                "--server.port=" + port,
                                "--assent.node.data-dir=" + directory,
                                "--assent.raft.election.step-down-wait=1h",
                                "--assent.lra.url=http://127.0.0.1:0/lra-coordinator")) {
            Lra lra = new Lra(new Api(port));
            await().atMost(Lra.TIMEOUT)
                    .until(() -> lra.api().post(Lra.BASE + "/start", "").status() == 201);
            silent.hang();
            long before = usedHeap();

            fill(node.getBean(HostedGroups.class).group(0).orElseThrow(), silent);

            await().atMost(Lra.TIMEOUT).until(() -> !silent.calls().isEmpty());
            String saga = lra.start("");
            lra.join(saga, shop.links("room", "compensate")).expect(200);
            lra.put(saga, "cancel").expect(200);
            lra.awaitFinished(saga, "Cancelled");
            assertThat(node.getBean(MeterRegistry.class)
                            .get("assent.sagas.open")
                            .gauge()
                            .value())
                    .isEqualTo(SAGAS + 1);
            assertThat(usedHeap() - before).isLessThan(MAX_HEAP_GROWTH);
        }
    }
}
