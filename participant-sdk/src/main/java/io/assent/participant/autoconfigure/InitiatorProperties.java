package io.assent.participant.autoconfigure;

import io.assent.participant.internal.http.BaseUrls;
import io.assent.participant.internal.initiator.TransactionSettings;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties for a service's connection to the coordinators.
 *
 * @param coordinators Base URLs of the coordinators, such as http://127.0.0.1:8080. One is sufficient, but list all of
 *     them so that the service tolerates node failures.
 * @param security Authentication between the service and the coordinators.
 * @param initiator Timeouts for transactions and for requests to the coordinators.
 */
@ConfigurationProperties("assent")
public record InitiatorProperties(
        @DefaultValue List<URI> coordinators,
        @DefaultValue Security security,
        @DefaultValue Initiator initiator) {

    private static final int MIN_SECRET_LENGTH = 32;
    private static final Duration MIN_REQUEST_TIMEOUT = Duration.ofSeconds(8);

    public InitiatorProperties {
        if (coordinators.isEmpty()) {
            throw new IllegalArgumentException(
                    "assent.coordinators is not set. List the base URL of every coordinator, for example"
                            + " assent.coordinators=http://127.0.0.1:8081,http://127.0.0.1:8082");
        }
        coordinators.forEach(url -> BaseUrls.check("assent.coordinators", url, "a coordinator"));
        coordinators = List.copyOf(coordinators);
    }

    /**
     * Properties for authentication between a service and the coordinators.
     *
     * @param secret Shared secret, at least 32 characters. A participant accepts it in place of a coordinator's
     *     signature, and authenticates its peers with it. Without client-secret, it is also sent to the coordinators as a bearer token.
     * @param secretFile File that contains the shared secret. It is reloaded when it changes. During a rotation it
     *     contains two values separated by whitespace: both are accepted, and the first is sent.
     * @param clientSecret Secret of this service, at least 32 characters, which identifies it as one of the
     *     coordinators' assent.security.clients. Together with the shared secret, it implies require-signature.
     * @param clientSecretFile File that contains the client secret. It is reloaded when it changes.
     * @param sslBundle SSL bundle (spring.ssl.bundle.*) for connections to coordinators and peers. Defaults to the
     *     JVM's trust store.
     * @param requireSignature Whether a participant requires a coordinator's signature even from a caller that has the
     *     shared secret.
     * @param open Whether a participant without a shared secret accepts unsigned messages. Any client can then commit
     *     or roll back its branches.
     */
    public record Security(
            @Nullable String secret,
            @Nullable Path secretFile,
            @Nullable String clientSecret,
            @Nullable Path clientSecretFile,
            @Nullable String sslBundle,
            @DefaultValue("false") boolean requireSignature,
            @DefaultValue("false") boolean open) {

        public Security {
            check(secret, "assent.security.secret");
            check(clientSecret, "assent.security.client-secret");
        }

        private static void check(@Nullable String secret, String name) {
            if (secret != null && secret.length() < MIN_SECRET_LENGTH) {
                throw new IllegalArgumentException(
                        name + " is too short. It must have at least " + MIN_SECRET_LENGTH + " characters");
            }
        }

        /** Returns the properties with the secrets masked. */
        @Override
        public String toString() {
            return "Security[secret=" + (secret == null ? "unset" : "hidden") + ", secretFile=" + secretFile
                    + ", clientSecret=" + (clientSecret == null ? "unset" : "hidden") + ", clientSecretFile="
                    + clientSecretFile + ", sslBundle=" + sslBundle + ", requireSignature=" + requireSignature
                    + ", open=" + open + "]";
        }
    }

    /**
     * Properties for transactions and for requests to the coordinators.
     *
     * @param timeout Default transaction timeout, between 100ms and 24h. Also limits the retries of a saga request.
     * @param connectTimeout Timeout for connecting to a coordinator.
     * @param requestTimeout Time to wait for a coordinator's response before trying the next coordinator. At least 8s.
     * @param leaseIds Whether a busy service begins transactions ahead of time, which saves one request for each.
     * @param parallelPrepare Whether the service's own branch prepares together with the others instead of before them.
     *     That shortens its locks, but the coordinators must send it a request, and abort if they cannot reach it.
     */
    public record Initiator(
            @DefaultValue("30s") Duration timeout,
            @DefaultValue("2s") Duration connectTimeout,
            @DefaultValue("10s") Duration requestTimeout,
            @DefaultValue("true") boolean leaseIds,
            @DefaultValue("false") boolean parallelPrepare) {

        public Initiator {
            if (timeout.compareTo(TransactionSettings.SHORTEST) < 0
                    || timeout.compareTo(TransactionSettings.LONGEST) > 0) {
                throw new IllegalArgumentException(
                        "assent.initiator.timeout must be between 100ms and 24h, but is " + timeout);
            }
            if (connectTimeout.isNegative() || connectTimeout.isZero()) {
                throw new IllegalArgumentException(
                        "assent.initiator.connect-timeout must be positive, but is " + connectTimeout);
            }
            if (requestTimeout.compareTo(MIN_REQUEST_TIMEOUT) < 0) {
                throw new IllegalArgumentException(
                        "assent.initiator.request-timeout must be at least 8s, because a healthy coordinator may"
                                + " take that long to respond. It is " + requestTimeout);
            }
        }
    }
}
