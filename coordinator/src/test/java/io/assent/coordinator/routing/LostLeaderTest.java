package io.assent.coordinator.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.security.TestSecurity;
import io.assent.launcher.HttpServers;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.ApiPaths;
import io.assent.transport.Tls;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.http.ResponseEntity;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests a node that forwards a request to the leader n2, which stays silent, with timeouts that are longer than that of
 * the tests. The node n3 responds at once.
 */
@SystemTest
@Timeout(60)
class LostLeaderTest {

    private static final Duration NEVER = Duration.ofMinutes(10);

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpServer silent = HttpServers.onFreePort();
    private final HttpServer survivor = HttpServers.onFreePort();
    private final CountDownLatch arrived = new CountDownLatch(1);
    private final CountDownLatch resumed = new CountDownLatch(1);
    private final List<String> atSurvivor = new CopyOnWriteArrayList<>();

    /** Has a permit for each time that the node has learned the leader, from its replica or from n3. */
    private final Semaphore checks = new Semaphore(0);

    private final Binder settings = new Binder(new MapConfigurationPropertySource(settings()));
    private final ClusterProperties properties = settings.bindOrCreate("cluster", ClusterProperties.class);
    private final Forwarder forwarder = new Forwarder(properties, Tls.jvmDefault("unused"));
    private final NodeClient client =
            new NodeClient(properties, TestSecurity.credentials(), Tls.jvmDefault("unused"), NEVER);
    private volatile String leader = "n2";

    LostLeaderTest() throws IOException {
        silent.createContext("/", this::respondWhenResumed);
        survivor.createContext("/", this::respondAsSurvivor);
        for (HttpServer server : List.of(silent, survivor)) {
            server.setExecutor(threads);
            server.start();
        }
    }

    private Map<String, Object> settings() {
        Map<String, Object> values = new HashMap<>(Map.of(
                "node.id",
                "n1",
                "cluster.hold",
                "10m",
                "cluster.peer-timeout",
                "10m",
                "cluster.connect-timeout",
                "10m"));
        List<Object> urls = List.of("http://127.0.0.1:1", HttpServers.urlOf(silent), HttpServers.urlOf(survivor));
        for (int n = 1; n <= urls.size(); n++) {
            String prefix = "cluster.nodes[" + (n - 1) + "].";
            values.put(prefix + "id", "n" + n);
            values.put(prefix + "url", urls.get(n - 1).toString());
            values.put(prefix + "raft", "127.0.0.1:" + n);
        }
        return values;
    }

    private void respondWhenResumed(HttpExchange exchange) throws IOException {
        try (exchange) {
            arrived.countDown();
            resumed.await();
            exchange.sendResponseHeaders(201, -1);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void respondAsSurvivor(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            if (exchange.getRequestURI().getPath().equals(ApiPaths.CLUSTER)) {
                var group = new ClusterView.Group(0, null, leader, 1, List.of());
                exchange.getResponseBody()
                        .write(JsonMapper.shared()
                                .writeValueAsBytes(new ClusterView(List.of(), List.of(group), "accept")));
                checks.release();
            } else {
                atSurvivor.add(exchange.getRequestURI().getPath());
            }
        }
    }

    @AfterEach
    void stop() {
        threads.shutdownNow();
        forwarder.destroy();
        client.destroy();
        silent.stop(0);
        survivor.stop(0);
    }

    private LeaderRouting routing(boolean hostsGroup) {
        Group group = mock(Group.class);
        when(group.leadership()).thenAnswer(call -> {
            checks.release();
            return new Log.Leadership(1, leader, false);
        });
        ClusterLayout layout = new ClusterLayout(settings.bindOrCreate("node", NodeProperties.class), properties);
        LeaderHints hints = new LeaderHints(layout, client);
        hints.remember(0, HttpServers.urlOf(silent).toString());
        return new LeaderRouting(
                layout,
                new HostedGroups(hostsGroup ? List.of(group) : List.of()),
                forwarder,
                new OwnUrl(layout, new ServerProperties()),
                new BoundedWait(properties),
                hints,
                properties);
    }

    private static IncomingRequest begin(Map<String, String> headers) {
        return new IncomingRequest("POST", ApiPaths.TRANSACTIONS, new TreeMap<>(headers), () -> new byte[0], false);
    }

    private Future<ResponseEntity<?>> forward(boolean hostsGroup, IncomingRequest request) throws InterruptedException {
        LeaderRouting routing = routing(hostsGroup);
        Future<ResponseEntity<?>> response =
                threads.submit(() -> routing.atLeader(0, request, Duration.ZERO, group -> Optional.empty()));
        arrived.await();
        return response;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void forwardsTheRequestAgainOnceAnotherNodeLeads(boolean hostsGroup) throws Exception {
        Future<ResponseEntity<?>> response = forward(hostsGroup, begin(Map.of()));

        leader = "n3";

        assertThat(response.get().getStatusCode().value()).isEqualTo(200);
        assertThat(atSurvivor).containsExactly(ApiPaths.TRANSACTIONS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void waitsForASlowNodeThatStillLeads(boolean hostsGroup) throws Exception {
        Future<ResponseEntity<?>> response = forward(hostsGroup, begin(Map.of()));

        checks.acquire(8);
        resumed.countDown();

        assertThat(response.get().getStatusCode().value()).isEqualTo(201);
        assertThat(atSurvivor).isEmpty();
    }

    @Test
    void asksTheClientToRepeatABeginWhoseKeyTheAbandonedAttemptMayHaveUsed() throws Exception {
        Future<ResponseEntity<?>> response = forward(true, begin(Map.of(Headers.IDEMPOTENCY_KEY, "order-17")));

        leader = "n3";

        assertThatThrownBy(response::get)
                .cause()
                .isInstanceOf(RejectedRequestException.class)
                .hasMessageContaining("may have begun the transaction");
    }

    @Test
    void endsAQueryWithoutAResponseOnceAnotherNodeLeads() throws Exception {
        LeaderRouting routing = routing(true);
        Future<Optional<ResponseEntity<byte[]>>> response =
                threads.submit(() -> routing.askLeader(0, begin(Map.of()), NEVER));
        arrived.await();

        leader = "n3";

        assertThat(response.get()).isEmpty();
    }
}
