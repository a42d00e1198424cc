package io.assent.system.security;

import io.assent.system.RequiredProgram;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemContent;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

/** A certificate authority that is run with OpenSSL, as an operator would. Its certificates are for 127.0.0.1. */
final class PrivateCertificateAuthority {

    private static final RequiredProgram OPENSSL = new RequiredProgram("openssl", "openssl");
    private static final String TRUSTED = "trusted.crt";

    private final Path directory;
    private String issuer = "ca";

    PrivateCertificateAuthority(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        createAuthority();
        trust(issuer);
    }

    private void createAuthority() {
        request(issuer, "-addext", "keyUsage=critical,keyCertSign");
    }

    /** Issues further certificates from an authority with another name, and trusts both authorities. */
    void addSuccessor() throws IOException {
        String previous = issuer;
        issuer = "successor-of-" + previous;
        createAuthority();
        trust(previous, issuer);
    }

    /** Trusts only the authority that issues the certificates. */
    void removePredecessor() throws IOException {
        trust(issuer);
    }

    private void trust(String... authorities) throws IOException {
        StringBuilder certificates = new StringBuilder();
        for (String authority : authorities) {
            certificates.append(Files.readString(directory.resolve(authority + ".crt")));
        }
        Path staged = Files.writeString(directory.resolve("trusted.new"), certificates);
        Files.move(staged, directory.resolve(TRUSTED), StandardCopyOption.ATOMIC_MOVE);
    }

    private void request(String name, String... options) {
        Stream<String> command =
                Stream.of("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2".split(" "));
        Stream<String> files =
                Stream.of("-subj", "/CN=" + name, "-keyout", file(name + ".key"), "-out", file(name + ".crt"));
        OPENSSL.check(Stream.of(command, files, Stream.of(options))
                .flatMap(words -> words)
                .toArray(String[]::new));
    }

    private String file(String name) {
        return directory.resolve(name).toString();
    }

    /** Issues or renews a server's key and certificate. They share a file, so that they are replaced atomically. */
    void issue(String name) throws IOException {
        request(
                name,
                "-CA",
                file(issuer + ".crt"),
                "-CAkey",
                file(issuer + ".key"),
                "-addext",
                "subjectAltName=IP:127.0.0.1",
                "-addext",
                "basicConstraints=CA:FALSE");
        Path staged = Files.writeString(
                directory.resolve(name + ".new"),
                Files.readString(directory.resolve(name + ".key"))
                        + Files.readString(directory.resolve(name + ".crt")));
        Files.move(staged, directory.resolve(name + ".pem"), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Returns the arguments that define the server's SSL bundle, which is named "own". */
    List<String> bundleArguments(String name) {
        String bundle = "--spring.ssl.bundle.pem.own.";
        return List.of(
                bundle + "keystore.certificate=file:" + file(name + ".pem"),
                bundle + "keystore.private-key=file:" + file(name + ".pem"),
                bundle + "truststore.certificate=file:" + file(TRUSTED),
                bundle + "reload-on-update=true",
                "--spring.ssl.bundle.watch.file.quiet-period=500ms");
    }

    /** Returns the current bundle of a server. */
    SslBundle bundle(String name) {
        String pem = "file:" + file(name + ".pem");
        return SslBundle.of(new PemSslStoreBundle(
                PemSslStoreDetails.forCertificate(pem).withPrivateKey(pem),
                PemSslStoreDetails.forCertificate("file:" + file(TRUSTED))));
    }

    /** Returns whether a new connection to the port is served with the server's latest certificate. */
    boolean servesLatestCertificate(String name, int port) {
        try (SSLSocket socket =
                (SSLSocket) bundle(name).createSslContext().getSocketFactory().createSocket("127.0.0.1", port)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
            socket.setSSLParameters(parameters);
            return PemContent.load(directory.resolve(name + ".crt"))
                    .getCertificates()
                    .getFirst()
                    .equals(socket.getSession().getPeerCertificates()[0]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
