package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.leader.Log;
import io.assent.protocol.state.ClusterState;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** Appends the records that change the cluster, from outside the event loops of the groups. */
final class ClusterLog {

    private static final long TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long POLL_NANOS = Duration.ofMillis(1).toNanos();

    /** Starts far below the numbers of all other batches, so that no event loop takes the result for its own. */
    private static final AtomicLong BATCHES = new AtomicLong(Long.MIN_VALUE);

    private ClusterLog() {}

    /** Submits a record if this node leads the group and its version permits it, and returns whether it did. */
    static boolean submit(Log log, LogRecord.OfCluster record) {
        Log.Leadership leadership = log.leadership();
        boolean permitted = leadership.ready() && log.state().isReady();
        if (permitted) {
            log.append(new Log.BatchId(BATCHES.incrementAndGet()), leadership.term(), List.of(record));
        }
        return permitted;
    }

    /**
     * Submits a record, and waits up to a second for its effect.
     *
     * @return whether the effect is visible; if not, the record may still apply later
     */
    static boolean append(Log log, LogRecord.OfCluster record, Predicate<ClusterState> effect) {
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        boolean waiting = submit(log, record);
        while (waiting && !effect.test(log.state().cluster())) {
            LockSupport.parkNanos(POLL_NANOS);
            waiting = System.nanoTime() - deadline < 0;
        }
        return waiting;
    }
}
