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
import java.util.concurrent.atomic.AtomicBoolean;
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
 * <p>A <i>bound</i> signature covers the URL of the endpoint, and is valid only there. An <i>unbound</i> one covers
 * only the participant's ID. Any client can obtain an unbound signature by naming its own URL as this participant's
 * endpoint, and could then replay it here. An unbound signature is therefore accepted only from an old coordinator that
 * sends no bound ones.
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

    private enum Form {
        BOUND,
        UNBOUND
    }

    private final String participant;
    private final Supplier<List<String>> endpoints;
    private final CoordinatorClient coordinators;
    private final InstantSource clock;
    private final Duration fetchInterval;

    /** The bound signatures that were found valid, each with its last second of validity since the epoch. */
    private final Map<String, Long> verifiedBound = new ConcurrentHashMap<>();

    /**
     * The unbound signatures that were found valid. An entry here skips only the cryptographic check. The other checks
     * still run, because the signature must be rejected as soon as its coordinator is known to send bound ones.
     */
    private final Map<String, Long> verifiedUnbound = new ConcurrentHashMap<>();

    private final ReentrantLock fetchLock = new ReentrantLock();
    private volatile Map<String, Key> keys = Map.of();
    private volatile Deadline nextFetch = Deadline.in(Duration.ZERO);
    private final Throttle warnings = new Throttle(Duration.ofMinutes(1));

    /**
     * A coordinator's key.
     *
     * @param ownerSendsBound whether its coordinator is known to send bound signatures. The fetched list of
     *     keys normally states this, but not if an older node has relayed the key. A valid bound signature therefore
     *     also sets this flag.
     */
    private record Key(PublicKey value, AtomicBoolean ownerSendsBound) {}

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

    /**
     * Returns whether a request has a coordinator's signature for this participant.
     *
     * @param bound the header with the signatures that are bound to an endpoint, or {@code null}
     * @param unbound the header with the unbound signatures, or {@code null}. It is ignored unless {@code bound} is
     *     {@code null}.
     */
    boolean verify(@Nullable String bound, @Nullable String unbound) {
        Form form = bound == null ? Form.UNBOUND : Form.BOUND;
        String header = form == Form.BOUND ? bound : unbound;
        List<String> signatures = header == null
                ? List.of()
                : Stream.of(header.split(" ")).limit(MAX_SIGNATURES).toList();
        String cause = "it has no " + Headers.ENDPOINT_SIGNATURE + " header";
        for (String signature : signatures) {
            String failure = whyInvalid(signature, form, this::findOrFetchKey);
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
     * Returns whether the header has a valid bound signature by a known key. This method serves an endpoint that
     * requires no signature, so it logs no rejection. It also does not wait for an unknown key, but fetches that key in
     * the background for the coordinator's next attempt.
     */
    boolean isSigned(String bound) {
        return Stream.of(bound.split(" "))
                .limit(MAX_SIGNATURES)
                .anyMatch(signature -> whyInvalid(signature, Form.BOUND, this::findKeyOrFetchLater) == null);
    }

    /** Returns the key if it is known, and never waits. */
    private @Nullable Key findKeyOrFetchLater(String id) {
        Key known = keys.get(id);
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
    private @Nullable String whyInvalid(String text, Form form, Function<String, @Nullable Key> keyById) {
        long now = clock.instant().getEpochSecond();
        if (form == Form.BOUND && verifiedBound.getOrDefault(text, -1L) >= now) {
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
        Key key = keyById.apply(signature.keyId());
        if (key == null) {
            return "no coordinator in assent.coordinators has the key " + signature.keyId();
        }
        String failure = form == Form.BOUND ? whyInvalidAsBound(signature, key) : whyInvalidAsUnbound(signature, key);
        if (failure == null) {
            rememberValid(text, form, key, signature.until());
        }
        return failure;
    }

    /** Caches a valid signature. After a bound one, the unbound signatures of the same key are rejected. */
    private void rememberValid(String text, Form form, Key key, long until) {
        if (form == Form.BOUND) {
            key.ownerSendsBound().set(true);
        }
        Map<String, Long> verified = form == Form.BOUND ? verifiedBound : verifiedUnbound;
        if (verified.size() >= MAX_CACHED_SIGNATURES) {
            verified.clear();
        }
        verified.put(text, until);
    }

    private @Nullable String whyInvalidAsBound(CoordinatorSignature signature, Key key) {
        List<String> own = endpoints();
        if (own.stream().noneMatch(endpoint -> signature.isValid(key.value(), participant, endpoint))) {
            return "its signature is not for " + participant + " at " + String.join(" or ", own) + ". If coordinators"
                    + " also reach this instance under another URL, add that to assent.participant.aliases";
        }
        return null;
    }

    private @Nullable String whyInvalidAsUnbound(CoordinatorSignature signature, Key key) {
        if (key.ownerSendsBound().get()) {
            return "it lacks the " + Headers.ENDPOINT_SIGNATURE + " header that its signer sends. Either a proxy"
                    + " removed the header, or the signature was taken from a request to another endpoint";
        }
        return verifiedUnbound.containsKey(signature.toString()) || signature.isValid(key.value(), participant)
                ? null
                : "its signature is not for " + participant;
    }

    /** Returns the key, or null if it is still unknown after a fetch, or if no fetch is due. */
    private @Nullable Key findOrFetchKey(String id) {
        Key known = keys.get(id);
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
            Map<String, Key> fetched = new HashMap<>();
            for (KeysView.Key view :
                    coordinators.keys(Deadline.in(FETCH_TIMEOUT)).keys()) {
                // A known key is kept, because the list may not say that its owner sends bound signatures.
                Key key = keys.getOrDefault(view.id(), new Key(decode(view), new AtomicBoolean()));
                if (Boolean.TRUE.equals(view.bindsEndpoint())) {
                    key.ownerSendsBound().set(true);
                }
                fetched.put(view.id(), key);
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
