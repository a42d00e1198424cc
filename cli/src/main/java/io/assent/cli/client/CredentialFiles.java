package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Text;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Reads the secret and the PEM files for TLS. No message contains their content. */
public record CredentialFiles(
        @Nullable Path secret,
        @Nullable Path authorities,
        @Nullable Path certificate,
        @Nullable Path key) {

    private static final int MAX_BYTES = 1024 * 1024;
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final Pattern SECRETS = Pattern.compile("([\\w.~+/=-]{1,16384})([\\s,]+[\\w.~+/=-]+)?");

    /** The device is not opened by name, because a container's pipe may belong to another user. */
    private static final Set<Path> STANDARD_INPUT = Set.of(Path.of("-"), Path.of("/dev/stdin"));

    /** Returns the secret to send, which during a rotation is the first of two. */
    Optional<String> readSecret() {
        if (secret == null) {
            return Optional.empty();
        }
        String content = read(secret, STANDARD_INPUT.contains(secret));
        Matcher values = SECRETS.matcher(content.strip());
        if (!values.matches()) {
            throw invalid(
                    secret, "does not contain a secret. It must have one secret or token, or two during a rotation.");
        }
        return Optional.of(values.group(1));
    }

    boolean configuresTls() {
        return authorities != null || certificate != null || key != null;
    }

    SSLContext readTls() {
        if (key != null && certificate == null) {
            throw new CommandException(ExitCode.USAGE, "--key-file needs --cert-file. Name the key's certificate.");
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    certificate == null ? null : identity(certificate, key == null ? certificate : key),
                    authorities == null ? null : trust(authorities),
                    null);
            return context;
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "A certificate or key is invalid: " + Text.cause(e)
                            + ". Check --ca-file, --cert-file and --key-file.");
        }
    }

    private static TrustManager[] trust(Path file) throws GeneralSecurityException, IOException {
        KeyStore store = emptyStore();
        for (Certificate authority : certificates(file)) {
            store.setCertificateEntry("authority-" + store.size(), authority);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    private static KeyManager[] identity(Path chainFile, Path keyFile) throws GeneralSecurityException, IOException {
        List<Certificate> chain = certificates(chainFile);
        List<byte[]> keys = blocks(keyFile, "PRIVATE KEY");
        if (keys.isEmpty()) {
            throw invalid(
                    keyFile,
                    "has no unencrypted PKCS #8 key. Set --key-file, or convert the key with \"openssl pkey\".");
        }
        PrivateKey privateKey = KeyFactory.getInstance(
                        chain.getFirst().getPublicKey().getAlgorithm())
                .generatePrivate(new PKCS8EncodedKeySpec(keys.getFirst()));
        KeyStore store = emptyStore();
        store.setKeyEntry("client", privateKey, new char[0], chain.toArray(Certificate[]::new));
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, new char[0]);
        return factory.getKeyManagers();
    }

    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private static List<Certificate> certificates(Path file) throws GeneralSecurityException {
        List<Certificate> certificates = new ArrayList<>();
        for (byte[] block : blocks(file, "CERTIFICATE")) {
            certificates.add(
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(block)));
        }
        if (certificates.isEmpty()) {
            throw invalid(file, "has no certificate. Name a PEM file with a BEGIN CERTIFICATE line.");
        }
        return certificates;
    }

    private static List<byte[]> blocks(Path file, String label) {
        return Pattern.compile("-----BEGIN " + label + "-----([^-]+)-----END")
                .matcher(read(file))
                .results()
                .map(block -> Base64.getMimeDecoder().decode(block.group(1)))
                .toList();
    }

    private static String read(Path file) {
        return read(file, false);
    }

    private static String read(Path file, boolean standardInput) {
        try (InputStream in = standardInput ? System.in : Files.newInputStream(file)) {
            byte[] content = in.readNBytes(MAX_BYTES + 1);
            if (content.length > MAX_BYTES) {
                throw invalid(file, "exceeds 1 MiB. Check the path.");
            }
            return new String(content, StandardCharsets.UTF_8).replace(BYTE_ORDER_MARK, "");
        } catch (IOException e) {
            throw invalid(file, "cannot be read: " + Text.cause(e) + ". Check the path and its permissions.");
        }
    }

    private static CommandException invalid(Path file, String problem) {
        return new CommandException(ExitCode.USAGE, "The file " + file + " " + problem);
    }
}
