package io.assent.coordinator.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.HttpServers;
import io.assent.protocol.SystemTest;
import io.assent.transport.BoundedBody;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

/** Tests that the forwarder limits the duration and size of another node's response, and ignores a proxy's. */
@SystemTest
class ForwarderTest {

    @Test
    @Timeout(60)
    void stalledResponseBodyTimesOutAndReleasesTheConnectionAndPermit() throws Exception {
        ClusterProperties onePermit = new Binder(new MapConfigurationPropertySource(
                        Map.of("cluster.max-forwarded", "1", "cluster.connect-timeout", "30s")))
                .bindOrCreate("cluster", ClusterProperties.class);
        Forwarder forwarder = new Forwarder(onePermit, Tls.jvmDefault("unused"));
        IncomingRequest request = new IncomingRequest("GET", "/v1/cluster", new TreeMap<>(), () -> new byte[0], false);
        try (ServerSocket peer = new ServerSocket(0, 2, InetAddress.getLoopbackAddress());
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            String url = "http://127.0.0.1:" + peer.getLocalPort();
            // The client's first request is slow, and could time out before it reaches the peer.
            Future<?> warmedUp = threads.submit(() -> sendOneByteOfBody(peer, 1));
            forwarder.forward(request, url, Duration.ofSeconds(30), () -> false);
            warmedUp.get();
            for (int attempt = 0; attempt < 2; attempt++) {
                Future<?> connectionClosed = threads.submit(() -> sendOneByteOfBody(peer, 100));

                assertThatThrownBy(() -> forwarder.forward(request, url, Duration.ofSeconds(1), () -> false))
                        .isInstanceOf(HttpTimeoutException.class);

                connectionClosed.get();
            }
        } finally {
            forwarder.destroy();
        }
    }

    @Test
    @Timeout(60)
    void responseAboveTheSizeLimitIsDiscarded() throws Exception {
        ClusterProperties properties = new Binder(
                        new MapConfigurationPropertySource(Map.of("cluster.connect-timeout", "30s")))
                .bindOrCreate("cluster", ClusterProperties.class);
        Forwarder forwarder = new Forwarder(properties, Tls.jvmDefault("unused"));
        IncomingRequest request = new IncomingRequest("GET", "/v1/cluster", new TreeMap<>(), () -> new byte[0], false);
        HttpServer peer = HttpServers.onFreePort();
        peer.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(new byte[(int) Forwarder.MAX_RESPONSE_BYTES + 1]);
            }
        });
        peer.start();
        try {
            String url = HttpServers.urlOf(peer).toString();

            assertThatThrownBy(() -> forwarder.forward(request, url, Duration.ofMinutes(1), () -> false))
                    .isInstanceOf(BoundedBody.TooLongException.class);
        } finally {
            forwarder.destroy();
            peer.stop(0);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "502, text/plain, nothing upstream, false",
        "503, text/plain, nothing upstream, false",
        "504, application/problem+json, {}, false",
        "404, text/plain, 404 page not found, false",
        "412, text/plain, Precondition Failed, false",
        "409, text/plain, http://hotel/assent/v1/sagas/1/compensate, true",
        "403, application/json, {}, false",
        "200, text/html, Under maintenance, false",
        "302, text/plain, Sign in, false",
        "200, application/json, {}, true",
        "409, application/problem+json, {}, true",
        "404, text/plain, The saga is unknown., true",
        "404, text/plain, Cancelled, true",
        "412, text/plain, Closed, true"
    })
    void pageOfAProxyCountsAsNoResponse(int status, String type, String body, boolean ours) throws Exception {
        ClusterProperties properties = new Binder(
                        new MapConfigurationPropertySource(Map.of("cluster.connect-timeout", "30s")))
                .bindOrCreate("cluster", ClusterProperties.class);
        Forwarder forwarder = new Forwarder(properties, Tls.jvmDefault("unused"));
        IncomingRequest request = new IncomingRequest("GET", "/v1/cluster", new TreeMap<>(), () -> new byte[0], false);
        HttpServer peer = HttpServers.onFreePort();
        peer.createContext("/", exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().set("Content-Type", type);
                exchange.sendResponseHeaders(status, 0);
                exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            }
        });
        peer.start();
        try {
            String url = HttpServers.urlOf(peer).toString();
            if (ours) {
                assertThat(forwarder
                                .forward(request, url, Duration.ofMinutes(1), () -> false)
                                .getStatusCode()
                                .value())
                        .isEqualTo(status);
            } else {
                assertThatThrownBy(() -> forwarder.forward(request, url, Duration.ofMinutes(1), () -> false))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("not from Assent");
            }
        } finally {
            forwarder.destroy();
            peer.stop(0);
        }
    }

    /** Responds with the first byte of a body, and then waits until the client closes the connection. */
    private static byte[] sendOneByteOfBody(ServerSocket peer, int contentLength) throws IOException {
        String response = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " + contentLength + "\r\n\r\n{";
        try (Socket connection = peer.accept()) {
            assertThat(connection.getInputStream().read()).isEqualTo('G');
            connection.getOutputStream().write(response.getBytes(StandardCharsets.US_ASCII));
            return connection.getInputStream().readAllBytes();
        }
    }
}
