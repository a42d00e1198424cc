package io.assent.coordinator.raft;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Lets a replica execute one Raft request at a time, and only while its log is on disk.
 *
 * <p>Raft's safety rests on each request being one step: the replica checks it against its term and its log, changes
 * them, and persists the result before it takes the next. Ratis checks a request under a lock, but changes the log
 * afterwards, and takes further requests while the write is queued. Behind this gate, every check sees the log that the
 * replica would also find after a crash, and that log contains everything that the replica has acknowledged or still
 * will.
 */
final class RequestGate {

    /** The maximum number of requests at the gate, each of which occupies a thread. A peer has at most a few calls open. */
    static final int MAX_REQUESTS = 32;

    private static final long POLL_MILLIS = 50;

    private final ReentrantLock lock = new ReentrantLock(true);
    private final AtomicInteger requests = new AtomicInteger();
    private final LogWatermark watermark;

    RequestGate(LogWatermark watermark) {
        this.watermark = watermark;
    }

    /** Runs a request if it does not have to wait, and returns whether it has run. */
    boolean tryRun(RaftLog log, Runnable request) {
        return lock.tryLock() && runLocked(() -> isSynced(log, log.getNextIndex()), request);
    }

    /**
     * Runs a request after the earlier ones, once the entries that are then in the log have been synced.
     *
     * @param abandoned whether to stop waiting
     * @return false if the request has been abandoned, or too many others are waiting
     */
    boolean run(RaftLog log, BooleanSupplier abandoned, Runnable request) {
        try {
            return requests.incrementAndGet() <= MAX_REQUESTS
                    && acquire(abandoned)
                    && runLocked(() -> awaitSync(log, abandoned), request);
        } finally {
            requests.decrementAndGet();
        }
    }

    private boolean acquire(BooleanSupplier abandoned) {
        try {
            while (!abandoned.getAsBoolean()) {
                if (lock.tryLock(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    return true;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    private boolean runLocked(BooleanSupplier synced, Runnable request) {
        try {
            boolean admitted = synced.getAsBoolean();
            if (admitted) {
                request.run();
            }
            return admitted;
        } finally {
            lock.unlock();
        }
    }

    private boolean awaitSync(RaftLog log, BooleanSupplier abandoned) {
        // A leader keeps appending its own entries, so the end of its log must not be read again.
        long next = log.getNextIndex();
        while (!abandoned.getAsBoolean()) {
            if (isSynced(log, next)) {
                return true;
            }
            watermark.await(next, POLL_MILLIS);
        }
        return false;
    }

    /** The watermark does not cover an installed snapshot, but the commit index does. */
    private boolean isSynced(RaftLog log, long next) {
        return watermark.covers(next <= log.getLastCommittedIndex() + 1 ? 0 : next);
    }

    /** Returns the number of requests that are waiting for their turn, or executing in it. */
    int size() {
        return requests.get();
    }
}
