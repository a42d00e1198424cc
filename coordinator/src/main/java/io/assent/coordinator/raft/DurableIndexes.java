package io.assent.coordinator.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the two files that Assent keeps beside a Ratis log: the {@link LogWatermark}, which records how far the log is
 * synced, and the {@link CommitRecord}, which records how far it is applied.
 */
final class DurableIndexes {

    private static final Logger LOG = LoggerFactory.getLogger(DurableIndexes.class);

    private final int group;
    private final LogWatermark watermark = new LogWatermark();
    private volatile Optional<CommitRecord> commits = Optional.empty();

    DurableIndexes(int group) {
        this.group = group;
    }

    /** Opens both files in a group's directory. All entries below {@code nextIndex} must be on disk. */
    void open(Path directory, long nextIndex) throws IOException {
        watermark.open(directory, nextIndex);
        commits = Optional.of(new CommitRecord(directory, nextIndex));
    }

    /** Gives Ratis the commit index from before the restart, so that it replays the log without a leader. */
    void restoreCommitIndex(RaftServer.Division division) {
        commits.ifPresent(record -> division.getRaftLog().updateCommitIndex(record.recoveredIndex(), 0, false));
    }

    void recordApplied(long index) {
        commits.ifPresent(record -> record.applied(index));
    }

    LogWatermark watermark() {
        return watermark;
    }

    /** Returns the commit record, or empty if the files have not been opened. */
    Optional<CommitRecord> commitRecord() {
        return commits;
    }

    void close() {
        commits.ifPresent(CommitRecord::close);
        try {
            watermark.close();
        } catch (IOException e) {
            LOG.warn("Failed to close the watermark of the log: group={}", group, e);
        }
    }
}
