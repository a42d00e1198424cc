package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import io.assent.protocol.api.Headers;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/**
 * Retries transfers with idempotency keys until each has committed, repeats earlier ones, and asks every node for
 * their outcomes. Whatever any node or bank has answered must agree with the ledgers in the end.
 */
final class KeyedTransfers implements AutoCloseable {

    private static final JsonMapper JSON = JsonMapper.shared();
    private static final BigDecimal BALANCE = new BigDecimal("100000.00");
    private static final int SAMPLE = 100;

    /** The money in both banks, each of which has one account for each protocol and initiator. */
    static final BigDecimal TOTAL = BALANCE.multiply(BigDecimal.valueOf(4L * Protocol.values().length));

    /** An answer about a transaction, which cannot have begun before {@code sentAt} on the monotonic clock. */
    private record Answer(String key, String body, String transaction, long sentAt) {}

    private final LocalCluster cluster;
    private final RunHistory history;
    private final Duration retention;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(3));
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Future<?>> tasks = new ArrayList<>();
    private final Queue<Answer> retained = new ConcurrentLinkedQueue<>();
    private final Map<String, String> committedByKey = new ConcurrentHashMap<>();
    private final Map<String, String> outcomes = new ConcurrentHashMap<>();
    private final Set<Protocol> recentlyCommitted = ConcurrentHashMap.newKeySet();
    private volatile boolean running = true;

    KeyedTransfers(LocalCluster cluster, RunHistory history, Duration retention) {
        this.cluster = cluster;
        this.history = history;
        this.retention = retention;
    }

    /** Starts one caller for each protocol and bank. Each has its own pair of accounts. */
    void start() {
        ClusterClient setup = new ClusterClient(Timeouts.REQUEST);
        for (Protocol protocol : Protocol.values()) {
            for (Server initiator : cluster.banks()) {
                String account = initiator.name() + "-" + protocol.name().replace("_", "");
                cluster.banks().forEach(bank -> setup.openAccount(bank, account, BALANCE));
                tasks.add(threads.submit(() -> transferRepeatedly(initiator, account, protocol)));
            }
        }
        tasks.add(threads.submit(() -> {
            while (running) {
                List<Answer> sample = sample();
                cluster.coordinators().forEach(node -> lookUp(node, sample));
                sample.stream()
                        .filter(answer -> committedByKey.containsKey(answer.key()))
                        .findFirst()
                        .ifPresent(this::repeat);
                Polling.pause(Duration.ofSeconds(1));
            }
        }));
    }

    private void transferRepeatedly(Server initiator, String account, Protocol protocol) {
        String body = JSON.writeValueAsString(Map.of(
                "from",
                Map.of("bank", cluster.bankA().url(), "account", account),
                "to",
                Map.of("bank", cluster.bankB().url(), "account", account),
                "amount",
                "0.01",
                "protocol",
                protocol));
        for (int number = 0; running; number++) {
            String key = account + "-" + number;
            long sentAt = System.nanoTime();
            while (true) {
                send(initiator, key, body)
                        .ifPresent(transaction -> retained.add(new Answer(key, body, transaction, sentAt)));
                if (committedByKey.containsKey(key)) {
                    break;
                }
                Polling.pause(Duration.ofSeconds(3)); // A key allows only 100 attempts.
            }
            recentlyCommitted.add(protocol);
            Polling.pause(Duration.ofSeconds(1));
            cluster.throttleWhileStarting();
        }
    }

    private void repeat(Answer earlier) {
        Server initiator = earlier.key().startsWith(cluster.bankA().name()) ? cluster.bankA() : cluster.bankB();
        Optional<String> _ = send(initiator, earlier.key(), earlier.body());
    }

    /** Sends a transfer once, and returns the transaction that the response names. */
    private Optional<String> send(Server bank, String key, String body) {
        try {
            HttpResponse<String> response =
                    PlainHttp.post(bank.url() + "/transfers", body, Headers.IDEMPOTENCY_KEY, key);
            history.add("transfer " + key + " " + response.statusCode() + " " + response.body());
            Optional<String> transaction =
                    JSON.readTree(response.body()).path("transaction").stringValueOpt();
            if (response.statusCode() / 100 == 2) {
                String id = transaction.orElseThrow();
                assertThat(committedByKey.computeIfAbsent(key, any -> id))
                        .as("the transaction of the key %s", key)
                        .isEqualTo(id);
                record(bank, id, "COMMITTED");
            }
            return transaction;
        } catch (IOException e) {
            history.add("transfer " + key + " " + e);
            return Optional.empty();
        }
    }

    /** Returns the oldest and the latest answers whose transactions are certain to be retained for a while yet. */
    private List<Answer> sample() {
        retained.removeIf(answer -> System.nanoTime() - answer.sentAt() > retention.toNanos() * 3 / 4);
        List<Answer> all = List.copyOf(retained);
        return Stream.concat(all.stream().limit(SAMPLE), all.reversed().stream().limit(SAMPLE))
                .toList();
    }

    /** Records the node's final answers, and returns whether it has one for each transaction. */
    private boolean lookUp(Server node, List<Answer> sample) {
        List<String> ids = sample.stream().map(Answer::transaction).distinct().toList();
        Map<String, String> reported = client.lookUp(node, ids, cluster.bankA().name());
        reported.values().removeIf("PENDING"::equals);
        reported.forEach((id, outcome) -> record(node, id, outcome));
        return reported.size() == ids.size();
    }

    private void record(Server source, String transaction, String outcome) {
        String earlier = outcomes.putIfAbsent(transaction, outcome);
        if (!outcome.equals(earlier)) {
            history.add("outcome " + transaction + " " + outcome + " at " + source.name());
        }
        assertThat(outcome)
                .as("the outcome of %s at %s", transaction, source.name())
                .isIn(earlier == null ? List.of("COMMITTED", "ABORTED") : List.of(earlier));
    }

    /** Waits until each protocol has committed again and every node reports final outcomes. */
    void awaitRecovery() {
        recentlyCommitted.clear();
        await("each protocol commits", () -> recentlyCommitted.size() == Protocol.values().length);
        List<Answer> sample = sample();
        cluster.coordinators().forEach(node -> await(node.name() + " knows all outcomes", () -> lookUp(node, sample)));
    }

    private void await(String description, BooleanSupplier condition) {
        Polling.until(description, Timeouts.CONDITION, () -> {
            for (Future<?> task : tasks) {
                if (task.state() == Future.State.FAILED) {
                    throw new AssertionError(task.exceptionNow());
                }
            }
            return condition.getAsBoolean();
        });
    }

    /** Completes the running transfers, stops the banks, and compares all answers with their ledgers. */
    void verify() {
        running = false;
        await(
                "every transfer has committed",
                () -> tasks.stream().allMatch(task -> task.state() == Future.State.SUCCESS));
        await("no bank is in doubt", () -> cluster.banks().stream().allMatch(client::isSettled));
        ChildProcess.stopAll(cluster.banks());
        LedgerAudit audit = LedgerAudit.read(cluster.databases());
        Set<String> inLedgers = audit.committed();
        assertThat(audit.violations(TOTAL, List.of())).isEmpty();
        assertThat(inLedgers).as("one transaction for each key").hasSize(committedByKey.size());
        outcomes.forEach((id, outcome) ->
                assertThat(inLedgers.contains(id)).as("%s is %s", id, outcome).isEqualTo(outcome.equals("COMMITTED")));
        history.announce("verified transfers=" + inLedgers.size() + " outcomes=" + outcomes.size());
    }

    @Override
    public void close() {
        running = false;
        threads.shutdownNow();
    }
}
