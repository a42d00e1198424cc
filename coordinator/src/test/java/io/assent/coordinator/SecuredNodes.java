package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.get;
import static com.github.tomakehurst.wiremock.client.WireMock.okJson;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.options;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.assent.launcher.Command;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslStoreBundle;

/**
 * Runs three nodes, n1 to n3, as processes that can be killed. They serve TLS with one self-signed certificate, and
 * accept a shared secret and the tokens of an identity provider, which WireMock simulates.
 */
final class SecuredNodes implements AutoCloseable {

    static final String SECRET = "0123456789abcdef0123456789abcdef";

    private static final String PASSWORD = "changeit";
    private static final int PROBE_TIMEOUT_MILLIS = 30_000;

    private final WireMockServer issuer =
            new WireMockServer(options().bindAddress("127.0.0.1").dynamicPort());
    private final RSAKey signingKey = new RSAKeyGenerator(2048).keyID("k1").generate();
    private final Map<String, Server> servers = new TreeMap<>();
    private final Path directory;
    private final Path keyFile;
    private final Path trustFile;
    private final KeyStore trusted = KeyStore.getInstance("PKCS12");
    private final SSLContext tls;

    /** Creates the certificate, and starts nothing. */
    SecuredNodes(Path directory) throws IOException, GeneralSecurityException, JOSEException {
        this.directory = directory;
        keyFile = directory.resolve("node.p12");
        List<String> keytool = new ArrayList<>(List.of(Jvm.tool("keytool"), "-keystore", keyFile.toString()));
        keytool.addAll(List.of("-genkeypair", "-alias", "node", "-storepass", PASSWORD, "-keyalg", "EC"));
        keytool.addAll(List.of("-groupname", "secp256r1", "-dname", "CN=node", "-ext", "SAN=ip:127.0.0.1"));
        Command.of(keytool).output();
        KeyStore keys = KeyStore.getInstance(keyFile.toFile(), PASSWORD.toCharArray());
        trusted.load(null, null);
        trusted.setCertificateEntry("node", keys.getCertificate("node"));
        trustFile = directory.resolve("trusted.p12");
        try (OutputStream out = Files.newOutputStream(trustFile)) {
            trusted.store(out, PASSWORD.toCharArray());
        }
        tls = SslBundle.of(SslStoreBundle.of(null, null, trusted)).createSslContext();
    }

    /** Starts the identity provider and the nodes, without waiting for the nodes. */
    void start() {
        issuer.start();
        issuer.stubFor(get("/keys").willReturn(okJson(new JWKSet(signingKey.toPublicJWK()).toString())));
        List<Coordinators.Node> nodes = Stream.of("n1", "n2", "n3")
                .map(id -> new Coordinators.Node(id, URI.create("https://127.0.0.1:" + Ports.free())))
                .toList();
        List<String> common = new ArrayList<>(Coordinators.listing(nodes));
        common.addAll(ThreeNodes.SLOW_ELECTIONS);
        common.addAll(List.of(
                "--server.ssl.key-store=file:" + keyFile,
                "--server.ssl.key-store-password=" + PASSWORD,
                "--server.ssl.trust-store=file:" + trustFile,
                "--server.ssl.trust-store-password=" + PASSWORD,
                "--assent.security.secret=" + SECRET,
                "--assent.security.jwt.audience=assent",
                "--assent.security.jwt.issuer-uri=" + issuerUri(),
                "--assent.security.jwt.jwk-set-uri=" + issuerUri() + "/keys"));
        for (Coordinators.Node node : nodes) {
            Server server = Server.springBoot(
                    node.id(),
                    node.url(),
                    Jvm.mainClass(CoordinatorApplication.class),
                    node.arguments(directory, common),
                    directory);
            servers.put(node.id(), server);
            server.start();
        }
    }

    private String issuerUri() {
        return "http://127.0.0.1:" + issuer.port();
    }

    /** Waits until every node reports that it is ready. */
    void awaitReady(Duration timeout) {
        servers.values().forEach(server -> server.awaitReady(timeout, () -> isReady(server)));
    }

    private boolean isReady(Server server) {
        try {
            var probe = (HttpsURLConnection)
                    server.url().resolve("/actuator/health/readiness").toURL().openConnection();
            probe.setSSLSocketFactory(tls.getSocketFactory());
            probe.setReadTimeout(PROBE_TIMEOUT_MILLIS);
            probe.getInputStream().close(); // An error status throws.
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the option with which Chromium trusts the nodes' certificate, and no other that it would reject. */
    String browserOption() throws GeneralSecurityException {
        byte[] digest = MessageDigest.getInstance("SHA-256")
                .digest(trusted.getCertificate("node").getPublicKey().getEncoded());
        return "--ignore-certificate-errors-spki-list=" + Base64.getEncoder().encodeToString(digest);
    }

    /** Issues a token, which has already expired if the lifetime is negative. */
    String token(String name, String role, Duration lifetime) throws JOSEException {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("k1").build(),
                new JWTClaimsSet.Builder()
                        .issuer(issuerUri())
                        .audience("assent")
                        .subject(name)
                        .claim("roles", List.of(role))
                        .expirationTime(Date.from(Instant.now().plus(lifetime)))
                        .build());
        token.sign(new RSASSASigner(signingKey));
        return token.serialize();
    }

    List<String> ids() {
        return List.copyOf(servers.keySet());
    }

    Api api(String id) {
        return new Api(servers.get(id).url(), tls);
    }

    /** Sends SIGKILL to a node. */
    void kill(String id) {
        servers.get(id).kill();
    }

    @Override
    public void close() {
        servers.values().forEach(Server::kill);
        issuer.stop();
    }
}
