package io.assent.participant.internal.http.endpoint;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.protocol.api.CoordinatorSignature;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.KeysView;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies for {@link EndpointAccess} that a coordinator has signed a request to this participant.
 *
 * <p>A signature covers the URL of the endpoint, because any client can obtain one by naming its own URL as this
 * participant's endpoint.
 *
 * <p>The public keys come from the configured coordinators. They are fetched again when a signature names an unknown
 * key, because a coordinator generates a new one at each start. This class is thread-safe.
 */
public final class CoordinatorKeys {

    /** The minimum time between two requests for the keys. */
    public static final Duration FETCH_INTERVAL = Duration.ofSeconds(1);

    private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(3);

    /** A coordinator reuses a signature for half an hour, so a few entries suffice. */
    private static final int MAX_CACHED_SIGNATURES = 256;

    /** A coordinator sends at most this many signatures in one header. */
    private static final int MAX_SIGNATURES = 32;

    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorKeys.class);

    private final String participant;
    private final Supplier<List<String>> endpoints;
    private final CoordinatorClient coordinators;
    private final InstantSource clock;
    private final Duration fetchInterval;

    /** The signatures that were found valid, each with its last second of validity since the epoch. */
    private final Map<String, Long> verified = new ConcurrentHashMap<>();

    private final ReentrantLock fetchLock = new ReentrantLock();
    private volatile Map<String, PublicKey> keys = Map.of();
    private volatile Deadline nextFetch = Deadline.in(Duration.ZERO);
    private final Throttle warnings = new Throttle(Duration.ofMinutes(1));

    /**
     * Creates a verifier.
     *
     * @param participant the ID of this participant
     * @param endpoints supplies the URLs under which coordinators reach this instance
     * @param fetchInterval the minimum time between two requests for the keys
     */
    public CoordinatorKeys(
            String participant,
            Supplier<List<String>> endpoints,
            CoordinatorClient coordinators,
            InstantSource clock,
            Duration fetchInterval) {
        this.participant = participant;
        this.endpoints = endpoints;
        this.coordinators = coordinators;
        this.clock = clock;
        this.fetchInterval = fetchInterval;
    }

    List<String> endpoints() {
        return endpoints.get();
    }

    /** Returns whether the header, which may be absent, has a coordinator's signature for this endpoint. */
    boolean verify(@Nullable String header) {
        List<String> signatures = header == null
                ? List.of()
                : Stream.of(header.split(" ")).limit(MAX_SIGNATURES).toList();
        String cause = "it has no " + Headers.ENDPOINT_SIGNATURE + " header";
        for (String signature : signatures) {
            String failure = whyInvalid(signature, this::findOrFetchKey);
            if (failure == null) {
                return true;
            }
            cause = failure;
        }
        if (warnings.tryAcquire()) {
            LOG.warn("Rejected a request to the participant's endpoint, because {}", cause);
        }
        return false;
    }

    /**
     * Returns whether the header has a valid signature by a known key. This method rejects nothing, so it
     * logs nothing. It also does not wait for an unknown key, but fetches that key in
     * the background for the coordinator's next attempt.
     */
    boolean isSigned(String header) {
        return Stream.of(header.split(" "))
                .limit(MAX_SIGNATURES)
                .anyMatch(signature -> whyInvalid(signature, this::findKeyOrFetchLater) == null);
    }

    /** Returns the key if it is known, and never waits. */
    private @Nullable PublicKey findKeyOrFetchLater(String id) {
        PublicKey known = keys.get(id);
        if (known == null && nextFetch.isOver() && !fetchLock.isLocked()) {
            BackgroundThreads.start("assent-keys", () -> findOrFetchKey(id));
        }
        return known;
    }

    /**
     * Checks one signature, and remembers it if it is valid.
     *
     * @param keyById returns the key or null, and decides whether the check waits for the fetch of an unknown key
     * @return the cause for the log if the signature is invalid, or null if it is valid
     */
    private @Nullable String whyInvalid(String text, Function<String, @Nullable PublicKey> keyById) {
        long now = clock.instant().getEpochSecond();
        if (verified.getOrDefault(text, -1L) >= now) {
            return null;
        }
        CoordinatorSignature signature = CoordinatorSignature.parse(text).orElse(null);
        if (signature == null) {
            return "its signature is malformed";
        }
        if (signature.until() < now) {
            return "its signature expired at " + Instant.ofEpochSecond(signature.until())
                    + ". Check the clocks of this host and of the coordinators";
        }
        PublicKey key = keyById.apply(signature.keyId());
        if (key == null) {
            return "no coordinator in assent.coordinators has the key " + signature.keyId();
        }
        List<String> own = endpoints();
        if (own.stream().noneMatch(endpoint -> signature.isValid(key, participant, endpoint))) {
            return "its signature is not for " + participant + " at " + String.join(" or ", own) + ". If coordinators"
                    + " also reach this instance under another URL, add that to assent.participant.aliases";
        }
        if (verified.size() >= MAX_CACHED_SIGNATURES) {
            verified.clear();
        }
        verified.put(text, signature.until());
        return null;
    }

    /** Returns the key, or null if it is still unknown after a fetch, or if no fetch is due. */
    private @Nullable PublicKey findOrFetchKey(String id) {
        PublicKey known = keys.get(id);
        if (known != null) {
            return known;
        }
        fetchLock.lock();
        try {
            if (!keys.containsKey(id) && nextFetch.isOver()) {
                fetch();
                nextFetch = Deadline.in(fetchInterval);
            }
        } finally {
            fetchLock.unlock();
        }
        return keys.get(id);
    }

    private void fetch() {
        try {
            Map<String, PublicKey> fetched = new HashMap<>();
            for (KeysView.Key view :
                    coordinators.keys(Deadline.in(FETCH_TIMEOUT)).keys()) {
                fetched.put(view.id(), decode(view));
            }
            keys = Map.copyOf(fetched);
        } catch (RuntimeException | GeneralSecurityException e) {
            LOG.warn("Unable to fetch the coordinators' keys: {}", e.getMessage());
        }
    }

    private static PublicKey decode(KeysView.Key key) throws GeneralSecurityException {
        return KeyFactory.getInstance(CoordinatorSignature.ALGORITHM)
                .generatePublic(new X509EncodedKeySpec(Base64.getDecoder().decode(key.publicKey())));
    }
}
