package io.assent.coordinator.leader;

import static org.springframework.util.Assert.isTrue;

import io.assent.protocol.coordinator.IntentLog;
import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties for logging transactions, retaining outcomes and limiting a leader's load.
 *
 * @param intent Point at which a transaction is first written to the log: off, prepare or begin. Has no effect on
 *     PAXOS_COMMIT.
 * @param retention How long an outcome is retained, measured from the beginning of the transaction. Must be between 1s
 *     and 365d.
 * @param heartbeat Interval at which an idle leader appends an empty entry, which keeps bounded reads on its followers
 *     fresh. Set to 0 to disable.
 * @param openTransactions Maximum number of open transactions per group. Further begin requests are rejected.
 * @param pendingRecords Maximum number of records per group that are waiting to be appended. At this limit, begin and
 *     enlist requests are rejected.
 * @param requests Capacity of each group's request queue.
 * @param recentAborted Number of aborted transactions per group whose reason and branches are kept in memory. Fewer
 *     are kept if they would take more than an eighth of the heap.
 * @param recentCommitted Number of committed transactions per group whose details are kept in memory. Fewer are kept
 *     if they would take more than an eighth of the heap.
 * @param drainTimeout Maximum time for which a leader holds new transactions and waits for its open ones before it
 *     stops
 *     or transfers leadership. Must be between 0 and 5m.
 */
@ConfigurationProperties("assent.log")
public record TransactionLogProperties(
        @DefaultValue("PREPARE") IntentLog intent,
        @DefaultValue("24h") Duration retention,
        @DefaultValue("500ms") Duration heartbeat,
        @DefaultValue("20000") int openTransactions,
        @DefaultValue("4096") int pendingRecords,
        @DefaultValue("16384") int requests,
        @DefaultValue("100000") int recentAborted,
        @DefaultValue("10000") int recentCommitted,
        @DefaultValue("5s") Duration drainTimeout) {

    private static final int COMMIT_REQUESTS = 2_048;

    public TransactionLogProperties {
        isTrue(
                retention.toSeconds() >= 1 && retention.toDays() <= 365,
                "assent.log.retention must be between 1s and 365d");
        isTrue(heartbeat.isZero() || heartbeat.toMillis() >= 50, "assent.log.heartbeat must be 0 or at least 50ms");
        isTrue(
                openTransactions >= 1 && pendingRecords >= 1 && requests >= 1,
                "assent.log.open-transactions, pending-records and requests must be at least 1");
        isTrue(
                recentAborted >= 0 && recentCommitted >= 0,
                "assent.log.recent-aborted and recent-committed must not be negative");
        isTrue(
                !drainTimeout.isNegative() && drainTimeout.compareTo(Duration.ofMinutes(5)) <= 0,
                "assent.log.drain-timeout must be between 0 and 5m");
    }

    /** Returns the limits that apply to each group. */
    public RuntimeLimits limits() {
        return new RuntimeLimits(
                openTransactions,
                pendingRecords,
                requests,
                COMMIT_REQUESTS,
                recentAborted,
                recentCommitted,
                retention,
                drainTimeout);
    }
}
