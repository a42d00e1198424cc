package io.assent.coordinator.raft;

import java.util.concurrent.atomic.AtomicLong;

/** Tracks whether a replica has caught up with the commit index. One thread at a time may take samples. */
final class CatchUpTracker {

    private final AtomicLong announced = new AtomicLong(-1);
    private long lastTarget = Long.MAX_VALUE;
    private boolean upToDate;
    private boolean caughtUp;

    /** Records a commit index in a leader's message. Ratis limits a follower's own to the entries that it has. */
    void leaderHasCommitted(long index) {
        announced.accumulateAndGet(index, Math::max);
    }

    /** Returns the highest index that is known to be committed, given this replica's own commit index. */
    long target(long committed) {
        return Math.max(committed, announced.get());
    }

    /**
     * Records the replica's current progress.
     *
     * @param followsLeader whether a leader is known and an entry of its term has been applied
     * @return whether the replica has applied all committed entries at least once since startup
     */
    boolean sample(long applied, long committed, boolean followsLeader) {
        // Require two consecutive samples, because the leader becomes known slightly before its commit index does.
        boolean wasUpToDate = upToDate;
        // Under load, a follower is always slightly behind, so it need only reach the target of the previous sample.
        long target = target(committed);
        upToDate = followsLeader && applied >= Math.min(target, lastTarget);
        lastTarget = followsLeader ? target : Long.MAX_VALUE;
        caughtUp |= upToDate && wasUpToDate;
        return caughtUp;
    }
}
