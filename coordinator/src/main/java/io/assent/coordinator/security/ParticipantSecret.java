package io.assent.coordinator.security;

import io.assent.transport.BearerToken;
import io.assent.transport.RotatingSecret;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which endpoints receive the secret for participants. Unlike a signature, a secret is valid wherever it is
 * presented, so a caller that registers an endpoint that receives it can use it elsewhere.
 */
final class ParticipantSecret {

    private static final String HOSTS = "assent.security.participant-secret-hosts";
    private static final Logger LOG = LoggerFactory.getLogger(ParticipantSecret.class);

    private final RotatingSecret secret;
    private final @Nullable AllowedEndpoints hosts;
    private final CallerAuthenticator callers;
    private final boolean limitedCallersCanNameEndpoints;

    private ParticipantSecret(RotatingSecret secret, @Nullable AllowedEndpoints hosts, CallerAuthenticator callers) {
        this.secret = secret;
        this.hosts = hosts;
        this.callers = callers;
        this.limitedCallersCanNameEndpoints = callers.limitedCallersCanNameEndpoints();
    }

    /** Returns the participant secret, which defaults to the shared secret, or {@code null} if there is neither. */
    static @Nullable ParticipantSecret of(SecurityProperties properties, CallerAuthenticator callers) {
        RotatingSecret dedicated = RotatingSecret.of(
                "assent.security.participant-secret",
                properties.participantSecret(),
                properties.participantSecretFile(),
                System::nanoTime);
        RotatingSecret secret = dedicated == null ? callers.sharedSecret() : dedicated;
        if (secret == null) {
            return null;
        }
        List<String> hosts = properties.participantSecretHosts();
        ParticipantSecret result =
                new ParticipantSecret(secret, hosts.isEmpty() ? null : AllowedEndpoints.of(HOSTS, hosts), callers);
        result.warnIfUnrestricted();
        return result;
    }

    private void warnIfUnrestricted() {
        if (hosts != null || !limitedCallersCanNameEndpoints) {
            return;
        }
        if (callers.accepts(secret.primary())) {
            LOG.warn(
                    "No secret is sent to participants, because it also grants access to this coordinator and clients"
                            + " with limited"
                            + " roles can name endpoints. Participants that do not verify signatures will reject"
                            + " requests: list their hosts in {}.",
                    HOSTS);
        } else {
            LOG.warn(
                    "assent.security.participant-secret is sent to every allowed host, so a client that names its own"
                            + " endpoint can obtain it. Remove it once all participants verify signatures, or list the"
                            + " hosts that need it in {}.",
                    HOSTS);
        }
    }

    /** Returns the token to send to the endpoint, or {@code null} if it must not receive one. */
    @Nullable
    BearerToken tokenFor(String endpoint) {
        BearerToken token = secret.primary();
        boolean permitted = hosts == null
                ? !(limitedCallersCanNameEndpoints && callers.accepts(token))
                : hosts.findRejection(endpoint).isEmpty();
        return permitted ? token : null;
    }
}
