package io.assent.coordinator.raft;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Decides how far the log may be purged behind the latest snapshot.
 *
 * <p>A follower that misses purged entries must fetch a whole snapshot. The log is therefore kept for about as long as
 * that transfer would take, so that a brief restart does not cause one, and until a running transfer has ended.
 */
final class LogPurge {

    /** The assumed speed of a transfer, 40 MB per second. */
    private static final long NANOS_PER_BYTE = 25;

    private static final long MAX_DELAY_NANOS = TimeUnit.MINUTES.toNanos(5);

    private long purged = RaftLog.INVALID_LOG_INDEX;
    private long candidate = RaftLog.INVALID_LOG_INDEX;
    private long dueAt;

    /**
     * Returns the index up to which the log should be purged now, or {@link RaftLog#INVALID_LOG_INDEX} for none.
     *
     * @param latest the index of the latest durable snapshot
     * @param bytes the size of that snapshot
     * @param inTransfer the index of the oldest snapshot that is being transferred, or {@link Long#MAX_VALUE}
     */
    long advance(long latest, long bytes, long inTransfer, long nanoTime) {
        if (candidate == purged && latest > purged) {
            long delay = Math.min(bytes * NANOS_PER_BYTE, MAX_DELAY_NANOS);
            candidate = latest;
            dueAt = nanoTime
                    + Duration.ofNanos(delay).truncatedTo(ChronoUnit.SECONDS).toNanos();
        }
        // Keep the last entry of a transferred snapshot: the leader needs its term to send the next one.
        long index = Math.min(candidate, inTransfer - 1);
        if (index <= purged || nanoTime - dueAt < 0) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        purged = index;
        return index;
    }
}
