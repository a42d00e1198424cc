package io.assent.participant.internal.http;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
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
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells by its signature whether a coordinator sends something. The keys come from the coordinators of the configuration,
 * and are asked for again when a signature names one that is not known: coordinators have new ones after each start. Safe
 * for use by several threads.
 */
public final class CoordinatorKeys {

    /** Between two questions for the keys, whoever sends whatever. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private static final Duration PATIENCE = Duration.ofSeconds(3);

    /** Each coordinator has one signature at a time, for half an hour. */
    private static final int MOST_ACCEPTED = 256;

    private static final Duration SILENCE = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorKeys.class);

    private final String participant;
    private final CoordinatorClient coordinators;
    private final InstantSource clock;
    private final Map<String, Long> accepted = new ConcurrentHashMap<>();
    private final ReentrantLock asking = new ReentrantLock();
    private volatile Map<String, PublicKey> keys = Map.of();
    private volatile Deadline nextQuestion = Deadline.in(Duration.ZERO);
    private volatile Deadline nextComplaint = Deadline.in(Duration.ZERO);

    /** No keys at first. */
    public CoordinatorKeys(String participant, CoordinatorClient coordinators) {
        this(participant, coordinators, InstantSource.system());
    }

    CoordinatorKeys(String participant, CoordinatorClient coordinators, InstantSource clock) {
        this.participant = participant;
        this.coordinators = coordinators;
        this.clock = clock;
    }

    /**
     * Whether one of these signatures is by a coordinator and for this participant.
     *
     * @param signatures with blanks between; null when there are none
     */
    boolean admit(@Nullable String signatures) {
        String trouble = "it has no " + Headers.COORDINATOR_SIGNATURE + " field";
        for (String signature : signatures == null ? new String[0] : signatures.split(" ")) {
            Optional<String> objection = objectionTo(signature);
            if (objection.isEmpty()) {
                return true;
            }
            trouble = objection.get();
        }
        complain(trouble);
        return false;
    }

    private Optional<String> objectionTo(String text) {
        long now = clock.instant().getEpochSecond();
        Long known = accepted.get(text);
        if (known != null && known >= now) {
            return Optional.empty();
        }
        CoordinatorSignature signature = CoordinatorSignature.parse(text).orElse(null);
        if (signature == null) {
            return Optional.of("its signature has another form");
        }
        if (signature.until() < now) {
            return Optional.of("its signature was good until " + Instant.ofEpochSecond(signature.until())
                    + ": the clock of this host or of the coordinator may be wrong");
        }
        PublicKey key = key(signature.keyId());
        if (key == null) {
            return Optional.of("no coordinator of assent.coordinators knows the key " + signature.keyId());
        }
        if (!signature.isValid(key, participant)) {
            return Optional.of("its signature is not for the participant " + participant);
        }
        if (accepted.size() >= MOST_ACCEPTED) {
            accepted.clear();
        }
        accepted.put(text, signature.until());
        return Optional.empty();
    }

    private @Nullable PublicKey key(String id) {
        PublicKey known = keys.get(id);
        if (known != null) {
            return known;
        }
        asking.lock();
        try {
            if (!keys.containsKey(id) && nextQuestion.isOver()) {
                ask();
                nextQuestion = Deadline.in(PAUSE);
            }
        } finally {
            asking.unlock();
        }
        return keys.get(id);
    }

    private void ask() {
        try {
            Map<String, PublicKey> told = new HashMap<>();
            for (KeysView.Key key : coordinators.keys(Deadline.in(PATIENCE)).keys()) {
                told.put(key.id(), read(key));
            }
            keys = Map.copyOf(told);
        } catch (RuntimeException | GeneralSecurityException e) {
            LOG.warn("The keys of the coordinators could not be read: {}", e.getMessage());
        }
    }

    private static PublicKey read(KeysView.Key key) throws GeneralSecurityException {
        return KeyFactory.getInstance(CoordinatorSignature.ALGORITHM)
                .generatePublic(new X509EncodedKeySpec(Base64.getDecoder().decode(key.publicKey())));
    }

    private void complain(String trouble) {
        if (nextComplaint.isOver()) {
            nextComplaint = Deadline.in(SILENCE);
            LOG.warn(
                    "A request to this participant was refused as not by a coordinator (assent.security.require-signature):"
                            + " {}",
                    trouble);
        }
    }
}
