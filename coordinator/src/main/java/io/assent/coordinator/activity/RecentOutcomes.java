package io.assent.coordinator.activity;

import java.util.Map;

/**
 * The outcomes of the last minute. Nodes send them to each other as JSON.
 *
 * @param abortCauses the number of aborts by cause
 */
public record RecentOutcomes(long committed, Map<String, Long> abortCauses) {

    /** The outcomes of a minute without transactions. */
    public static final RecentOutcomes NONE = new RecentOutcomes(0, Map.of());

    /** Returns the sum of both counts. */
    public RecentOutcomes plus(RecentOutcomes other) {
        return new RecentOutcomes(committed + other.committed, Counts.sum(abortCauses, other.abortCauses));
    }
}
