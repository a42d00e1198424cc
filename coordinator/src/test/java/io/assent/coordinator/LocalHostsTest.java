package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.config.NetworkConfiguration;
import io.assent.coordinator.routing.ClusterProperties;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.coordinator.security.LocalHosts;
import io.assent.protocol.api.ProblemType;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.mock.env.MockEnvironment;

/** Tests that a node without a secret rejects requests whose Host or Origin header is not local. */
@ApiTest
class LocalHostsTest {

    private final Api api;

    LocalHostsTest(Api api) {
        this.api = api;
    }

    /** The JDK's HTTP client does not let a caller set the Host header. */
    private static String statusLineWithHost(Api api, String host, String path) throws IOException {
        URI url = URI.create(api.url());
        try (Socket socket = new Socket(url.getHost(), url.getPort())) {
            socket.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "localhost:8080, 200",
        "LOCALHOST., 200",
        "assent.localhost, 200",
        "127.0.0.2:1, 200",
        "[::1]:8080, 200",
        "rebound.example:8080, 403",
        "localhost.example, 403",
        "127.0.0.1.example, 403",
        "0.0.0.0:8080, 403"
    })
    void hostHeaderMustNameThisMachine(String host, int status) throws IOException {
        assertThat(statusLineWithHost(api, host, "/v1/participants")).endsWith(" " + status);
        assertThat(statusLineWithHost(api, host, "/console/")).endsWith(" " + status);
    }

    @Test
    void requestWithASecretRevealsThatTheNodeLacksItsOwn() {
        assertThat(api.get("/v1/participants", "Authorization", "Bearer " + "s".repeat(32))
                        .expect(ProblemType.UNAUTHENTICATED)
                        .text("/detail"))
                .contains("this coordinator has none", "assent.security.secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://shop.example", "http://localhost.example:8080", "null", "not a URL"})
    void foreignOriginCannotBeginATransaction(String origin) {
        assertThat(api.post("/v1/transactions", "", "Origin", origin)
                        .expect(ProblemType.FORBIDDEN)
                        .text("/detail"))
                .contains("Origin", "assent.security.secret");
    }

    @Test
    void acceptsARequestFromTheNodesOwnOrigin() {
        api.get("/v1/participants", "Origin", api.url()).expect(200);
    }

    @Test
    void hostNamesFromTheNodeUrlAndTheServerAddressAreAcceptedAsLocal() {
        ClusterProperties cluster = new Binder(new MapConfigurationPropertySource(Map.of(
                        "cluster.nodes[0].id", "n1",
                        "cluster.nodes[0].url", "http://Node-1.test:8081",
                        "cluster.nodes[0].raft", "node-1.test:9081")))
                .bindOrCreate("cluster", ClusterProperties.class);

        LocalHosts hosts = new NetworkConfiguration()
                .localHosts(
                        new NodeProperties("n1", Path.of("data")),
                        cluster,
                        new MockEnvironment().withProperty("server.address", "laptop"));

        assertThat(List.of("node-1.test", "laptop")).allMatch(hosts::contains);
        assertThat(hosts.contains("node-2.test")).isFalse();
    }
}
