package io.assent.coordinator;

import static org.awaitility.Awaitility.await;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.protocol.FullTierTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a node with a heap of 512 MB holds a million open sagas, before and after {@code kill -9}. The node is a
 * process of its own, which exits if it runs out of heap.
 *
 * <p>Half of the sagas wait for a participant that accepts requests and never responds. Each request lasts five minutes,
 * so another saga that had to queue behind them would not finish.
 *
 * <p>The test prints the sizes of the heap and the data directory.
 */
@FullTierTest
class MillionSagasIT {

    private static final int SAGAS = 1_000_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(25);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final LraParticipant silent = new LraParticipant();
    private final LraParticipant shop = new LraParticipant();
    private final int port = Ports.free();
    private final Lra lra = new Lra(new Api(port));

    @AfterEach
    void stopParticipants() {
        silent.close();
        shop.close();
    }

    private ChildProcess node(Class<?> main, String... ownArguments) {
        List<String> command = Stream.of(
                        List.of(Jvm.tool("java"), "-Xmx512m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError"),
                        Jvm.mainClass(main),
                        List.of(ownArguments),
                        List.of(
                                "--server.port=" + port,
                                "--assent.node.data-dir=" + directory.resolve("data"),
                                "--assent.raft.election.step-down-wait=1h",
                                "--assent.delivery.request-timeout=5m",
                                "--assent.lra.url=http://127.0.0.1:0/lra-coordinator"))
                .flatMap(List::stream)
                .toList();
        return new ChildProcess(main.getSimpleName(), command, directory);
    }

    private static void awaitNode(ChildProcess node, BooleanSupplier condition) {
        try {
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .failFast("The node has exited", () -> !node.isAlive())
                    .until(condition::getAsBoolean);
        } catch (AssertionError | RuntimeException e) {
            // A node that exits during a request appears only as a lost connection.
            throw new AssertionError(node.logTail(), e);
        }
    }

    /** Prints the live heap of the node, kills it, and prints the size of the data that it leaves. */
    private void measureAndKill(ChildProcess node, String moment) {
        long heapBytes = Jvm.liveHeapBytes(node.pid());
        node.kill();
        String usage = Command.of("du", "-sm", "data").in(directory).output();
        System.out.printf(
                "%s: %d MB of live heap, %s MB on disk%n",
                moment, heapBytes >> 20, usage.substring(0, usage.indexOf('\t')));
    }

    private long openSagas() {
        return lra.api()
                .get("/actuator/prometheus")
                .response()
                .body()
                .lines()
                .filter(line -> line.startsWith("assent_sagas_open{"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Waits until the node leads all sagas, and has called the silent participant more often than the given count. */
    private void awaitBacklog(ChildProcess node, int open, int earlierCalls) {
        awaitNode(node, () -> Ports.isOpen("127.0.0.1", port) && openSagas() == open);
        awaitNode(node, () -> silent.calls().size() > earlierCalls);
    }

    private String startWith(String step) {
        String saga = lra.start("");
        lra.join(saga, shop.links(step, "compensate", "complete")).expect(200);
        return saga;
    }

    /** Cancels a saga whose compensation is rejected, so that the leader must find it again in the store. */
    private String cancelWithRejectedCompensation(String step) {
        shop.respond("/" + step + "/compensate", 503, "");
        String saga = startWith(step);
        lra.put(saga, "cancel").expect(200);
        await().atMost(Lra.TIMEOUT).until(() -> shop.lines().contains("PUT /" + step + "/compensate"));
        return saga;
    }

    private void assertThatOtherSagasFinish(String step) {
        String closed = startWith(step);
        lra.put(closed, "close").expect(200);
        lra.awaitFinished(closed, "Closed");
        String retried = cancelWithRejectedCompensation(step);
        shop.respond("/" + step + "/compensate", 200, "");
        lra.awaitFinished(retried, "Cancelled");
    }

    @Test
    void millionOpenSagasFitInTheHeapAndTheirSilentParticipantBlocksNoOtherSaga() {
        silent.hang();
        String inherited;
        try (ChildProcess node = node(SagaFiller.class, Integer.toString(SAGAS), silent.url(""))) {
            node.start();
            awaitBacklog(node, SAGAS, 0);
            assertThatOtherSagasFinish("room");
            inherited = cancelWithRejectedCompensation("tour");
            measureAndKill(node, "After filling");
        }
        shop.respond("/tour/compensate", 200, "");
        int earlierCalls = silent.calls().size();

        try (ChildProcess node = node(CoordinatorApplication.class)) {
            node.start();
            awaitBacklog(node, SAGAS, earlierCalls);
            lra.awaitFinished(inherited, "Cancelled");
            assertThatOtherSagasFinish("car");

            silent.resume();
            awaitNode(node, () -> openSagas() < SAGAS - 1_000);
            measureAndKill(node, "After the restart");
        }
    }
}
