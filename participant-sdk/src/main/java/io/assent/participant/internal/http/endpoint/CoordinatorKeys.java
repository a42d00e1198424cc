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
 * Verifies the signatures of coordinators. The public keys come from the configured coordinators and are fetched again
 * when a signature names an unknown key, because a coordinator generates a new one at each start. Thread-safe.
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
    /** The URLs under which coordinators reach this instance. */
    private final Supplier<List<String>> endpoints;

    private final CoordinatorClient coordinators;
    private final InstantSource clock;
    private final Duration fetchInterval;
    private final Map<String, Long> verifiedBound = new ConcurrentHashMap<>();
    private final Map<String, Long> verifiedUnbound = new ConcurrentHashMap<>();
    private final ReentrantLock fetchLock = new ReentrantLock();
    private volatile Map<String, Key> keys = Map.of();
    private volatile Deadline nextFetch = Deadline.in(Duration.ZERO);
    private final Throttle warnings = new Throttle(Duration.ofMinutes(1));

    /**
     * A coordinator's key.
     *
     * @param binds whether its owner sends bound signatures. An older node omits this when it relays the key, so a
     *     valid bound signature also sets it.
     */
    private record Key(PublicKey value, AtomicBoolean binds) {}

    /** Creates a verifier that requests the keys at most once in the given interval. */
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
     * @param unbound the header with the unbound signatures, or {@code null}. It is used only without the other.
     */
    boolean verify(@Nullable String bound, @Nullable String unbound) {
        String header = bound == null ? unbound : bound;
        List<String> signatures = header == null
                ? List.of()
                : Stream.of(header.split(" ")).limit(MAX_SIGNATURES).toList();
        String cause = "it has no " + Headers.ENDPOINT_SIGNATURE + " header";
        for (String signature : signatures) {
            String failure = checkSignature(signature, bound != null, this::key);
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
     * Returns whether the header has a valid bound signature by a known key. This is for an endpoint that requires no
     * signature, so it logs no rejection, and fetches an unknown key in the background for the coordinator's next attempt.
     */
    boolean isSigned(String bound) {
        return Stream.of(bound.split(" "))
                .limit(MAX_SIGNATURES)
                .anyMatch(signature -> checkSignature(signature, true, this::knownKey) == null);
    }

    private @Nullable Key knownKey(String id) {
        Key known = keys.get(id);
        if (known == null && nextFetch.isOver() && !fetchLock.isLocked()) {
            BackgroundThreads.start("assent-keys", () -> key(id));
        }
        return known;
    }

    private @Nullable String checkSignature(String text, boolean bound, Function<String, @Nullable Key> keyById) {
        long now = clock.instant().getEpochSecond();
        if (bound && verifiedBound.getOrDefault(text, -1L) >= now) {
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
        String failure = bound ? checkBound(signature, key) : checkUnbound(signature, key);
        if (failure == null) {
            Map<String, Long> verified = bound ? verifiedBound : verifiedUnbound;
            if (verified.size() >= MAX_CACHED_SIGNATURES) {
                verified.clear();
            }
            verified.put(text, signature.until());
        }
        return failure;
    }

    private @Nullable String checkBound(CoordinatorSignature signature, Key key) {
        List<String> own = endpoints();
        if (own.stream().noneMatch(endpoint -> signature.isValid(key.value(), participant, endpoint))) {
            return "its signature is not for " + participant + " at " + String.join(" or ", own) + ". If coordinators"
                    + " also reach this instance under another URL, add that to assent.participant.aliases";
        }
        key.binds().set(true);
        return null;
    }

    private @Nullable String checkUnbound(CoordinatorSignature signature, Key key) {
        if (key.binds().get()) {
            return "it lacks the " + Headers.ENDPOINT_SIGNATURE + " header that its signer sends. Either a proxy"
                    + " removed the header, or the signature was taken from a request to another endpoint";
        }
        return verifiedUnbound.containsKey(signature.toString()) || signature.isValid(key.value(), participant)
                ? null
                : "its signature is not for " + participant;
    }

    private @Nullable Key key(String id) {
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
                Key key = keys.getOrDefault(view.id(), new Key(decode(view), new AtomicBoolean()));
                key.binds().compareAndSet(false, Boolean.TRUE.equals(view.bindsEndpoint()));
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
