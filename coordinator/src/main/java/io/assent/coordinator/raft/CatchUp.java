package io.assent.coordinator.raft;

import java.util.concurrent.TimeUnit;

/**
 * Tracks whether a replica has caught up with the commit index, and detects when it stops applying entries. Not
 * thread-safe.
 */
final class CatchUp {

    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(10);

    private long lastApplied = -1;
    private long movedAt = System.nanoTime();
    private boolean stuck;
    private boolean level;
    private boolean caughtUp;

    /**
     * Records the replica's current progress.
     *
     * @param follows whether a leader is known and an entry of its term has been applied
     * @return whether the replica has applied all committed entries at least once since startup
     */
    boolean look(long applied, long committed, boolean follows) {
        long now = System.nanoTime();
        if (applied != lastApplied || applied >= committed) {
            lastApplied = applied;
            movedAt = now;
        }
        stuck = now - movedAt > STUCK_NANOS;
        if (stuck) {
            movedAt = now;
        }
        // Require two consecutive samples, because the leader becomes known slightly before its commit index does.
        boolean levelBefore = level;
        level = follows && applied >= committed;
        caughtUp |= level && levelBefore;
        return caughtUp;
    }

    /** Returns whether the last sample found committed entries waiting and no progress for a long time. */
    boolean isStuck() {
        return stuck;
    }
}
