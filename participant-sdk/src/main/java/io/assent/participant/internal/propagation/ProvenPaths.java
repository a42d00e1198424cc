package io.assent.participant.internal.propagation;

import io.assent.participant.Deadline;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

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

    private record PathState(boolean proven, Deadline until) {}

    /** Creates an instance that remembers each path for the given time after its last use. */
    ProvenPaths(Duration ttl) {
        this.ttl = ttl;
    }

    /** Returns whether recent responses on the path have included the header. */
    synchronized boolean contains(String path) {
        PathState state = paths.get(path);
        boolean proven = state != null && state.proven() && !state.until().isOver();
        if (proven) {
            paths.put(path, new PathState(true, Deadline.in(ttl)));
        }
        return proven;
    }

    /** Records that a response on the path included the header. Has no effect while the path is distrusted. */
    synchronized void add(String path) {
        PathState state = paths.get(path);
        if (state == null || state.proven() || state.until().isOver()) {
            paths.put(path, new PathState(true, Deadline.in(ttl)));
        }
    }

    /** Forgets a proven path after a response from a service that does not promise to always send the header. */
    synchronized void remove(String path) {
        paths.computeIfPresent(path, (key, state) -> state.proven() ? null : state);
    }

    /** Records that a response lacked the required header. The path cannot be proven again for a while. */
    synchronized void distrust(String path) {
        paths.put(path, new PathState(false, Deadline.in(ttl)));
    }
}
