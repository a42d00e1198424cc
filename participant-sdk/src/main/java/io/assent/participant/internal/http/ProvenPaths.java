package io.assent.participant.internal.http;

import io.assent.participant.Deadline;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * On which paths answers have lately carried the field {@code Assent-Branch} to this service. On the others something
 * between may drop it. What is not used for a while is forgotten, and so is the longest unused one beyond a limit: the
 * next call then costs the called service a request to a coordinator, and nothing else. Safe for use by several threads.
 */
final class ProvenPaths {

    /** More paths than a service calls; of an application whose ids do not look like ids, the latest ones. */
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

    /** Remembers each path for so long after its last use. */
    ProvenPaths(Duration memory) {
        this.memory = memory;
    }

    /** Whether answers on this path have carried the field lately. */
    synchronized boolean contains(String path) {
        Knowledge known = paths.get(path);
        boolean proven = known != null && known.proven() && !known.until().isOver();
        if (proven) {
            paths.put(path, new Knowledge(true, Deadline.in(memory)));
        }
        return proven;
    }

    /** An answer on this path carried the field; that counts unless the path has failed a short while ago. */
    synchronized void add(String path) {
        Knowledge known = paths.get(path);
        if (known == null || known.proven() || known.until().isOver()) {
            paths.put(path, new Knowledge(true, Deadline.in(memory)));
        }
    }

    /** An answer came from a service that does not promise the field: the next one may be without it. */
    synchronized void remove(String path) {
        paths.computeIfPresent(path, (key, known) -> known.proven() ? null : known);
    }

    /** An answer that had to carry the field came without it: nothing proves this path for a while. */
    synchronized void distrust(String path) {
        paths.put(path, new Knowledge(false, Deadline.in(memory)));
    }
}
