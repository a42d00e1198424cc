package io.assent.coordinator.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

class ForwarderTest {

    @Test
    @Timeout(60)
    void peerThatFreezesInTheBodyReleasesTheRequestAndItsPermit() throws Exception {
        ClusterProperties onePermit = new Binder(new MapConfigurationPropertySource(Map.of("cluster.max-forwarded", 1)))
                .bindOrCreate("cluster", ClusterProperties.class);
        Forwarder forwarder = new Forwarder(onePermit, Tls.jvmDefault("unused"));
        IncomingRequest request = new IncomingRequest("GET", "/v1/cluster", new TreeMap<>(), () -> new byte[0], false);
        try (ServerSocket peer = new ServerSocket(0, 2, InetAddress.getLoopbackAddress());
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            String url = "http://127.0.0.1:" + peer.getLocalPort();
            for (int attempt = 0; attempt < 2; attempt++) {
                Future<?> connectionClosed = threads.submit(() -> freezeAfterHeaders(peer));

                assertThatThrownBy(() -> forwarder.forward(request, url, Duration.ofSeconds(1)))
                        .isInstanceOf(HttpTimeoutException.class);

                connectionClosed.get();
            }
        } finally {
            forwarder.destroy();
        }
    }

    private static byte[] freezeAfterHeaders(ServerSocket peer) throws IOException {
        try (Socket connection = peer.accept()) {
            assertThat(connection.getInputStream().read()).isEqualTo('G');
            connection
                    .getOutputStream()
                    .write("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{".getBytes(StandardCharsets.US_ASCII));
            return connection.getInputStream().readAllBytes();
        }
    }
}
