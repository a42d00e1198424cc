package io.assent.participant.internal.http;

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

    private static final Duration MEMORY = Duration.ofMinutes(10);
    private final Duration memory;
    private final Map<String, Knowledge> paths = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Knowledge> eldest) {
            return size() > LIMIT;
        }
    };

    private record Knowledge(boolean proven, Deadline until) {}

    ProvenPaths() {
        this(MEMORY);
    }

    /** Creates an instance that remembers each path for the given time after its last use. */
    ProvenPaths(Duration memory) {
        this.memory = memory;
    }

    /** Returns whether recent responses on the path have carried the header. */
    synchronized boolean contains(String path) {
        Knowledge known = paths.get(path);
        boolean proven = known != null && known.proven() && !known.until().isOver();
        if (proven) {
            paths.put(path, new Knowledge(true, Deadline.in(memory)));
        }
        return proven;
    }

    /** Records that a response on the path carried the header. Has no effect while the path is distrusted. */
    synchronized void add(String path) {
        Knowledge known = paths.get(path);
        if (known == null || known.proven() || known.until().isOver()) {
            paths.put(path, new Knowledge(true, Deadline.in(memory)));
        }
    }

    /** Forgets a proven path after a response from a service that does not promise to always send the header. */
    synchronized void remove(String path) {
        paths.computeIfPresent(path, (key, known) -> known.proven() ? null : known);
    }

    /** Records that a response lacked the required header. The path cannot be proven again for a while. */
    synchronized void distrust(String path) {
        paths.put(path, new Knowledge(false, Deadline.in(memory)));
    }
}
