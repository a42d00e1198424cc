package io.assent.coordinator.raft;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Decides how far the log may be purged behind the latest snapshot.
 *
 * <p>A follower that misses purged entries must fetch a whole snapshot. Entries that a follower still needs are
 * therefore kept for about as long as that transfer would take, so that a restart does not cause one, and until a
 * running transfer has ended. Other entries are purged at once, because Ratis keeps an index of the log in the heap.
 */
final class LogPurgePolicy {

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
     * @param replicated the index that every member is known to have committed
     * @param inTransfer the index of the oldest snapshot that is being transferred, or {@link Long#MAX_VALUE}
     */
    long advance(long latest, long bytes, long replicated, long inTransfer, long nanoTime) {
        if (candidate <= purged && latest > purged) {
            long delay = Math.min(bytes * NANOS_PER_BYTE, MAX_DELAY_NANOS);
            candidate = latest;
            dueAt = nanoTime
                    + Duration.ofNanos(delay).truncatedTo(ChronoUnit.SECONDS).toNanos();
        }
        long overdue = nanoTime - dueAt >= 0 ? candidate : RaftLog.INVALID_LOG_INDEX;
        // Keep the last entry that a follower has or is receiving: the leader needs its term to send the next one.
        long index = Math.min(Math.max(overdue, Math.min(latest, replicated - 1)), inTransfer - 1);
        if (index <= purged) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        purged = index;
        return index;
    }
}
