package io.assent.coordinator.raft;

import java.util.List;

/**
 * Detects that a group has work but commits nothing, and decides when its leader should make way.
 *
 * <p>Ratis deposes a leader only if a majority stops responding. It keeps one whose own disk has stalled, that rejects
 * every write, or whose senders are stuck. A new term resets all of that. The watch counts samples instead of measuring
 * time, so a pause of the whole process counts as a single one. One thread at a time may take samples.
 */
final class CommitWatch {

    static final long SAMPLE_INTERVAL_MILLIS = 100;

    /** The samples without a commit after which the group counts as stalled, which take three seconds. */
    static final int STALL_SAMPLES = 30;

    /** The election timeouts for which a leader waits for its own disk, although the others could commit without it. */
    static final int DISK_PATIENCE = 3;

    /** The election timeouts for which a leader waits for any progress. */
    static final int PATIENCE = 10;

    private final Plateau commits = new Plateau();
    private final Plateau flushes = new Plateau();
    private final Plateau replication = new Plateau();
    private long batches;
    private volatile boolean stalled;

    enum Remedy {
        NONE,
        TRANSFER_LEADERSHIP,
        STEP_DOWN
    }

    /**
     * The progress of a replica.
     *
     * @param batches the number of batches that it has been asked to append
     */
    record Sample(long lastIndex, long flushIndex, long commitIndex, long batches) {}

    /**
     * The progress of a leader's followers.
     *
     * @param matchIndexes one for each other voter, in any order
     * @param chunks the number of snapshot chunks that they have stored
     */
    record Followers(List<Long> matchIndexes, long chunks) {

        static final Followers NONE = new Followers(List.of(), 0);

        /** Returns the highest index that this many followers have, or -1. */
        long matchedBy(int count) {
            return count > matchIndexes.size()
                    ? -1
                    : matchIndexes.stream().sorted().toList().get(matchIndexes.size() - count);
        }

        int majority() {
            return (matchIndexes.size() + 1) / 2 + 1;
        }
    }

    /** Returns whether entries or batches have been waiting for several seconds, in which nothing has committed. */
    boolean isStalled() {
        return stalled;
    }

    /**
     * Records a sample, and returns what the replica should do.
     *
     * @param followers {@link Followers#NONE} unless the replica leads other voters
     */
    Remedy sample(Sample own, Followers followers, long electionTimeoutMillis) {
        // A leader that rejects every batch has no uncommitted entry.
        boolean busy = own.commitIndex() < own.lastIndex() || own.batches() != batches;
        batches = own.batches();
        stalled = commits.extend(busy, own.commitIndex()) >= STALL_SAMPLES;

        boolean leads = !followers.matchIndexes().isEmpty();
        long timeout = Math.ceilDiv(electionTimeoutMillis, SAMPLE_INTERVAL_MILLIS);
        boolean overtaken = leads && followers.matchedBy(followers.majority()) > own.flushIndex();
        if (flushes.extend(overtaken, own.flushIndex()) >= DISK_PATIENCE * timeout) {
            flushes.restart();
            return Remedy.TRANSFER_LEADERSHIP;
        }
        // A follower that the majority needs may take minutes to catch up, and a new term would restart a transfer.
        long progress =
                leads ? own.commitIndex() + followers.matchedBy(followers.majority() - 1) + followers.chunks() : 0;
        if (replication.extend(leads && busy, progress) >= PATIENCE * timeout) {
            replication.restart();
            return Remedy.STEP_DOWN;
        }
        return Remedy.NONE;
    }

    /** Counts the consecutive samples in which a value should have changed, but has not. */
    private static final class Plateau {

        private long value;
        private long length;

        long extend(boolean changeExpected, long current) {
            length = changeExpected && current == value ? length + 1 : 0;
            value = current;
            return length;
        }

        void restart() {
            length = 0;
        }
    }
}
