package io.assent.coordinator.activity;

import java.util.Map;
import java.util.TreeMap;

/**
 * Counts durations by bucket. Unlike percentiles, histograms of different nodes can be added.
 *
 * @param counts the number of durations in each non-empty bucket, by the bucket's upper bound in microseconds
 */
record Histogram(Map<Long, Long> counts) {

    static final Histogram EMPTY = new Histogram(Map.of());

    Histogram plus(Histogram other) {
        return new Histogram(Counts.sum(counts, other.counts));
    }

    Histogram minus(Histogram earlier) {
        return new Histogram(Counts.increase(earlier.counts, counts));
    }

    /** Returns the upper bound in milliseconds of the bucket that contains a quantile, or 0 if there are no counts. */
    double quantileMillis(double quantile) {
        double rank = quantile * Counts.total(counts);
        long seen = 0;
        for (Map.Entry<Long, Long> bucket : new TreeMap<>(counts).entrySet()) {
            seen += bucket.getValue();
            if (seen >= rank) {
                return bucket.getKey() / 1000.0;
            }
        }
        return 0;
    }
}
