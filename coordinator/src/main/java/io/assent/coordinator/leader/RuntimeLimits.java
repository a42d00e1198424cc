package io.assent.coordinator.leader;

import java.time.Duration;

/**
 * The bounds of one group's runtime; each refuses with {@link LeaderAnswer.Plain#OVERLOADED} where it is reached, and none
 * ever stops a decided transaction.
 *
 * @param openTransactions how many transactions may be open before begin is refused
 * @param pendingRecords how many records may wait for the log before begin and enlist are refused
 * @param requests how many requests may wait for the loop
 * @param commitRequests how many more places requests have that end transactions, as commit and abort do
 * @param recentAborted of how many aborted transactions reason and branches are kept in memory
 * @param recentCommitted of how many committed transactions the details are kept in memory
 * @param retention how long outcomes are kept; transactions older than this, and finished, are forgotten
 */
public record RuntimeLimits(
        int openTransactions,
        int pendingRecords,
        int requests,
        int commitRequests,
        int recentAborted,
        int recentCommitted,
        Duration retention) {}
