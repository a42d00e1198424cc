package io.assent.protocol.simulation;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the HTTP paths whose recent responses had the branch header. On such a proven path the called service does not
 * enlist its branch, so a missing header must fail the transaction.
 */
final class ProvenPaths {

    /** How long a path stays proven after a response with the header. */
    private static final long PROVEN = 3_000;

    /** How long a path cannot become proven after a missing header. */
    private static final long DOUBTED = 1_000;

    private final Simulation world;
    private final boolean watched;
    private final Map<String, Long> provenUntil = new TreeMap<>();
    private final Map<String, Long> doubtedUntil = new TreeMap<>();

    /** Creates the history of one service. Without gateways it is not {@code watched}, and every path is proven. */
    ProvenPaths(Simulation world, boolean watched) {
        this.world = world;
        this.watched = watched;
    }

    static String to(ParticipantProcess process, Database.@Nullable Effect effect) {
        return (effect == null ? "GET " : "POST ") + process.participant();
    }

    boolean isProven(String path) {
        return !watched || now() < provenUntil.getOrDefault(path, 0L);
    }

    /**
     * Updates the history from a response.
     *
     * @param proven whether the request stated that the path was proven
     * @return whether the transaction may continue; false if the header is missing on a proven path
     */
    boolean heard(String path, boolean proven, Call.Response response) {
        if (!watched || !response.good()) {
            return true;
        }
        if (!response.hasHeader()) {
            if (proven) {
                provenUntil.remove(path);
                doubtedUntil.put(path, now() + DOUBTED);
                world.trace().moment("the field was missing on a proven path");
            }
            return !proven || !world.hooks().rejectsMissingHeader();
        }
        if (now() >= doubtedUntil.getOrDefault(path, 0L)) {
            provenUntil.put(path, now() + PROVEN);
        }
        return true;
    }

    private long now() {
        return world.scheduler().now();
    }
}
