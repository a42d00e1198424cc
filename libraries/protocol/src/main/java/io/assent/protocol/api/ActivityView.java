package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/activity}.
 *
 * @param intervalSeconds the length of each interval in seconds
 * @param nodes the number of nodes in the cluster
 * @param intervals the consecutive intervals of the last 15 minutes, oldest first
 * @param abortReasons the number of aborts in these intervals by reason, most frequent first
 * @param missing the nodes that did not contribute their data; empty if all nodes responded
 * @param abortCauses the most frequent causes of these aborts, at most 20, most frequent first; each node counts up to
 *     20 different causes in an interval
 */
public record ActivityView(
        int intervalSeconds,
        int nodes,
        List<Interval> intervals,
        List<AbortCount> abortReasons,
        List<MissingNodeView> missing,
        List<CauseCount> abortCauses) {

    /**
     * The activity of the cluster in one interval.
     *
     * @param at the end of the interval
     * @param nodes the number of nodes that have data for the interval; a node has none from before its last start
     * @param committed the number of transactions that finished as committed
     * @param aborted the number of transactions that finished as aborted
     * @param commit the time from a commit request until the last acknowledgement; null if nothing was measured
     * @param voting the time spent waiting for votes or for a one-phase commit; null if nothing was measured
     * @param decision the time spent persisting a decision; null if nothing was measured
     * @param acknowledgement the time spent waiting for acknowledgements of a commit or pre-commit; null if nothing was
     *     measured
     */
    public record Interval(
            String at,
            int nodes,
            long committed,
            long aborted,
            @Nullable Latency commit,
            @Nullable Latency voting,
            @Nullable Latency decision,
            @Nullable Latency acknowledgement) {}

    /**
     * Latency percentiles. Each is the upper bound of a histogram bucket, and at most one minute.
     *
     * @param medianMillis the median in milliseconds
     * @param p99Millis the 99th percentile in milliseconds
     */
    public record Latency(double medianMillis, double p99Millis) {}

    /**
     * The number of aborts with one reason.
     *
     * @param code the abort reason, or null if the leader did not know it
     * @param count the number of transactions
     */
    public record AbortCount(@Nullable String code, long count) {}

    /**
     * The number of aborts with one cause.
     *
     * @param cause the cause, as in an abort reason
     * @param count the number of transactions
     */
    public record CauseCount(String cause, long count) {}
}
