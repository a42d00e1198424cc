package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.protocol.Protocol;
import io.assent.protocol.api.Headers;
import io.assent.system.Timeouts;
import io.assent.system.YesVotingParticipant;
import io.assent.system.failure.ChangingCluster;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs transactions with idempotency keys and two branches, one after another and under each protocol in turn, and
 * verifies them later. Every fifth transaction is aborted. A request that fails is retried on the next node.
 */
final class KeyedLoad implements AutoCloseable {

    private static final JsonMapper JSON = JsonMapper.shared();
    private static final List<String> BRANCHES = List.of("bank", "shop");
    private static final List<Protocol> PROTOCOLS = List.of(Protocol.values());
    private static final Duration PAUSE = Duration.ofMillis(40);
    private static final int ABORT_INTERVAL = 5;

    private final ChangingCluster nodes;
    private final YesVotingParticipant participants;
    private final List<Finished> finished = new CopyOnWriteArrayList<>();

    private CompletableFuture<Void> worker = CompletableFuture.completedFuture(null);
    private volatile boolean running;

    private record Finished(int number, String id, String outcome) {}

    KeyedLoad(ChangingCluster nodes) throws IOException {
        this.nodes = nodes;
        participants = new YesVotingParticipant("127.0.0.1", 0);
    }

    void start() {
        running = true;
        worker = CompletableFuture.runAsync(
                () -> {
                    while (running) {
                        runNext();
                        Polling.pause(PAUSE);
                    }
                },
                Thread::startVirtualThread);
    }

    /** Runs one transaction. Other callers may use this only while the load is stopped. */
    void runNext() {
        finished.add(run(finished.size()));
    }

    /** Waits for the transaction in progress, and rethrows any failure of the load. */
    void stop() {
        running = false;
        worker.join();
    }

    /** Waits until further transactions have committed under every protocol. */
    void awaitCommits() {
        int from = finished.size();
        Polling.until("a commit under every protocol", Timeouts.CONDITION, () -> {
            worker.getNow(null);
            return finished.stream()
                            .skip(from)
                            .filter(transaction -> transaction.outcome().equals("COMMITTED"))
                            .map(transaction -> protocolOf(transaction.number()))
                            .distinct()
                            .count()
                    == PROTOCOLS.size();
        });
    }

    private static Protocol protocolOf(int number) {
        return PROTOCOLS.get(number % PROTOCOLS.size());
    }

    private Finished run(int number) {
        String id = begin(number).path("id").asString();
        String endpoint = "http://127.0.0.1:" + participants.port() + "/assent/v1/branches";
        List<Map<String, Object>> branches = BRANCHES.stream()
                .map(name -> Map.<String, Object>of(
                        "participant", name, "endpoint", endpoint, "protocols", List.of(protocolOf(number))))
                .toList();
        boolean abort = number % ABORT_INTERVAL == 0;
        String body = abort ? "{}" : JSON.writeValueAsString(Map.of("branches", branches));
        String path = "/v1/transactions/" + id + (abort ? "/abort" : "/commit");
        HttpResponse<String> response =
                retry(path, () -> nodes.sendOnce("POST", path, body).filter(sent -> sent.statusCode() != 202));
        if (response.statusCode() == 200) {
            return new Finished(
                    number, id, JSON.readTree(response.body()).path("outcome").asString());
        }
        assertThat(response.body()).contains("transaction-aborted");
        return new Finished(number, id, "ABORTED");
    }

    private JsonNode begin(int number) {
        String body = JSON.writeValueAsString(Map.of("protocol", protocolOf(number), "timeout", "PT2M"));
        HttpResponse<String> response = retry(
                "begin " + number,
                () -> nodes.sendOnce("POST", "/v1/transactions", body, Headers.IDEMPOTENCY_KEY, "key-" + number));
        assertThat(response.statusCode()).as(response.body()).isIn(200, 201);
        return JSON.readTree(response.body());
    }

    private static <T> T retry(String description, Supplier<Optional<T>> request) {
        return Polling.untilPresent(description, Timeouts.CONDITION, PAUSE, request);
    }

    /**
     * Verifies every transaction so far: its key returns its ID and its outcome, and either both branches have
     * committed or neither has. The leader serves these requests from its own state.
     */
    void verify() {
        assertThat(finished).isNotEmpty();
        for (Finished transaction : finished) {
            JsonNode repeated = retry(
                    "the outcome of " + transaction,
                    () -> Optional.of(begin(transaction.number()))
                            .filter(view -> view.hasNonNull("outcome")
                                    || !view.path("id").asString().equals(transaction.id())));
            assertThat(Stream.of("id", "outcome")
                            .map(field -> repeated.path(field).asString()))
                    .containsExactly(transaction.id(), transaction.outcome());
            Predicate<String> committed = branch -> participants.hasCommitted(transaction.id(), branch);
            if (transaction.outcome().equals("COMMITTED")) {
                Polling.until(
                        transaction + " reaches its branches",
                        Timeouts.CONDITION,
                        () -> BRANCHES.stream().allMatch(committed));
            } else {
                assertThat(BRANCHES).as("the branches of %s", transaction).noneMatch(committed);
            }
        }
    }

    @Override
    public String toString() {
        long committed = finished.stream()
                .filter(transaction -> transaction.outcome().equals("COMMITTED"))
                .count();
        return finished.size() + " transactions, of which " + committed + " committed";
    }

    @Override
    public void close() {
        running = false;
        participants.close();
    }
}
