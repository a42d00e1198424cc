package io.assent.participant.internal.http.coordinator;

import static io.assent.participant.internal.http.StubCoordinator.JSON;
import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.HttpServers;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.PauseView;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.wire.ApiPaths;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.HttpMethod;

/**
 * Tests that requests leave a coordinator whose host is lost, and stay with one that is only slow. The client tries the
 * node n1 first, and its timeouts are longer than that of the tests.
 */
@SystemTest
@Timeout(60)
class LostHostTest {

    private static final Duration NEVER = Duration.ofMinutes(10);
    private static final BeginRequest BEGIN = new BeginRequest("TWO_PHASE", "PT20S", "test", null, null);

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Node first = new Node("n1");
    private final Node second = new Node("n2");
    private final RestCoordinatorClient client = new RestCoordinatorClient(
            new CoordinatorHttp(ClientSecurity.of(null), NEVER, NEVER),
            List.of(first.url, second.url),
            NEVER,
            NEVER,
            Duration.ofMillis(20));
    private volatile String leader = "n2";

    LostHostTest() throws IOException {}

    /** Runs before a node responds. */
    private interface Delay {
        void await(HttpExchange exchange) throws InterruptedException, IOException;
    }

    /** A coordinator that grants every request, but has no batches. */
    private final class Node {
        final HttpServer server = HttpServers.onFreePort();
        final URI url = HttpServers.urlOf(server);
        final List<String> requests = new CopyOnWriteArrayList<>();
        final Semaphore probes = new Semaphore(0);
        final CountDownLatch resumed = new CountDownLatch(1);
        volatile Delay beforeResponse = exchange -> {};
        volatile Delay beforeView = exchange -> {};
        private final String id;

        Node(String id) throws IOException {
            this.id = id;
            server.setExecutor(threads);
            server.createContext("/", this::handle);
            server.start();
        }

        void freeze() {
            beforeResponse = exchange -> resumed.await();
            beforeView = beforeResponse;
        }

