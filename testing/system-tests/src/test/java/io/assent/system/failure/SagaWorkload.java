package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.system.Timeouts;
import io.assent.system.failure.SagaHistory.Outcome;
import io.assent.system.failure.SagaHistory.Scope;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;

/**
 * Runs {@linkplain RandomSaga random sagas}, asks every node for the outcome of each, and keeps asking for earlier
 * ones while they must be retained. In the end, no {@link SagaHistory} may have a violation.
 */
final class SagaWorkload implements AutoCloseable {

    private static final int INITIATORS = 3;
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** How long an abandoned saga is left to its time limit once a clock has been wrong. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final LocalCluster cluster;
    private final RunHistory history;
    private final Duration retention;
    private final SagaParticipants participants;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Future<?>> tasks = new ArrayList<>();

    /** The sagas whose initiator has sent its last request. */
    private final Queue<RandomSaga> sagas = new ConcurrentLinkedQueue<>();

    private volatile boolean initiating = true;
    private volatile boolean asking = true;

    /**
     * Creates the workload.
     *
     * @param address an address of this process that the nodes can reach
     */
    SagaWorkload(LocalCluster cluster, RunHistory history, Duration retention, String address) throws IOException {
        this.cluster = cluster;
        this.history = history;
        this.retention = retention;
        this.participants = new SagaParticipants(address, history);
    }

    /**
     * Starts the initiators and the queries.
     *
     * @param clockWasWrong whether a node has started with a wrong clock, which can delay a time limit by days
     */
    void start(long seed, BooleanSupplier clockWasWrong) {
        Random seeds = new Random(seed);
        for (int initiator = 0; initiator < INITIATORS; initiator++) {
            String prefix = "trip-" + initiator + "-";
            Random random = new Random(seeds.nextLong());
            tasks.add(threads.submit(() -> initiateRepeatedly(prefix, random)));
        }
        tasks.add(threads.submit(() -> {
            while (asking) {
                if (clockWasWrong.getAsBoolean()) {
                    sagas.stream()
                            .filter(saga -> saga.age().compareTo(PATIENCE) > 0 && saga.awaitsTimeLimit())
                            .forEach(RandomSaga::cancel);
                }
                askEveryNode();
                Polling.pause(initiating ? PAUSE : PAUSE.dividedBy(5));
            }
        }));
    }

    private void initiateRepeatedly(String prefix, Random random) {
        for (int number = 0; initiating; number++) {
            RandomSaga saga = new RandomSaga(
                    prefix + number, new Random(random.nextLong()), cluster.coordinators(), participants, history);
            saga.run();
            sagas.add(saga);
            Polling.within(PAUSE, () -> !initiating);
            cluster.throttleWhileStarting();
        }
    }

    private List<RandomSaga> retained() {
        return sagas.stream().filter(this::isRetained).toList();
    }

    /** Returns whether a saga is certain to be retained for a while yet. */
    private boolean isRetained(RandomSaga saga) {
        return saga.age().compareTo(retention.multipliedBy(3).dividedBy(4)) < 0;
    }

    /** Asks the nodes in parallel, so that the queries keep up with the initiators on a busy machine. */
    private void askEveryNode() {
        cluster.coordinators().stream()
                .map(node -> CompletableFuture.runAsync(() -> askForEarlierSagas(node), threads)
                        .thenRunAsync(() -> askForOutcomes(node), threads))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Asks a node again for the oldest saga and a random one. */
    private void askForEarlierSagas(Server node) {
        List<RandomSaga> known =
                retained().stream().filter(saga -> saga.isConfirmedBy(node)).toList();
        if (!known.isEmpty() && known.getFirst().ask(node)) {
            known.get(ThreadLocalRandom.current().nextInt(known.size())).ask(node);
        }
    }

    /** Asks a node for the outcomes that it has not reported yet, until it fails to respond. */
    private void askForOutcomes(Server node) {
        for (RandomSaga saga : retained()) {
            // A query cancels an overdue saga, which would hide a timer that does not fire.
            if (!saga.isConfirmedBy(node) && !saga.awaitsTimeLimit() && !saga.ask(node)) {
                return;
            }
        }
    }

    /** Waits until every node has reported the final states of the retained sagas so far, and checks them. */
    void awaitRecovery() {
        List<RandomSaga> earlier = retained();
        List<RandomSaga> open = new ArrayList<>(earlier);
        Polling.within(Timeouts.CONDITION, () -> {
            rethrowFailures();
            open.removeIf(
                    saga -> !isRetained(saga) || cluster.coordinators().stream().allMatch(saga::isConfirmedBy));
            return open.isEmpty();
        });
        check(earlier);
        assertThat(open.stream().map(RandomSaga::history))
                .as("the sagas that some node does not report as finished")
                .isEmpty();
    }

    private void rethrowFailures() {
        for (Future<?> task : tasks) {
            if (task.state() == Future.State.FAILED) {
                throw new AssertionError(task.exceptionNow());
            }
        }
    }

    private static void check(Collection<RandomSaga> selected) {
        for (RandomSaga saga : selected) {
            assertThat(saga.history().violations()).as(saga.history()::toString).isEmpty();
        }
    }

    /** Starts no further sagas. */
    void stop() {
        initiating = false;
    }

    /** Waits until all sagas have finished after {@link #stop}, and checks each history, including late callbacks. */
    void verify() {
        Polling.until("every initiator has finished", Timeouts.CONDITION, () -> {
            rethrowFailures();
            return tasks.stream().limit(INITIATORS).allMatch(task -> task.state() == Future.State.SUCCESS);
        });
        awaitRecovery();
        asking = false;
        check(sagas);
        long closed = sagas.stream()
                .filter(saga -> saga.history().outcome(Scope.TOP).equals(Optional.of(Outcome.CLOSE)))
                .count();
        history.announce("verified sagas=" + sagas.size() + " closed=" + closed);
        assertThat(sagas).isNotEmpty();
    }

    @Override
    public void close() {
        initiating = false;
        asking = false;
        threads.shutdownNow();
        participants.close();
    }
}
