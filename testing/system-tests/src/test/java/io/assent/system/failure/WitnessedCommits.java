package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.api.Headers;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import io.assent.system.YesVotingParticipant;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Begins and commits transactions at a steady rate, and records every outcome that their initiator, their branches or a
 * lookup is told.
 */
final class WitnessedCommits implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofMillis(30);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_CONCURRENT = 200;
    private static final int LOOKUP_SIZE = 500;

    /** One transaction in this many tries a random node instead of the last known leader. */
    private static final int EXPLORATION = 4;

    private final ChangingCluster nodes;
    private final YesVotingParticipant participant;
    private final String commitRequest;
    private final ClusterClient client = new ClusterClient(REQUEST_TIMEOUT);
    private final ScheduledExecutorService ticker = Executors.newSingleThreadScheduledExecutor();
    private final Semaphore running = new Semaphore(MAX_CONCURRENT);

    /** For each transaction, the first witness of each outcome. */
    private final Map<String, Map<String, String>> witnesses = new ConcurrentHashMap<>();

    private final Set<String> confirmed = new HashSet<>();

    /** The latest time at which a transaction has begun that is known to have committed. */
    private final AtomicLong latestCommitted = new AtomicLong(System.nanoTime());

    private volatile @Nullable String leader;

    WitnessedCommits(ChangingCluster nodes, Network network) throws IOException {
        this.nodes = nodes;
        this.participant = new YesVotingParticipant(network.localAddress(), 0);
        this.commitRequest = """
                {"branches":[{"participant":"a","endpoint":"%1$s/a"},{"participant":"b","endpoint":"%1$s/b"}]}
                """.formatted("http://" + network.localAddress() + ":" + participant.port());
        participant.observe(message -> {
            String id = message.path("transaction").asString();
            switch (message.path("type").asString()) {
                case "COMMIT" -> record(id, "COMMITTED", "a branch");
                case "ABORT" -> record(id, "ABORTED", "a branch");
                default -> {}
            }
        });
    }

    void start() {
        var _ = ticker.scheduleWithFixedDelay(this::startTransaction, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void startTransaction() {
        if (running.tryAcquire()) {
            Thread.startVirtualThread(() -> {
                try {
                    transact(chooseNode());
                } catch (IOException e) {
                    // The node is down or cut off. If a branch has been told an outcome, that is still verified.
                } finally {
                    running.release();
                }
            });
        }
    }

    private String chooseNode() {
        String known = leader;
        List<Server> members = nodes.members();
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return known != null && random.nextInt(EXPLORATION) > 0
                ? known
                : members.get(random.nextInt(members.size())).url().toString();
    }

    private void transact(String node) throws IOException {
        long begunAt = System.nanoTime();
        HttpResponse<String> begun = post(node + "/v1/transactions", "{}");
        if (begun.statusCode() != 201) {
            return;
        }
        String id = JsonMapper.shared().readTree(begun.body()).path("id").asString();
        HttpResponse<String> response = post(node + "/v1/transactions/" + id + "/commit", commitRequest);
        JsonNode body = JsonMapper.shared().readTree(response.body());
        String outcome = (body.has("current") ? body.get("current") : body)
                .path("outcome")
                .asString("");
        record(id, outcome, "the initiator");
        if (outcome.equals("COMMITTED")) {
            latestCommitted.accumulateAndGet(begunAt, Math::max);
            response.headers().firstValue(Headers.LEADER).ifPresent(url -> leader = url);
        }
    }

    private static HttpResponse<String> post(String url, String json) throws IOException {
        return PlainHttp.send(
                HttpRequest.newBuilder(URI.create(url))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(json)),
                REQUEST_TIMEOUT);
    }

    /** Records an outcome, and returns false if it is not a final one. */
    private boolean record(String id, String outcome, String witness) {
        boolean decided = outcome.equals("COMMITTED") || outcome.equals("ABORTED");
        if (decided) {
            witnesses.computeIfAbsent(id, any -> new ConcurrentHashMap<>()).putIfAbsent(outcome, witness);
        }
        return decided;
    }

    /** Waits until a transaction that begins after this call has committed, and returns how long that took. */
    Duration awaitCommit(Duration timeout) {
        long start = System.nanoTime();
        boolean committed = Polling.within(timeout, INTERVAL, () -> latestCommitted.get() - start > 0);
        assertThat(committed)
                .as("a healthy majority commits within %s", timeout)
                .isTrue();
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Looks up the transactions since the last call at every node, and returns their number if all witnesses agree. */
    int verify() {
        List<String> recent = witnesses.keySet().stream()
                .filter(id -> !confirmed.contains(id))
                .toList();
        for (Server node : nodes.members()) {
            recent.stream().gather(Gatherers.windowFixed(LOOKUP_SIZE)).forEach(ids -> lookUp(node, ids));
        }
        Map<String, Map<String, String>> contradictions = new TreeMap<>(witnesses);
        contradictions.values().removeIf(outcomes -> outcomes.size() == 1);
        assertThat(contradictions).as("transactions with two outcomes").isEmpty();
        confirmed.addAll(recent);
        return recent.size();
    }

    private void lookUp(Server node, List<String> ids) {
        Set<String> pending = new HashSet<>(ids);
        Polling.until(node.name() + " reports the outcomes", Timeouts.CONDITION, () -> {
            assertThat(node.isAlive()).as(node::exitReport).isTrue();
            client.lookUp(node, pending, "b").forEach((id, outcome) -> {
                if (record(id, outcome, node.name())) {
                    pending.remove(id);
                }
            });
            return pending.isEmpty();
        });
    }

    @Override
    public void close() {
        ticker.shutdownNow();
        participant.close();
    }
}
