package io.assent.protocol.simulation;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the HTTP paths whose recent responses had the branch header. On such a proven path the called service does not
 * enlist its branch, so a missing header must fail the transaction. So must one from another service, unless the proof
 * can still be revoked.
 */
final class ProvenPaths {

    /** How long a path stays proven after a response with the header. */
    private static final long PROVEN = 3_000;

    /** How long a path cannot become proven after a missing header. */
    private static final long DOUBTED = 1_000;

    private final Simulation world;
    private final boolean watched;
    private final Map<String, Proof> proofs = new TreeMap<>();
    private final Map<String, Long> doubtedUntil = new TreeMap<>();

    private record Proof(String service, long until) {}

    /** Creates the history of one service. Without gateways it is not {@code watched}, and every path is proven. */
    ProvenPaths(Simulation world, boolean watched) {
        this.world = world;
        this.watched = watched;
    }

    static String to(ParticipantProcess process, Database.@Nullable Effect effect) {
        return (effect == null ? "GET " : "POST ") + process.participant();
    }

    /** Returns the proof for a call on the path to this process, or null. */
    @Nullable
    CallProof proofOf(String path, ParticipantProcess process) {
        if (!watched) {
            return new CallProof(process.participant());
        }
        Proof proof = proofs.get(path);
        return proof != null && now() < proof.until() ? new CallProof(proof.service()) : null;
    }

    /** Updates the history from the response to a call, and returns whether the transaction may continue. */
    boolean heard(String path, Call call, Exchange.Received received) {
        Call.Response response = received.response();
        if (!watched || !response.good()) {
            return true;
        }
        CallProof proof = call.proof();
        if (proof != null && !response.hasHeader()) {
            doubt(path, "the field was missing on a proven path");
            return !world.hooks().rejectsMissingHeader();
        }
        if (proof != null && !proof.names(received.responder())) {
            boolean revoked = proof.revoke();
            doubt(path, revoked ? "a proof was revoked" : "a proof was used before its revocation");
            return revoked || !world.hooks().checksResponder();
        }
        if (response.hasHeader() && now() >= doubtedUntil.getOrDefault(path, 0L)) {
            proofs.put(path, new Proof(received.responder(), now() + PROVEN));
        }
        return true;
    }

    private void doubt(String path, String moment) {
        proofs.remove(path);
        doubtedUntil.put(path, now() + DOUBTED);
        world.trace().moment(moment);
    }

    private long now() {
        return world.scheduler().now();
    }
}
