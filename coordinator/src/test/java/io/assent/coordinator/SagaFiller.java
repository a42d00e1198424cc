package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.saga.Links;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.saga.SagaTransition;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.state.ClusterVersion;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/**
 * Runs a node and writes open sagas with three steps to its log. Every second saga is being cancelled. Each takes one
 * record instead of four or five HTTP requests, and leaves the same rows.
 *
 * <p>The arguments are the number of sagas, the base URL of their participant, and the node's properties.
 */
final class SagaFiller {

    private static final int IN_FLIGHT = 1_000;

    private SagaFiller() {}

    public static void main(String[] arguments) {
        // The test sees a failure as the exit of the process.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            LoggerFactory.getLogger(SagaFiller.class).error("Failed to write the sagas", failure);
            Runtime.getRuntime().halt(1);
        });
        Group group = CoordinatorApplication.start(Arrays.copyOfRange(arguments, 2, arguments.length))
                .getBean(HostedGroups.class)
                .group(0)
                .orElseThrow();
        // Different threads log the version and the founding record, so either may be applied first.
        await().atMost(Lra.TIMEOUT)
                .until(() -> group.isLedHere()
                        && group.state().founded() != null
                        && group.state().version() >= ClusterVersion.MINIMUM);
        fill(group, Integer.parseInt(arguments[0]), arguments[1]);
    }

    private static void fill(Group group, int count, String participant) {
        long incarnation = Objects.requireNonNull(group.state().founded()).incarnation();
        for (int first = 0; first < count; first += IN_FLIGHT) {
            List<CompletableFuture<LeaderResponse>> writes = IntStream.range(first, Math.min(count, first + IN_FLIGHT))
                    .mapToObj(number -> SagaRows.change(null, saga(number, incarnation, participant)))
                    .map(record -> group.write(record, group.leadership().term(), false))
                    .toList();
            assertThat(writes).map(CompletableFuture::join).hasOnlyElementsOfType(LeaderResponse.Barrier.class);
        }
    }

    private static Saga saga(int number, long incarnation, String participant) {
        long now = System.currentTimeMillis();
        String secret = UUID.randomUUID().toString().replace("-", "");
        Saga.Origin origin =
                new Saga.Origin(SagaId.of(0, incarnation, now, number), secret, "http://127.0.0.1/lra-coordinator");
        Saga saga = Saga.start(origin, "trip", now, now + Duration.ofDays(1).toMillis());
        for (String step : List.of("/flights/", "/rooms/", "/cars/")) {
            String url = participant + step + number;
            Links links = Links.of(Map.of(Relation.COMPENSATE, url + "/undo", Relation.COMPLETE, url + "/done"));
            saga = SagaTransition.on(saga, new SagaEvent.Join(0, links, "", Scope.NO_DEADLINE), incarnation, now)
                    .after();
        }
        return number % 2 == 0
                ? saga
                : SagaTransition.on(saga, new SagaEvent.End(0, true), incarnation, now)
                        .after();
    }
}
