package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.ScriptedTransfers;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ClusterView;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.IntStream;

/**
 * Restarts the coordinators one at a time with SIGTERM while customers transfer money under all protocols. Each customer
 * has its own accounts, so no transfer has a reason to fail.
 */
public final class RollingRestarts {

    private static final int CUSTOMERS = 9;
    private static final Duration PAUSE_WHILE_A_NODE_STARTS = Duration.ofMillis(500);

    /** The termination grace period of the Helm chart. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(45);

    private final LocalCluster cluster;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(10));
    private final AtomicIntegerArray committed = new AtomicIntegerArray(CUSTOMERS);
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final LongAccumulator slowestTransfer = new LongAccumulator(Math::max, 0);
    private final LongAccumulator slowestStop = new LongAccumulator(Math::max, 0);
    private final List<Server> restOfRound = new ArrayList<>();
    private volatile boolean finished;

    private RollingRestarts(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Starts the cluster, has an operator transfer leadership, restarts coordinators, and verifies that every transfer
     * commits.
     *
     * @param restarts the number of restarts. Every three form a round, which restarts each node and begins with a leader
     */
    public static void run(LocalCluster cluster, int restarts) {
        ClusterWorkload.prepare(cluster, ClusterWorkload.ALL_PROTOCOLS);
        new RollingRestarts(cluster).runUnderLoad(restarts);
    }

    private void runUnderLoad(int restarts) {
        List<ScriptedTransfers> longTransfers =
                List.of(createLongTransfers(Protocol.TWO_PHASE), createLongTransfers(Protocol.THREE_PHASE));
        try (ExecutorService customers = Executors.newVirtualThreadPerTaskExecutor()) {
            IntStream.range(0, CUSTOMERS).forEach(customer -> customers.execute(() -> runCustomer(customer)));
            try {
                awaitEveryCustomer();
                slowestTransfer.reset(); // The first transfers load classes.
                transferAround(longTransfers.getLast(), id -> moveLeadership(TransactionId.parse(id)));
                for (int restart = 0; restart < restarts; restart++) {
                    restartNext(longTransfers.get(restart % longTransfers.size()));
                }
            } finally {
                finished = true;
            }
        }
        System.out.printf(
                "%d restarts: %d transfers committed, %d failed, slowest transfer %d ms, slowest stop %d ms%n",
                restarts,
                IntStream.range(0, CUSTOMERS).map(committed::get).sum(),
                failures.size(),
                Duration.ofNanos(slowestTransfer.get()).toMillis(),
                Duration.ofNanos(slowestStop.get()).toMillis());
        assertThat(failures).isEmpty();
    }

    /** Returns transfers that have called both banks before, so that the banks no longer enlist their branches (L9). */
    private ScriptedTransfers createLongTransfers(Protocol protocol) {
        ScriptedTransfers transfers = new ScriptedTransfers(
                new RestCoordinatorClient(
                        cluster.coordinators().stream().map(Server::url).toList(),
                        null,
                        Duration.ofSeconds(2),
                        Duration.ofSeconds(10)),
                protocol);
        transferAround(transfers, id -> {});
        return transfers;
    }

    private void transferAround(ScriptedTransfers transfers, ScriptedTransfers.Step step) {
        transfers.execute(List.of(
                transfers.debit(cluster.bankA(), "0.01", false),
                step,
                transfers.credit(cluster.bankB(), "0.01", false)));
    }

    private void moveLeadership(TransactionId open) {
        String leader = leaderOf(open);
        Server next = cluster.coordinators().stream()
                .filter(node -> !node.name().equals(leader))
                .findFirst()
                .orElseThrow();
        try {
            PlainHttp.post(
                    next.url() + "/v1/cluster/groups/" + open.group() + "/leader",
                    "{\"node\":\"" + next.name() + "\"}");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Polling.until(
                next.name() + " leads", Timeouts.CONDITION, () -> next.name().equals(leaderOf(open)));
    }

    /** Keeps one transfer open while a node stops, and prefers to stop the leader of that transfer. */
    private void restartNext(ScriptedTransfers longTransfers) {
        if (restOfRound.isEmpty()) {
            restOfRound.addAll(cluster.coordinators());
        }
        transferAround(longTransfers, id -> {
            int leader = restOfRound.stream().map(Server::name).toList().indexOf(leaderOf(TransactionId.parse(id)));
            stop(restOfRound.remove(Math.max(0, leader)));
        });
        awaitEveryCustomer();
        cluster.start();
        cluster.coordinators().forEach(client::awaitReady);
        awaitEveryCustomer();
    }

    private String leaderOf(TransactionId open) {
        return Polling.untilPresent(
                "group " + open.group() + " has a leader",
                Timeouts.CONDITION,
                () -> client.get(cluster.coordinators().getFirst(), "/v1/cluster", ClusterView.class)
                        .map(view -> view.groups().get(open.group()).leader()));
    }

    private void stop(Server coordinator) {
        long start = System.nanoTime();
        coordinator.requestStop();
        assertThat(coordinator.awaitExit(GRACE_PERIOD)).as(coordinator::logTail).isTrue();
        slowestStop.accumulate(System.nanoTime() - start);
    }

    private void awaitEveryCustomer() {
        int[] before = IntStream.range(0, CUSTOMERS).map(committed::get).toArray();
        Polling.until(
                "every customer commits another transfer",
                Timeouts.CONDITION,
                () -> IntStream.range(0, CUSTOMERS).allMatch(customer -> committed.get(customer) > before[customer]));
    }

    private void runCustomer(int customer) {
        for (int number = 0; !finished; number++) {
            long start = System.nanoTime();
            try {
                HttpResponse<String> response = transfer(customer, number);
                if (response.statusCode() == 200 && response.body().contains("\"COMMITTED\"")) {
                    committed.incrementAndGet(customer);
                } else {
                    failures.add(response.statusCode() + " " + response.body());
                }
            } catch (IOException e) {
                failures.add(e.toString());
            }
            slowestTransfer.accumulate(System.nanoTime() - start);
            Polling.within(
                    PAUSE_WHILE_A_NODE_STARTS,
                    () -> cluster.coordinators().stream().noneMatch(Server::isStarting));
        }
    }

    /** Sends money back and forth between the customer's accounts. A third of the customers use idempotency keys. */
    private HttpResponse<String> transfer(int customer, int number) throws IOException {
        List<Server> banks = number % 2 == 0 ? cluster.banks() : cluster.banks().reversed();
        List<Protocol> protocols = ClusterWorkload.ALL_PROTOCOLS;
        String account = TransferLoad.account(customer);
        String order = """
                {"from":{"bank":"%s","account":"%s"},"to":{"bank":"%s","account":"%s"},"amount":0.01,"protocol":"%s"}""".formatted(
                        banks.getFirst().url(),
                        account,
                        banks.getLast().url(),
                        account,
                        protocols.get(customer % protocols.size()));
        String url = banks.getFirst().url() + "/transfers";
        return customer < protocols.size()
                ? PlainHttp.post(url, order, "Idempotency-Key", "order-" + customer + "-" + number)
                : PlainHttp.post(url, order);
    }
}
