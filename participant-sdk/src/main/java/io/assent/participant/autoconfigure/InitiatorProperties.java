package io.assent.participant.autoconfigure;

import io.assent.participant.initiator.TransactionSettings;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * How a service finds and talks to the coordinators.
 *
 * @param coordinators Base URLs of the coordinators, such as http://127.0.0.1:8081. Any of them will do; all of them
 *     survive more.
 * @param security How a service and the coordinators trust each other.
 * @param initiator How transactions begin.
 */
@ConfigurationProperties("assent")
public record InitiatorProperties(
        @DefaultValue List<URI> coordinators,
        @DefaultValue Security security,
        @DefaultValue Initiator initiator) {

    private static final int LEAST_SECRET = 32;
    private static final Duration LEAST_REQUEST_TIMEOUT = Duration.ofSeconds(8);

    /**
     * Checks the URLs.
     *
     * @throws IllegalArgumentException when one is missing or wrong
     */
    public InitiatorProperties {
        if (coordinators.isEmpty()) {
            throw new IllegalArgumentException("assent.coordinators is not set: name the base URL of every coordinator,"
                    + " as in assent.coordinators=http://127.0.0.1:8081,http://127.0.0.1:8082");
        }
        coordinators.forEach(url -> BaseUrls.check("assent.coordinators", url, "a coordinator"));
        coordinators = List.copyOf(coordinators);
    }

    /**
     * How a service and the coordinators trust each other.
     *
     * @param secret Shared secret, at least 32 characters. A participant expects it from coordinators and peers. Without
     *     client-secret, it is also sent to the coordinators as a bearer token.
     * @param secretFile File that holds the shared secret, which is reloaded when it changes. During a rotation it holds
     *     two values separated by white space: both are accepted, and the first is sent.
     * @param clientSecret Secret of this service, at least 32 characters, which identifies it as one of the coordinators'
     *     assent.security.clients. Together with the shared secret, it implies require-signature.
     * @param clientSecretFile File that holds the client secret, which is reloaded when it changes.
     * @param sslBundle SSL bundle (spring.ssl.bundle.*) for connections to coordinators and peers. Default: the
     *     authorities that the JVM trusts.
     * @param requireSignature Whether a participant accepts messages only if a coordinator has signed them for its ID and
     *     endpoint. The keys are fetched from assent.coordinators.
     * @param open Whether everybody may send messages to a participant that is reachable from other hosts and has no secret.
     */
    public record Security(
            @Nullable String secret,
            @Nullable Path secretFile,
            @Nullable String clientSecret,
            @Nullable Path clientSecretFile,
            @Nullable String sslBundle,
            @DefaultValue("false") boolean requireSignature,
            @DefaultValue("false") boolean open) {

        /**
         * Checks the length.
         *
         * @throws IllegalArgumentException when it is too short
         */
        public Security {
            check(secret, "assent.security.secret");
            check(clientSecret, "assent.security.client-secret");
        }

        private static void check(@Nullable String secret, String name) {
            if (secret != null && secret.length() < LEAST_SECRET) {
                throw new IllegalArgumentException(
                        name + " is too short: it needs at least " + LEAST_SECRET + " characters");
            }
        }

        /** Never shows a secret. */
        @Override
        public String toString() {
            return "Security[secret=" + (secret == null ? "unset" : "hidden") + ", secretFile=" + secretFile
                    + ", clientSecret=" + (clientSecret == null ? "unset" : "hidden") + ", clientSecretFile="
                    + clientSecretFile + ", sslBundle=" + sslBundle + ", requireSignature=" + requireSignature
                    + ", open=" + open + "]";
        }
    }

    /**
     * How transactions begin.
     *
     * @param timeout Time-out of transactions that name none, 100 ms to 24 h.
     * @param connectTimeout How long a connection to a coordinator may take to be made.
     * @param requestTimeout How long the answer of one coordinator may take before the next one is asked, at least 8 s.
     */
    public record Initiator(
            @DefaultValue("30s") Duration timeout,
            @DefaultValue("2s") Duration connectTimeout,
            @DefaultValue("10s") Duration requestTimeout) {

        /**
         * Checks the ranges.
         *
         * @throws IllegalArgumentException when one is left
         */
        public Initiator {
            if (timeout.compareTo(TransactionSettings.SHORTEST) < 0
                    || timeout.compareTo(TransactionSettings.LONGEST) > 0) {
                throw new IllegalArgumentException("assent.initiator.timeout is from 100 ms to 24 h, not " + timeout);
            }
            if (connectTimeout.isNegative() || connectTimeout.isZero()) {
                throw new IllegalArgumentException("assent.initiator.connect-timeout must be more than nothing");
            }
            if (requestTimeout.compareTo(LEAST_REQUEST_TIMEOUT) < 0) {
                throw new IllegalArgumentException("assent.initiator.request-timeout must be at least 8 s, because a"
                        + " coordinator may take as long for an answer that is no failure; it is " + requestTimeout);
            }
        }
    }
}
