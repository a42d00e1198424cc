package io.assent.transport;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

/**
 * A key manager that delegates to the latest version of an SSL bundle.
 *
 * <p>A handshake chooses an alias and then fetches the certificate and the key in separate calls. Each alias therefore
 * includes the number of its version, so that a renewal between those calls cannot mix two versions.
 */
final class RenewableKeyManager extends X509ExtendedKeyManager {

    private record Version(long number, X509ExtendedKeyManager delegate) {

        String prefix() {
            return number + ":";
        }

        @Nullable
        String qualify(@Nullable String alias) {
            return alias == null ? null : prefix() + alias;
        }

        String @Nullable [] qualify(String @Nullable [] aliases) {
            return aliases == null
                    ? null
                    : Stream.of(aliases).map(prefix()::concat).toArray(String[]::new);
        }
    }

    /** The current version, followed by the previous one if there is one. */
    private final AtomicReference<List<Version>> versions;

    private final boolean offersAnyCertificate;

    RenewableKeyManager(SslBundle bundle) {
        this(new AtomicReference<>(List.of(new Version(0, delegateOf(bundle)))), false);
    }

    private RenewableKeyManager(AtomicReference<List<Version>> versions, boolean offersAnyCertificate) {
        this.versions = versions;
        this.offersAnyCertificate = offersAnyCertificate;
    }

    /** Returns a view that offers a client certificate even if the server does not list its authority. */
    RenewableKeyManager offeringAnyCertificate() {
        return new RenewableKeyManager(versions, true);
    }

    void renew(SslBundle bundle) {
        X509ExtendedKeyManager delegate = delegateOf(bundle);
        versions.updateAndGet(old -> List.of(new Version(old.getFirst().number() + 1, delegate), old.getFirst()));
    }

    private static X509ExtendedKeyManager delegateOf(SslBundle bundle) {
        return (X509ExtendedKeyManager) bundle.getManagers().getKeyManagers()[0];
    }

    private @Nullable String choose(Function<X509ExtendedKeyManager, @Nullable String> choice) {
        Version current = versions.get().getFirst();
        return current.qualify(choice.apply(current.delegate()));
    }

    private @Nullable String chooseForClient(
            Principal[] issuers, BiFunction<X509ExtendedKeyManager, Principal @Nullable [], @Nullable String> choice) {
        String listed = choose(delegate -> choice.apply(delegate, issuers));
        return listed == null && offersAnyCertificate ? choose(delegate -> choice.apply(delegate, null)) : listed;
    }

    private <T> @Nullable T lookUp(String alias, BiFunction<X509ExtendedKeyManager, String, @Nullable T> lookup) {
        for (Version version : versions.get()) {
            if (alias.startsWith(version.prefix())) {
                return lookup.apply(
                        version.delegate(), alias.substring(version.prefix().length()));
            }
        }
        return null;
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal[] issuers) {
        Version current = versions.get().getFirst();
        return current.qualify(current.delegate().getClientAliases(keyType, issuers));
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal[] issuers) {
        Version current = versions.get().getFirst();
        return current.qualify(current.delegate().getServerAliases(keyType, issuers));
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return chooseForClient(issuers, (delegate, listed) -> delegate.chooseClientAlias(keyTypes, listed, socket));
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return choose(delegate -> delegate.chooseServerAlias(keyType, issuers, socket));
    }

    @Override
    public @Nullable String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return chooseForClient(
                issuers, (delegate, listed) -> delegate.chooseEngineClientAlias(keyTypes, listed, engine));
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
        return choose(delegate -> delegate.chooseEngineServerAlias(keyType, issuers, engine));
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        return lookUp(alias, X509ExtendedKeyManager::getCertificateChain);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        return lookUp(alias, X509ExtendedKeyManager::getPrivateKey);
    }
}
