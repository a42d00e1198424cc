package io.assent.benchmarks.bank;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** Counts failed transfers by kind, and keeps the cause of the first one of each kind. This class is thread-safe. */
public final class FailedTransfers {

    private static final int MAX_CAUSE_LENGTH = 500;

    private record Failures(long count, String firstCause) {}

    /** Has at most one entry for each route and each status code, problem type or exception class. */
    private final Map<String, Failures> byKind = new ConcurrentSkipListMap<>();

    /**
     * Records a failure.
     *
     * @param cause the response body or the exception
     */
    void add(String route, String label, String cause) {
        String abbreviated = cause.length() > MAX_CAUSE_LENGTH ? cause.substring(0, MAX_CAUSE_LENGTH) + "..." : cause;
        byKind.merge(
                route + " failed with " + label,
                new Failures(1, abbreviated),
                (earlier, next) -> new Failures(earlier.count() + 1, earlier.firstCause()));
    }

    /** Returns one sentence for each kind of failure. The counts include warm-up and ramp-up. */
    public List<String> describe() {
        return byKind.entrySet().stream()
                .map(kind -> kind.getKey() + " (" + kind.getValue().count() + " in total). The first cause was `"
                        + kind.getValue().firstCause() + "`.")
                .toList();
    }
}
