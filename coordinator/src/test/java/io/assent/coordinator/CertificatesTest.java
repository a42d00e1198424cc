package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.routing.OwnUrl;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.jks.JksSslStoreBundle;
import org.springframework.boot.ssl.jks.JksSslStoreDetails;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestPropertySource;

/** Tests that a client can authenticate with a TLS certificate instead of a secret. */
@ApiTest
@TestPropertySource(
        properties = {
            "server.ssl.client-auth=want",
            "server.ssl.key-store-password=" + CertificatesTest.PASSWORD,
            "server.ssl.trust-store-password=" + CertificatesTest.PASSWORD,
            "assent.security.clients[0].name=prometheus",
            "assent.security.clients[0].certificate=cn=Prometheus\\, o=Bank",
            "assent.security.clients[0].roles=VIEWER",
            "assent.security.clients[1].name=nodes",
            "assent.security.clients[1].secret=" + CertificatesTest.SECRET,
            "assent.security.clients[1].roles=NODE"
        })
@SystemTest
class CertificatesTest {

    static final String PASSWORD = "changeit";
    static final String SECRET = "0123456789abcdef0123456789abcdef";

    @TempDir
    private static Path folder;

    private final URI cluster;
    private final URI participants;

    CertificatesTest(@LocalServerPort int port) {
        cluster = URI.create("https://127.0.0.1:" + port + "/v1/cluster");
        participants = cluster.resolve("/v1/participants");
    }

    @DynamicPropertySource
    static void keys(DynamicPropertyRegistry registry) {
        makeKey("server", "CN=coordinator");
        makeKey("prometheus", "CN=Prometheus,O=Bank");
        makeKey("stranger", "CN=Prometheus,O=Elsewhere");
        trust("prometheus");
        trust("stranger");
        registry.add("server.ssl.key-store", () -> "file:" + store("server"));
        registry.add("server.ssl.trust-store", () -> "file:" + store("known"));
    }

    private static String store(String name) {
        return folder.resolve(name + ".p12").toString();
    }

    private static void makeKey(String name, String subject) {
        keytool(
                "-genkeypair",
                "-alias",
                name,
                "-keystore",
                store(name),
                "-storepass",
                PASSWORD,
                "-keyalg",
                "EC",
                "-dname",
                subject,
                "-ext",
                "SAN=ip:127.0.0.1");
    }

    private static void trust(String name) {
        String certificate = folder.resolve(name + ".cer").toString();
        keytool("-exportcert", "-alias", name, "-keystore", store(name), "-storepass", PASSWORD, "-file", certificate);
        keytool(
                "-importcert",
                "-noprompt",
                "-alias",
                name,
                "-keystore",
                store("known"),
                "-storepass",
                PASSWORD,
                "-file",
                certificate);
    }

    private static void keytool(String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
        command.addAll(List.of(arguments));
        try {
            Process keytool = new ProcessBuilder(command).inheritIO().start();
            assertThat(keytool.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(keytool.exitValue()).isZero();
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static HttpResponse<String> get(URI url, String who, String... headers) throws Exception {
        JksSslStoreDetails own =
                JksSslStoreDetails.forLocation("file:" + store(who)).withPassword(PASSWORD);
        JksSslStoreDetails trusted =
                JksSslStoreDetails.forLocation("file:" + store("server")).withPassword(PASSWORD);
        HttpRequest.Builder request = HttpRequest.newBuilder(url);
        if (headers.length > 0) {
            request.headers(headers);
        }
        try (HttpClient client = HttpClient.newBuilder()
                .sslContext(SslBundle.of(new JksSslStoreBundle(own, trusted)).createSslContext())
                .build()) {
            return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    @Test
    void certificateSubjectDeterminesTheCallerAndItsRoles() throws Exception {
        HttpResponse<String> answer = get(participants, "prometheus");

        assertThat(answer.statusCode()).isEqualTo(200);
        assertThat(answer.headers().firstValue("Assent-Caller")).contains("prometheus");
        assertThat(get(cluster.resolve("/v1/acceptor"), "prometheus").statusCode())
                .isEqualTo(403);
        assertThat(get(participants, "stranger").statusCode()).isEqualTo(401);
    }

    /** The forwarding node has verified the certificate. Only a node may act on behalf of another caller. */
    @Test
    void forwardedRequestIsAuthorizedAsTheOriginalCaller() throws Exception {
        String[] forwarded = {
            "Authorization", "Bearer " + SECRET, "Assent-Forwarded", "1", "Assent-Caller", "prometheus"
        };

        assertThat(get(participants, "stranger", forwarded).statusCode()).isEqualTo(200);
        forwarded[5] = "nobody";
        assertThat(get(participants, "stranger", forwarded).statusCode()).isEqualTo(401);
        assertThat(get(participants, "stranger", "Authorization", "Bearer " + SECRET)
                        .statusCode())
                .isEqualTo(403);
    }

    @Test
    void theUrlForTheStartupLogUsesHttps(@Autowired OwnUrl ownUrl) {
        assertThat(ownUrl.listeningUrl()).isEqualTo("https://127.0.0.1:" + cluster.getPort());
    }
}
