package io.assent.transport;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

/** A trust manager that delegates to the latest version of an SSL bundle, and logs the certificates that it rejects. */
final class RenewableTrustManager extends X509ExtendedTrustManager {

    private interface Check {
        void apply(X509ExtendedTrustManager delegate) throws CertificateException;
    }

    private final List<SslBundle> alsoTrusted;
    private final HandshakeLog log;
    private volatile List<X509ExtendedTrustManager> delegates;

    RenewableTrustManager(SslBundle bundle, List<SslBundle> alsoTrusted, HandshakeLog log) {
        this.alsoTrusted = alsoTrusted;
        this.log = log;
        this.delegates = delegatesOf(bundle, alsoTrusted);
    }

    void renew(SslBundle bundle) {
        delegates = delegatesOf(bundle, alsoTrusted);
    }

    private static List<X509ExtendedTrustManager> delegatesOf(SslBundle bundle, List<SslBundle> others) {
        return Stream.concat(Stream.of(bundle), others.stream())
                .map(each -> (X509ExtendedTrustManager) each.getManagers().getTrustManagers()[0])
                .toList();
    }

    /** Passes if any delegate accepts the chain, and otherwise throws the objection of the bundle's own. */
    private void check(String peer, Check check) throws CertificateException {
        List<CertificateException> objections = new ArrayList<>();
        for (X509ExtendedTrustManager delegate : delegates) {
            try {
                check.apply(delegate);
                return;
            } catch (CertificateException e) {
                objections.add(e);
            }
        }
        log.failed(peer, objections.getFirst());
        throw objections.getFirst();
    }

    /** A server-side engine does not know the address of its peer. */
    private static String peer(X509Certificate[] chain, @Nullable SSLEngine engine) {
        return engine == null || engine.getPeerHost() == null
                ? "the owner of the certificate \"" + chain[0].getSubjectX500Principal() + "\""
                : engine.getPeerHost() + ":" + engine.getPeerPort();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(peer(chain, null), delegate -> delegate.checkClientTrusted(chain, authType));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(peer(chain, null), delegate -> delegate.checkClientTrusted(chain, authType, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(peer(chain, engine), delegate -> delegate.checkClientTrusted(chain, authType, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(peer(chain, null), delegate -> delegate.checkServerTrusted(chain, authType));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(peer(chain, null), delegate -> delegate.checkServerTrusted(chain, authType, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(peer(chain, engine), delegate -> delegate.checkServerTrusted(chain, authType, engine));
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return delegates.getFirst().getAcceptedIssuers();
    }
}
