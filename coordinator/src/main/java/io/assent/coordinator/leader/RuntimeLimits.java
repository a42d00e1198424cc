package io.assent.coordinator.leader;

import java.time.Duration;

/**
 * The capacity limits and retention of one group's runtime. A request that exceeds a limit on transactions, records or
 * requests is rejected with {@link LeaderResponse.Plain#OVERLOADED}. No limit stops a decided transaction.
 *
 * @param openTransactions the number of open transactions at which begin is rejected
 * @param pendingRecords the number of records waiting for the log at which begin and enlist are rejected
 * @param requests the capacity of the event loop's request queue
 * @param commitRequests the additional capacity for requests that finish transactions, such as commit and abort
 * @param recentAborted the number of aborted transactions whose reason and branches are kept in memory
 * @param recentCommitted the number of committed transactions whose details are kept in memory
 * @param retention how long outcomes are kept; finished transactions older than this are forgotten
 * @param drainTimeout how long a leader waits for its transactions before a planned leadership transfer
 */
public record RuntimeLimits(
        int openTransactions,
        int pendingRecords,
        int requests,
        int commitRequests,
        int recentAborted,
        int recentCommitted,
        Duration retention,
        Duration drainTimeout) {

    private static final long CHECKS_PER_RETENTION_PERIOD = 1_440;
    private static final long MIN_CHECK_MILLIS = 1_000;

    /** Returns the interval at which a leader tries to advance the retention horizon. */
    public Duration retentionCheckInterval() {
        return Duration.ofMillis(Math.max(MIN_CHECK_MILLIS, retention.toMillis() / CHECKS_PER_RETENTION_PERIOD));
    }
}
