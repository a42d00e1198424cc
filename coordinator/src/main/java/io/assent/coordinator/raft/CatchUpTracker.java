package io.assent.coordinator.raft;

import java.util.concurrent.TimeUnit;

/**
 * Tracks whether a replica has caught up with the commit index, and detects when it stops applying entries. Not
 * thread-safe.
 */
final class CatchUpTracker {

    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(10);

    private long lastApplied = -1;
    private long lastProgressAt = System.nanoTime();
    private boolean stuck;
    private boolean upToDate;
    private boolean caughtUp;

    /**
     * Records the replica's current progress.
     *
     * @param followsLeader whether a leader is known and an entry of its term has been applied
     * @return whether the replica has applied all committed entries at least once since startup
     */
    boolean sample(long applied, long committed, boolean followsLeader) {
        long now = System.nanoTime();
        if (applied != lastApplied || applied >= committed) {
            lastApplied = applied;
            lastProgressAt = now;
        }
        stuck = now - lastProgressAt > STUCK_NANOS;
        if (stuck) {
            lastProgressAt = now;
        }
        // Require two consecutive samples, because the leader becomes known slightly before its commit index does.
        boolean wasUpToDate = upToDate;
        upToDate = followsLeader && applied >= committed;
        caughtUp |= upToDate && wasUpToDate;
        return caughtUp;
    }

    /** Returns whether the last sample found committed entries waiting and no progress for a long time. */
    boolean isStuck() {
        return stuck;
    }
}
