package io.assent.coordinator.raft;

import java.io.IOException;
import java.time.Instant;
import org.apache.ratis.server.raftlog.RaftLog;

/** Deletes a group's old snapshots and abandoned transfers, and purges its log. Confined to the snapshot thread. */
final class SnapshotCleaner {

    private final SnapshotStore snapshots;
    private final PurgeableLog log;
    private final int retained;
    private final LogPurgePolicy purge = new LogPurgePolicy();

    /** The log that the snapshots replace. */
    interface PurgeableLog {

        /** Returns the index that every member of the group is known to have committed. */
        long replicatedIndex() throws IOException;

        /** Purges the log up to an entry that a durable snapshot includes. */
        void purgeLog(long index) throws IOException;
    }

    SnapshotCleaner(SnapshotStore snapshots, PurgeableLog log, int retained) {
        this.snapshots = snapshots;
        this.log = log;
        this.retained = retained;
    }

    void run() throws IOException {
        long now = System.nanoTime();
        snapshots.deleteOld(retained, now);
        snapshots.deleteAbandonedTransfers(Instant.now());
        Snapshot latest = snapshots.getLatestSnapshot();
        if (latest != null) {
            long index = purge.advance(
                    latest.getIndex(), latest.size(), log.replicatedIndex(), snapshots.oldestInTransfer(now), now);
            if (index != RaftLog.INVALID_LOG_INDEX) {
                log.purgeLog(index);
            }
        }
    }
}
