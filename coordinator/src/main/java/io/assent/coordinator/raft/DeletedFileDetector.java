package io.assent.coordinator.raft;

import io.assent.coordinator.node.StartupRefusedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Notices that the files of a running replica have been deleted. Writes to those that are open would still succeed. */
final class DeletedFileDetector {

    /** A listing can miss a segment that is being renamed. */
    private static final int LISTINGS = 3;

    private static final Duration SETTLING_TIME = Duration.ofSeconds(1);

    private DeletedFileDetector() {}

    /** Returns why the node must stop, after saving what it can. */
    static Optional<String> check(GroupLog log, Path dataDir) {
        CommitRecord record = log.commitRecord().orElse(null);
        if (record == null) {
            return Optional.empty();
        }
        Path segments = GroupFiles.in(DataDirectory.groupsDirectoryOf(dataDir), log.group())
                .directory()
                .resolve("current");
        boolean gap = IntStream.range(0, LISTINGS).allMatch(attempt -> lacksEntries(log, segments));
        if (record.isDetached()) {
            return Optional.of("The data in " + dataDir + " was deleted, moved or replaced while the node was running."
                    + " A copy lacks the latest entries, so do not start from one. "
                    + StartupRefusedException.JOIN_ANEW);
        }
        return gap && record.isOpen()
                ? Optional.of(
                        "A log segment in " + segments + " was deleted while the node was running. " + rescue(log))
                : Optional.empty();
    }

    /** The snapshot is read last, because a purge or an installation deletes only segments that it includes. */
    private static boolean lacksEntries(GroupLog log, Path segments) {
        long applied = log.appliedIndex();
        NavigableMap<Long, Long> ranges;
        try {
            ranges = SegmentFile.ranges(segments);
        } catch (IOException | UncheckedIOException e) {
            return false;
        }
        if (!log.machine().getLifeCycleState().isRunning()) {
            return false;
        }
        Snapshot snapshot = log.machine().snapshots().getLatestSnapshot();
        long next = snapshot == null ? 0 : snapshot.getIndex() + 1;
        for (Map.Entry<Long, Long> range : ranges.entrySet()) {
            next = range.getKey() <= next ? Math.max(next, range.getValue()) : next;
        }
        return next <= applied;
    }

    /** The applied state still has the effect of every deleted entry. */
    private static String rescue(GroupLog log) {
        log.setAccepting(false);
        LockSupport.parkNanos(SETTLING_TIME.toNanos());
        try {
            log.machine().takeSnapshotNow();
            return "Its entries have been saved in a snapshot. Restart the node, and do not"
                    + " delete files in its data directory.";
        } catch (IOException e) {
            return "Its entries could not be saved: " + e + ". " + StartupRefusedException.JOIN_ANEW;
        }
    }
}
