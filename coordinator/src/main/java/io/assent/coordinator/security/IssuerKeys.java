package io.assent.coordinator.security;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSetCacheRefreshEvaluator;
import com.nimbusds.jose.jwk.source.JWKSetSource;
import com.nimbusds.jose.jwk.source.JWKSetUnavailableException;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jose.util.ResourceRetriever;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.URI;
import java.text.ParseException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.StringUtils;

/** Downloads the keys of an identity provider, after discovering their location if it is not configured. */
final class IssuerKeys implements JWKSetSource<SecurityContext> {

    /** The connect timeout and the read timeout of a download. */
    static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final int MAX_RESPONSE_BYTES = 1024 * 1024;

    /** Nimbus allows two downloads per interval, however many tokens with unknown key IDs arrive. */
    private static final Duration RATE_LIMIT_INTERVAL = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(IssuerKeys.class);

    private final String issuer;
    private final ResourceRetriever http;
    private volatile @Nullable String location;

    private IssuerKeys(String issuer, @Nullable String location, Tls tls, Duration timeout) {
        this.issuer = issuer;
        this.location = location;
        this.http = new DefaultResourceRetriever(
                Math.toIntExact(timeout.toMillis()),
                Math.toIntExact(timeout.toMillis()),
                MAX_RESPONSE_BYTES,
                true,
                tls.sslContext().getSocketFactory());
    }

    /** Returns a cached, rate-limited source that keeps serving the last keys while the issuer is unavailable. */
    static JWKSource<SecurityContext> cached(
            String issuer, SecurityProperties.Jwt properties, Tls tls, Duration timeout) {
        long refresh = properties.keyRefresh().toMillis();
        return JWKSourceBuilder.create(new IssuerKeys(issuer, properties.jwkSetUri(), tls, timeout))
                .cache(refresh, JWKSourceBuilder.DEFAULT_CACHE_REFRESH_TIMEOUT)
                .refreshAheadCache(false)
                .rateLimited(Math.min(RATE_LIMIT_INTERVAL.toMillis(), refresh / 2))
                .outageTolerant(refresh + properties.outageTolerance().toMillis())
                .build();
    }

    @Override
    public JWKSet getJWKSet(JWKSetCacheRefreshEvaluator evaluator, long now, @Nullable SecurityContext context)
            throws JWKSetUnavailableException {
        try {
            String url = location;
            if (url == null) {
                url = discover();
                location = url;
            }
            return JWKSet.parse(download(url));
        } catch (IOException | ParseException | IllegalArgumentException e) {
            LOG.warn("Unable to download the keys of the token issuer {}: {}", issuer, e.toString());
            throw new JWKSetUnavailableException("Unable to download the keys of " + issuer, e);
        }
    }

    /** Tries the metadata locations of OpenID Connect Discovery and RFC 8414, in the order of Spring Security. */
    private String discover() throws IOException, ParseException {
        URI base = URI.create(StringUtils.trimTrailingCharacter(issuer, '/'));
        List<String> paths = Stream.of(
                        base.getRawPath() + "/.well-known/openid-configuration",
                        "/.well-known/openid-configuration" + base.getRawPath(),
                        "/.well-known/oauth-authorization-server" + base.getRawPath())
                .distinct()
                .toList();
        List<IOException> failures = new ArrayList<>();
        for (String path : paths) {
            try {
                return keysLocation(
                        JSONObjectUtils.parse(download(base.resolve(path).toString())));
            } catch (IOException e) {
                failures.add(e);
            }
        }
        throw failures.getFirst();
    }

    private String keysLocation(Map<String, Object> metadata) throws ParseException {
        if (issuer.equals(metadata.get("issuer")) && metadata.get("jwks_uri") instanceof String url) {
            return url;
        }
        throw new ParseException(
                "Its metadata has no jwks_uri, or names a different issuer than assent.security.jwt.issuer-uri", 0);
    }

    private String download(String url) throws IOException {
        return http.retrieveResource(URI.create(url).toURL()).getContent();
    }

    @Override
    public void close() {
        // Each download closes its own connection.
    }
}
