package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.node.Watermark;
import io.assent.coordinator.raft.SegmentFile.Tail;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies a group's Raft log before Ratis opens it, and removes what a crash has left behind.
 *
 * <p>The log must hold every entry from the latest snapshot to the {@link LogWatermark}. Entries above the watermark
 * were never acknowledged, so the log is cut at the first invalid one. Segments that the snapshot covers are not
 * needed, so they are deleted if a gap follows them. Ratis alone would reject both, and would silently accept a log
 * that has lost its last entries.
 */
final class LogRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

    private final int group;
    private final Path directory;
    private final long afterSnapshot;
    private final OptionalLong watermark;
    private final List<SegmentFile> segments;
    /** The segments that remain: a suffix of {@code segments} without gaps that reaches back to the snapshot. */
    private final List<SegmentFile> retained;

    /**
     * Scans and verifies the log without changing it.
     *
     * @param directory the group's directory
     * @param snapshotIndex the last index in the latest snapshot, or -1 if there is none
     * @throws StartupRefusedException if entries that may have been acknowledged are damaged or missing
     */
    LogRecovery(int group, Path directory, long snapshotIndex) throws IOException {
        this.group = group;
        this.directory = directory;
        this.afterSnapshot = snapshotIndex + 1;
        this.watermark = Watermark.read(directory.resolve(LogWatermark.FILE_NAME));
        this.segments = SegmentFile.scanAll(current());
        this.retained = segments.subList(firstRetained(), segments.size());
        checkEnd();
    }

    private Path current() {
        return directory.resolve("current");
    }

    private int firstRetained() {
        if (segments.isEmpty() || segments.getLast().next() < afterSnapshot) {
            return segments.size(); // A crash after a snapshot was installed, before the old log was purged.
        }
        int first = segments.size() - 1;
        while (first > 0
                && segments.get(first - 1).next() == segments.get(first).first()) {
            first--;
        }
        SegmentFile oldest = segments.get(first);
        if (oldest.first() <= afterSnapshot) {
            return first; // Ratis purges the newest segments first, so a crash can leave a gap before this one.
        }
        if (first > 0 && !segments.get(first - 1).isIntact()) {
            throw damaged(segments.get(first - 1), "later segments follow");
        }
        long missing = first == 0 ? afterSnapshot : segments.get(first - 1).next();
        throw StartupRefusedException.dataLost("Entries are missing from the log of group " + group + ": entry "
                + missing + " should come next, but " + oldest.path() + " begins with entry " + oldest.first()
                + ". A log segment or a snapshot has been lost.");
    }

    private void checkEnd() {
        long acknowledged = watermark.orElse(0);
        boolean lost = Math.max(nextIndex(), afterSnapshot) < acknowledged;
        SegmentFile last = segments.isEmpty() ? null : segments.getLast();
        if (last != null && !last.isIntact() && (last.isOpen() || last.declaredNext() > afterSnapshot)) {
            if (lost) {
                throw damaged(last, "entries up to " + (acknowledged - 1) + " were acknowledged");
            } else if (last.tail() == Tail.DAMAGED) {
                throw damaged(last, "that part of the file had been synced");
            } else if (watermark.isEmpty() && last.tail() != Tail.CUT_OFF) {
                throw damaged(
                        last,
                        "the entry may have been acknowledged, because " + directory.resolve(LogWatermark.FILE_NAME)
                                + " is missing or damaged");
            }
        }
        if (lost) {
            throw StartupRefusedException.dataLost("Entries are missing from the log of group " + group
                    + ": entries up to " + (acknowledged - 1) + " were acknowledged, but "
                    + (last == null
                            ? current() + " contains no log segment."
                            : "the last segment, " + last.path() + ", ends before entry " + last.next() + "."));
        }
    }

    private StartupRefusedException damaged(SegmentFile segment, String evidence) {
        return StartupRefusedException.dataLost("The log of group " + group + " is damaged: " + segment.path()
                + " has no valid entry " + segment.next() + " at byte " + segment.validBytes() + ", and " + evidence
                + ".");
    }

    /** Returns the index after the last entry that remains, or 0 if none remains. */
    long nextIndex() {
        return retained.isEmpty() ? 0 : retained.getLast().next();
    }

    /** Returns whether this replica has ever stored an entry, as far as its files show. */
    boolean hasStoredEntries() {
        return watermark.orElse(0) > 0 || segments.stream().anyMatch(segment -> segment.next() > segment.first());
    }

    /** Returns whether an entry remains in the log. */
    boolean contains(long index) {
        return !retained.isEmpty() && index >= retained.getFirst().first() && index < nextIndex();
    }

    /** Returns the highest term in the log, or 0 if it is empty. */
    long lastTerm() {
        return retained.stream().mapToLong(SegmentFile::lastTerm).max().orElse(0);
    }

    /** Returns the remaining entries that list the group's members, in log order. */
    List<LogEntryProto> configurations() {
        return retained.stream()
                .flatMap(segment -> segment.configurations().stream())
                .toList();
    }

    /**
     * Removes what a crash has left behind, and syncs the rest. Ratis acknowledges the entries that it finds at startup
     * without syncing them. A crash during the repair leaves a log that is repaired in the same way.
     */
    void repair() throws IOException {
        for (SegmentFile obsolete : segments.subList(0, segments.size() - retained.size())) {
            LOG.warn("Deleting a log segment that the snapshot replaces: group={} file={}", group, obsolete.path());
            Files.delete(obsolete.path());
        }
        for (SegmentFile segment : retained) {
            if (!segment.isIntact()) {
                LOG.warn(
                        "Discarding an interrupted write to the log: group={} file={} offset={} index={}",
                        group,
                        segment.path(),
                        segment.validBytes(),
                        segment.next());
            }
            segment.repair(segment.equals(retained.getLast()));
        }
        DurableFiles.forceDirectory(current());
    }
}
