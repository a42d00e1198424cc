package io.assent.coordinator.delivery;

import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.options;
import static io.assent.coordinator.delivery.DeliveryFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.security.TestSecurity;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.jks.JksSslStoreBundle;
import org.springframework.boot.ssl.jks.JksSslStoreDetails;

/** Tests that messages are delivered to an HTTPS endpoint only if its certificate is trusted. */
@SystemTest
class DeliveryTlsTest {

    private static final String PASSWORD = "changeit";

    @TempDir
    private static Path folder;

    private static Path keys;

    private final RecordingListener listener = new RecordingListener();

    @BeforeAll
    static void makeKeys() throws IOException, InterruptedException {
        keys = folder.resolve("keys.p12");
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-keystore",
                keys.toString(),
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD,
                "-keyalg",
                "EC",
                "-dname",
                "CN=participant",
                "-ext",
                "SAN=ip:127.0.0.1");
        Process keytool = new ProcessBuilder(command).inheritIO().start();
        assertThat(keytool.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(keytool.exitValue()).isZero();
    }

    private static FakeParticipant secureParticipant() {
        return new FakeParticipant(options()
                .dynamicHttpsPort()
                .httpDisabled(true)
                .keystoreType("PKCS12")
                .keystorePath(keys.toString())
                .keystorePassword(PASSWORD)
                .keyManagerPassword(PASSWORD));
    }

    @Test
    void deliversOverHttp2WhenTheSslBundleTrustsTheCertificate() {
        SslBundle bundle = SslBundle.of(new JksSslStoreBundle(
                null, JksSslStoreDetails.forLocation("file:" + keys).withPassword(PASSWORD)));
        try (FakeParticipant participant = secureParticipant();
                DeliveryFixture delivery = new DeliveryFixture(
                        new DefaultSslBundleRegistry("participants", bundle),
                        TestSecurity.credentials(),
                        "ssl-bundle",
                        "participants")) {
            String endpoint = participant.endpoint();
            assertThat(endpoint).startsWith("https://");
            delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 20, TestMessages::commit), listener);

            await().until(() -> listener.replies.size() == 20);
            assertThat(participant.requests()).allMatch(request -> "HTTP/2.0".equals(request.getProtocol()));
        }
    }

    @Test
    void reportsATlsErrorAndSendsNothingWhenTheCertificateIsUntrusted() {
        try (FakeParticipant participant = secureParticipant();
                DeliveryFixture delivery = new DeliveryFixture()) {
            delivery.offer(participant, TestMessages.commit(1), listener);

            await().until(() -> !listener.errors.isEmpty());
            assertThat(listener.errors.get(0))
                    .contains("failed to establish a TLS connection", "certificat", "assent.delivery.ssl-bundle");
            assertThat(participant.requests()).isEmpty();
        }
    }
}
