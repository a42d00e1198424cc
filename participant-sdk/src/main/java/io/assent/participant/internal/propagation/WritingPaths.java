package io.assent.participant.internal.propagation;

import io.assent.participant.Deadline;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the paths on which a write has used the branch of a service that always sends {@code Assent-Branch}.
 *
 * <p>A gateway that starts to remove the request's headers makes a route with {@code outside = LOCAL} commit on its
 * own. That service sees no transaction and enlists nothing, so only the caller can notice the missing header. This
 * class is thread-safe.
 */
final class WritingPaths {

    /** More paths than a service normally calls. If its IDs are not recognized as such, the most recent are kept. */
    static final int LIMIT = 1_000;

    private final Duration pause;

    /** Has a deadline for a path that is not checked, and cannot be added again until then. */
    private final Map<String, Optional<Deadline>> paths = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Optional<Deadline>> eldest) {
            return size() > LIMIT;
        }
    };

    /**
     * Creates an instance.
     *
     * @param pause how long a removed path is not added again, because a service without the SDK may share it
     */
    WritingPaths(Duration pause) {
        this.pause = pause;
    }

    synchronized void add(String path) {
        if (paths.getOrDefault(path, Optional.empty()).map(Deadline::isOver).orElse(true)) {
            paths.put(path, Optional.empty());
        }
    }

    synchronized boolean contains(String path) {
        return Optional.empty().equals(paths.get(path));
    }

    synchronized void remove(String path) {
        paths.replace(path, Optional.empty(), Optional.of(Deadline.in(pause)));
    }
}
