package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.Tls;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.http.HttpStatus;
import org.springframework.security.oauth2.jose.jws.SignatureAlgorithm;
import org.springframework.security.oauth2.jwt.BadJwtException;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtAudienceValidator;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtException;
import org.springframework.security.oauth2.jwt.JwtIssuerValidator;
import org.springframework.security.oauth2.jwt.JwtTimestampValidator;
import org.springframework.security.oauth2.jwt.JwtTypeValidator;
import org.springframework.security.oauth2.jwt.JwtValidators;
import org.springframework.security.oauth2.jwt.NimbusJwtDecoder;
import org.springframework.web.server.ResponseStatusException;

/** Authenticates callers by JSON Web Token (RFC 7519). Thread-safe. */
final class JwtAuthenticator {

    /**
     * A valid caller name. It has no quotation marks, because log lines quote it, and no spaces, because a space
     * separates it from the idempotency key.
     */
    private static final Pattern NAME = Pattern.compile("[!-~&&[^\"]]{1,128}");

    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+");
    private static final Pattern SEPARATORS = Pattern.compile("[\\s,]+");

    private final SecurityProperties.Jwt properties;
    private final JwtDecoder decoder;

    private JwtAuthenticator(SecurityProperties.Jwt properties, JwtDecoder decoder) {
        this.properties = properties;
        this.decoder = decoder;
    }

    /**
     * Creates an instance for the configured issuer. The issuer's keys are downloaded when the first token arrives.
     *
     * @throws StartupRefusedException if the issuer or audience is missing, which would admit tokens that were issued
     *     for other applications
     */
    static JwtAuthenticator of(SecurityProperties.Jwt properties, SslBundles bundles, Duration issuerTimeout) {
        String issuer = properties.issuerUri();
        String audience = properties.audience();
        if (issuer == null || audience == null) {
            throw new StartupRefusedException(
                    "assent.security.jwt has no " + (issuer == null ? "issuer-uri." : "audience."),
                    "Set both issuer-uri and audience. Otherwise tokens issued for other applications would be"
                            + " accepted.");
        }
        Tls tls = Tls.of("assent.security.jwt.ssl-bundle", properties.sslBundle(), bundles);
        NimbusJwtDecoder decoder = NimbusJwtDecoder.withJwkSource(
                        IssuerKeys.cached(issuer, properties, tls, issuerTimeout))
                .jwsAlgorithms(all -> all.addAll(List.of(SignatureAlgorithm.values())))
                .build();
        JwtTimestampValidator timestamps = new JwtTimestampValidator();
        timestamps.setAllowEmptyExpiryClaim(false);
        JwtTypeValidator types = new JwtTypeValidator("JWT", "at+jwt", "application/at+jwt");
        types.setAllowEmpty(true);
        decoder.setJwtValidator(JwtValidators.createDefaultWithValidators(
                List.of(timestamps, types, new JwtIssuerValidator(issuer), new JwtAudienceValidator(audience))));
        return new JwtAuthenticator(properties, decoder);
    }

    /** Returns whether the text has the form of a JSON Web Token. */
    static boolean isToken(String text) {
        return TOKEN.matcher(text).matches();
    }

    /**
     * Verifies a token and returns the caller that it identifies.
     *
     * @throws AccessRejectedException if the token is not valid
     * @throws ResponseStatusException with status 503 if the issuer's keys are unavailable
     */
    Caller identify(String token) {
        Jwt jwt;
        try {
            jwt = decoder.decode(token);
        } catch (BadJwtException e) {
            throw AccessRejectedException.unauthenticated(
                    "The JSON Web Token was rejected: " + e.getMessage() + ". Obtain a new token from the issuer.");
        } catch (JwtException e) {
            throw new ResponseStatusException(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "The keys of " + properties.issuerUri()
                            + " are unavailable, so the token cannot be verified. Retry later.",
                    e);
        }
        Object nameValue = claim(jwt.getClaims(), properties.nameClaim());
        String name = nameValue instanceof String text ? text : "";
        if (!NAME.matcher(name).matches()) {
            throw AccessRejectedException.unauthenticated("The claim " + properties.nameClaim()
                    + " of the JSON Web Token is missing or invalid. It must consist of 1 to 128 visible"
                    + " ASCII characters other than quotation marks.");
        }
        return Caller.client(name, roles(jwt), toStrings(claim(jwt.getClaims(), properties.participantsClaim())));
    }

    private Set<Role> roles(Jwt jwt) {
        Set<Role> roles = EnumSet.noneOf(Role.class);
        for (String claimValue : toStrings(claim(jwt.getClaims(), properties.rolesClaim()))) {
            Role mapped = properties.roles().get(claimValue);
            if (mapped != null) {
                roles.add(mapped);
            } else if (properties.roles().isEmpty()) {
                // NODE can act for any client, so only a mapping grants it.
                Arrays.stream(Role.values())
                        .filter(role -> role != Role.NODE && role.name().equals(claimValue))
                        .forEach(roles::add);
            }
        }
        return roles;
    }

    private static Set<String> toStrings(@Nullable Object value) {
        Set<String> strings = new HashSet<>();
        if (value instanceof Collection<?> collection) {
            collection.forEach(each -> strings.add(String.valueOf(each)));
        } else if (value instanceof String text) {
            strings.addAll(List.of(SEPARATORS.split(text.strip())));
        }
        return strings;
    }

    /**
     * Resolves a dot-separated claim path. An exact match takes precedence, because names such as URLs contain dots.
     */
    private static @Nullable Object claim(Map<?, ?> claims, String path) {
        Object exactMatch = claims.get(path);
        int dot = path.indexOf('.');
        if (exactMatch != null || dot < 0) {
            return exactMatch;
        }
        return claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner
                ? claim(inner, path.substring(dot + 1))
                : null;
    }
}
