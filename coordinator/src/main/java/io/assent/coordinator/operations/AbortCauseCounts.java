package io.assent.coordinator.operations;

import java.util.HashMap;
import java.util.Map;
import org.springframework.stereotype.Component;

/**
 * Counts aborts by cause until the counts are next taken. Services supply the causes, so these are no tags of a meter,
 * and only the first {@value #MAX_CAUSES} different ones are counted. This class is thread-safe.
 */
@Component
public final class AbortCauseCounts {

    /** The maximum number of causes between two calls of {@link #take}. */
    public static final int MAX_CAUSES = 20;

    private final Map<String, Long> counts = new HashMap<>();

    /** Counts one abort. */
    public synchronized void add(String cause) {
        if (counts.size() < MAX_CAUSES || counts.containsKey(cause)) {
            counts.merge(cause, 1L, Long::sum);
        }
    }

    /** Returns the counts since the previous call. */
    public synchronized Map<String, Long> take() {
        Map<String, Long> taken = Map.copyOf(counts);
        counts.clear();
        return taken;
    }
}
