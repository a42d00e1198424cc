package io.assent.participant.internal.propagation;

import io.assent.participant.Deadline;
import io.assent.participant.PathProof;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the paths on which recent responses have delivered the {@code Assent-Branch} header to this service. On any
 * other path, an intermediary may drop it.
 *
 * <p>Entries expire when unused, and the least recently used one is evicted at the size limit. The only cost of a
 * missing entry is that the called service sends one request to a coordinator on the next call. This class is
 * thread-safe.
 */
final class ProvenPaths {

    /** More paths than a service normally calls. If its ids are not recognized as such, the most recent are kept. */
    static final int LIMIT = 1_000;

    private final Duration ttl;
    private final Map<String, PathState> paths = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, PathState> eldest) {
            return size() > LIMIT;
        }
    };

    private enum Trust {
        /** Responses have the header. */
        PROVEN,
        /** Responses have the header, but several services send them, so that no proof applies. This never expires. */
        SHARED,
        /** A response has lacked the header. */
        DISTRUSTED
    }

    private record PathState(Trust trust, @Nullable ProvenService service, Deadline until) {}

    /**
     * The requirements for the next successful response on a path.
     *
     * @param header whether it must have the header
     * @param service the service whose proof to present
     */
    record Expectation(boolean header, @Nullable ProvenService service) {
        static final Expectation NONE = new Expectation(false, null);
    }

    /** Creates an instance that remembers each path for the given time after its last use. */
    ProvenPaths(Duration ttl) {
        this.ttl = ttl;
    }

    /** Returns the requirements for a call that is about to be sent. */
    synchronized Expectation expect(String path) {
        PathState state = current(path);
        if (state == null || state.trust() == Trust.DISTRUSTED) {
            return Expectation.NONE;
        }
        put(path, state.trust(), state.service());
        return new Expectation(true, state.service());
    }

    /**
     * Records that a response on the path included the header. Has no effect while the path is distrusted or shared.
     *
     * @param unnamed whether the response had a branch and came from an earlier release, which issues no proof
     */
    synchronized void add(String path, @Nullable PathProof proof, boolean unnamed) {
        PathState state = current(path);
        if (state != null && state.trust() != Trust.PROVEN) {
            return;
        }
        ProvenService known = state == null ? null : state.service();
        if (proof == null) {
            put(path, Trust.PROVEN, known == null && unnamed ? ProvenService.UNNAMED : known);
        } else if (known == null || !known.isNamed()) {
            put(path, Trust.PROVEN, ProvenService.UNNAMED.plus(proof));
        } else if (known.name().equals(proof.service())) {
            put(path, Trust.PROVEN, known.plus(proof));
        } else {
            share(path);
        }
    }

    /** Forgets a proven path after a response from a service that does not promise to always send the header. */
    synchronized void remove(String path) {
        paths.computeIfPresent(path, (key, state) -> state.trust() == Trust.PROVEN ? null : state);
    }

    /** Records that the path leads to several services. */
    synchronized void share(String path) {
        put(path, Trust.SHARED, null);
    }

    /** Records that a response lacked the required header. The path cannot be proven again for a while. */
    synchronized void distrust(String path) {
        put(path, Trust.DISTRUSTED, null);
    }

    private @Nullable PathState current(String path) {
        PathState state = paths.get(path);
        return state != null && (state.trust() == Trust.SHARED || !state.until().isOver()) ? state : null;
    }

    private void put(String path, Trust trust, @Nullable ProvenService service) {
        paths.put(path, new PathState(trust, service, Deadline.in(ttl)));
    }
}
