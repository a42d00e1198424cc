package io.assent.transport;

import java.net.URI;
import java.net.http.HttpClient;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslOptions;
import org.springframework.lang.Contract;

/**
 * The TLS configuration of one kind of connection. When Spring Boot reloads its SSL bundle, new handshakes use the
 * renewed key and trust material, and established connections are not affected. This class is thread-safe.
 */
public final class Tls {

    private final HandshakeLog log;
    private final @Nullable RenewableKeyManager keys;
    private final @Nullable RenewableTrustManager trust;
    private final SslOptions options;

    private Tls(
            HandshakeLog log,
            @Nullable RenewableKeyManager keys,
            @Nullable RenewableTrustManager trust,
            SslOptions options) {
        this.log = log;
        this.keys = keys;
        this.trust = trust;
        this.options = options;
    }

    /**
     * Returns the configuration that uses the JVM's default {@link SSLContext}.
     *
     * @param property the property that would name an SSL bundle, for log messages
     */
    public static Tls jvmDefault(String property) {
        return new Tls(new HandshakeLog(property), null, null, SslOptions.NONE);
    }

    /**
     * Returns the configuration of the named bundle, or the JVM's default if the name is {@code null}.
     *
     * @throws SecurityPropertyException if there is no such bundle
     */
    public static Tls of(String property, @Nullable String name, SslBundles bundles) {
        if (name == null) {
            return jvmDefault(property);
        }
        if (!bundles.getBundleNames().contains(name)) {
            throw new SecurityPropertyException(
                    property + " names the SSL bundle \"" + name + "\", which does not exist.",
                    "Define spring.ssl.bundle.pem." + name + " or spring.ssl.bundle.jks." + name
                            + ", or name one of the existing bundles: " + bundles.getBundleNames() + ".");
        }
        Tls tls = of(property, bundles.getBundle(name));
        bundles.addBundleUpdateHandler(name, tls::renew);
        return tls;
    }

    /** Returns the configuration of a bundle, which changes only through {@link #renew}. */
    public static Tls of(String property, SslBundle bundle) {
        HandshakeLog log = new HandshakeLog(property);
        return new Tls(
                log,
                new RenewableKeyManager(bundle),
                new RenewableTrustManager(bundle, List.of(), log),
                bundle.getOptions());
    }

    /**
     * Returns the configuration for connecting to servers that are configured like this one. It trusts the
     * authorities of the server's bundle in addition to the JVM's, because that bundle may be meant only for verifying
     * clients.
     *
     * @param presentKey whether to authenticate with the server's own certificate
     */
    public static Tls likeServer(String property, SslBundle server, boolean presentKey) {
        HandshakeLog log = new HandshakeLog(property);
        return new Tls(
                log,
                presentKey ? new RenewableKeyManager(server) : null,
                new RenewableTrustManager(server, List.of(SslBundle.systemDefault()), log),
                server.getOptions());
    }

    /** Uses the key and trust material of this bundle from the next handshake on. */
    public void renew(SslBundle bundle) {
        if (keys != null) {
            keys.renew(bundle);
        }
        if (trust != null) {
            trust.renew(bundle);
        }
    }

    /** Returns a builder for an HTTP client that uses this configuration and follows no redirects. */
    public HttpClient.Builder httpClient() {
        HttpClient.Builder builder = HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NEVER);
        if (trust == null) {
            return builder;
        }
        SSLContext context = sslContext();
        // The client negotiates HTTP/2 only if its parameters list the protocols, so start from the defaults.
        SSLParameters parameters = context.getDefaultSSLParameters();
        Optional.ofNullable(options.getCiphers()).ifPresent(parameters::setCipherSuites);
        Optional.ofNullable(options.getEnabledProtocols()).ifPresent(parameters::setProtocols);
        return builder.sslContext(context).sslParameters(parameters);
    }

    public SSLContext sslContext() {
        try {
            if (trust == null) {
                return SSLContext.getDefault();
            }
            SSLContext context = SSLContext.getInstance(SslBundle.DEFAULT_PROTOCOL);
            context.init(keys == null ? null : new KeyManager[] {keys}, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Unable to create an SSL context", e);
        }
    }

    /**
     * Returns the key manager of a configuration that was created from a bundle, for mutual TLS through Netty.
     *
     * <p>A Netty server lists the authorities that it trusted at startup, even after a renewal. This manager therefore
     * offers a certificate whether or not the server lists its authority. HTTP clients respect the list: their servers
     * keep it current, and may accept a client without a certificate but reject one with an unknown certificate.
     */
    public KeyManager keyManager() {
        return Objects.requireNonNull(keys).offeringAnyCertificate();
    }

    /** Returns the trust manager of a configuration that was created from a bundle. */
    public TrustManager trustManager() {
        return Objects.requireNonNull(trust);
    }

    /** Logs the failure of a request if TLS caused it, at most once a minute for each peer. */
    public void logIfHandshakeFailed(URI peer, @Nullable Throwable failure) {
        if (isHandshakeFailure(failure)) {
            log.failed(peer.getHost() + ":" + (peer.getPort() < 0 ? 443 : peer.getPort()), failure);
        }
    }

    /** Returns whether an {@link SSLException} is among the causes of a failure. */
    @Contract("null -> false")
    public static boolean isHandshakeFailure(@Nullable Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(16)
                .anyMatch(SSLException.class::isInstance);
    }
}