        private void handle(HttpExchange exchange) throws IOException {
            String path = exchange.getRequestURI().getPath();
            try (exchange) {
                if (path.equals(ApiPaths.CLUSTER)
                        && exchange.getRequestHeaders().containsKey(Headers.FORWARDED)) {
                    probes.release();
                    beforeView.await(exchange);
                    respond(exchange, view(id, List.of(first.url, second.url), leader));
                    return;
                }
                requests.add(exchange.getRequestMethod() + " " + path);
                beforeResponse.await(exchange);
                switch (path) {
                    case ApiPaths.BATCH -> exchange.sendResponseHeaders(404, -1);
                    case ApiPaths.PAUSES -> respond(exchange, new PauseView("p1"));
                    case ApiPaths.PAUSES + "/p1" -> exchange.sendResponseHeaders(204, -1);
                    case ApiPaths.OUTCOMES_LOOKUP ->
                        respond(exchange, Map.of("outcomes", List.of(), "horizons", List.of()));
                    default -> respond(exchange, StubCoordinator.view("COMMITTED", "COMMITTED"));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void respond(HttpExchange exchange, Object body) throws IOException {
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        exchange.sendResponseHeaders(200, 0);
        exchange.getResponseBody().write(JSON.writeValueAsBytes(body));
    }

    /** Returns a node's own view of the nodes n1, n2 and so on. A group without a leader has a hyphen. */
    private static ClusterView view(String author, List<URI> urls, String... leaders) {
        List<ClusterView.Node> nodes = new ArrayList<>();
        for (URI url : urls) {
            String id = "n" + (nodes.size() + 1);
            nodes.add(new ClusterView.Node(id, url.toString(), id.equals(author) ? "UP" : "UNKNOWN", null));
        }
        List<ClusterView.Group> groups = IntStream.range(0, leaders.length)
                .mapToObj(n -> new ClusterView.Group(n, null, leaders[n].equals("-") ? null : leaders[n], 1, List.of()))
                .toList();
        return new ClusterView(nodes, groups, "accept");
    }

    @AfterEach
    void stop() {
        threads.shutdownNow();
        first.server.stop(0);
        second.server.stop(0);
    }

    private Future<TransactionView> startCommit() {
        return threads.submit(() -> client.commit(TRANSACTION, List.of(), Deadline.in(NEVER)));
    }

    static Stream<Named<Consumer<RestCoordinatorClient>>> operations() {
        Deadline until = Deadline.in(NEVER);
        var start = new TextRequests.Request(HttpMethod.POST, "/lra-coordinator/start", Map.of(), false);
        return Stream.of(
                named("begin", client -> client.begin(BEGIN, until)),
                named("begin with a key", client -> client.begin(BEGIN, "key", until)),
                named("enlist", client -> client.enlist(TRANSACTION, Member.of("a", "http://127.0.0.1:1"), until)),
                named("commit", client -> client.commit(TRANSACTION, List.of(), until)),
                named("abort", client -> client.abort(TRANSACTION, null, until)),
                named("read", client -> client.get(TRANSACTION, until)),
                named("lookup", client -> client.lookup(List.of(), until)),
                named("saga", client -> client.textRequests(NEVER).send(start)));
    }

    @ParameterizedTest
    @MethodSource("operations")
    void repeatsARequestOnceAtAnotherNodeAndThenAvoidsTheLostOne(Consumer<RestCoordinatorClient> operation) {
        first.freeze();

        for (int i = 0; i < 3; i++) {
            operation.accept(client);
        }

        assertThat(first.requests).hasSizeLessThanOrEqualTo(1);
        assertThat(second.requests).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repeatsTheRequestsOfBatches(boolean afterTheHeaders) throws Exception {
        leader = "n1";
        first.beforeResponse = exchange -> exchange.getResponseHeaders().set(Headers.LEADER, first.url.toString());
        startCommit().get();
        CountDownLatch batched = new CountDownLatch(1);
        first.freeze();
        first.beforeResponse = exchange -> {
            if (exchange.getRequestURI().getPath().equals(ApiPaths.BATCH)) {
                if (afterTheHeaders) {
                    exchange.sendResponseHeaders(200, 0);
                    exchange.getResponseBody().flush();
                }
                batched.countDown();
            }
            first.resumed.await();
        };
        List<Future<TransactionView>> commits =
                Stream.generate(this::startCommit).limit(16).toList();
        batched.await();

        leader = "n2";

        for (Future<TransactionView> commit : commits) {
            assertThat(commit.get().outcome()).isEqualTo("COMMITTED");
        }
        assertThat(second.requests)
                .filteredOn(request -> request.endsWith("/commit"))
                .hasSize(16);
    }

    @Test
    void doesNotBeginASecondCommitPauseWhenOtherRequestsLeaveItsNode() throws Exception {
        first.freeze();
        CountDownLatch requested = new CountDownLatch(1);
        first.beforeResponse = exchange -> {
            requested.countDown();
            first.resumed.await();
        };
        Future<Integer> total = threads.submit(() -> client.commitPause().during(() -> 200));
        requested.await();

        // Each request starts at the next node, so one of these leaves the first.
        startCommit().get();
        startCommit().get();
        first.resumed.countDown();

        assertThat(total.get()).isEqualTo(200);
        assertThat(first.requests).anyMatch(request -> request.endsWith("/commit"));
        assertThat(second.requests).noneMatch(request -> request.contains(ApiPaths.PAUSES));
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "-"})
    void waitsForASilentNodeUntilAnotherOneLeads(String reportedLeader) throws Exception {
        leader = reportedLeader;
        first.freeze();
        Future<TransactionView> commit = startCommit();

        second.probes.acquire(3);
        first.resumed.countDown();

        assertThat(commit.get().outcome()).isEqualTo("COMMITTED");
        assertThat(first.requests).hasSize(1);
        assertThat(second.requests).isEmpty();
    }

    @Test
    void waitsForAFollowerThatRespondsToItsProbes() throws Exception {
        first.beforeResponse = exchange -> first.resumed.await();
        // However slow the machine is, the follower's response precedes the leader's view.
        second.beforeView = exchange -> second.resumed.await();
        Future<TransactionView> commit = startCommit();

        first.probes.acquire(5);
        first.resumed.countDown();

        assertThat(commit.get().outcome()).isEqualTo("COMMITTED");
        assertThat(second.requests).isEmpty();
    }

    @Test
    void ignoresAViewIfTheNodeHasRespondedSinceItWasRequested() throws Exception {
        first.freeze();
        CountDownLatch probeReleased = new CountDownLatch(1);
        first.beforeView = exchange -> probeReleased.await();
        Semaphore views = new Semaphore(0);
        second.beforeView = exchange -> views.acquire();
        Future<TransactionView> commit = startCommit();
        second.probes.acquire();

        probeReleased.countDown();
        first.probes.acquire(3);
        first.beforeView = exchange -> first.resumed.await();
        views.release();
        second.probes.acquire();
        first.resumed.countDown();

        assertThat(commit.get().outcome()).isEqualTo("COMMITTED");
        assertThat(second.requests).isEmpty();
    }

    /** Each view has the form {@code author:leader of group 0:leader of group 1}. */
    @ParameterizedTest
    @CsvSource({
        "http://n1,    n2:n2:n3,               true",
        "http://n1,    n2:n2:n1,               false",
        "http://n1,    n2:n2:-,                false",
        "http://n1,    n2:n2:- n3:-:n3,        true",
        "http://n1,    n2,                     false",
        "http://alias, n2:n3,                  false",
        "http://alias, n2:n3 n3:n3,            true",
        "http://alias, n2:n1 n3:n1,            false",
        "http://alias, n1:n1 n2:n1 n3:n1,      false"
    })
    void aSilentNodeIsLostOnlyIfOthersLeadAllGroups(URI silent, String views, boolean lost) {
        List<URI> urls = Stream.of("http://n1/", "http://n2", "http://n3")
                .map(URI::create)
                .toList();
        List<ClusterView> parsed = Stream.of(views.split(" ", -1))
                .map(text -> text.split(":", -1))
                .map(parts -> view(parts[0], urls, Arrays.copyOfRange(parts, 1, parts.length)))
                .toList();

        assertThat(NodeWatch.othersLeadAllGroups(silent, parsed)).isEqualTo(lost);
    }
}
