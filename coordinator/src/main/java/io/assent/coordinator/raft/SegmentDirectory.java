package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Makes the names of a log's segments durable. Ratis syncs the content of a segment but never its directory, so a power
 * failure could remove a new segment together with its acknowledged entries.
 *
 * <p>Ratis does not report a new segment. However, it renames or deletes the open segment before it creates the next
 * one. The directory therefore needs no sync for as long as the segment that was open at the last sync still exists.
 * Only a truncation can lead to a second segment of the same name.
 *
 * <p>This class is confined to the log's worker thread, which is also the only one that changes the segments.
 */
final class SegmentDirectory {

    private final Path directory;
    /** The open segment whose name is durable, or null if there is none. */
    private @Nullable Path synced;

    SegmentDirectory(Path directory) {
        this.directory = directory;
    }

    /** Syncs the directory if Ratis has started a segment since the last sync. */
    void syncIfRolled() throws IOException {
        if (synced == null || !Files.exists(synced)) {
            sync();
        }
    }

    /** Syncs the directory, and with it every creation, rename and deletion of a segment. */
    void sync() throws IOException {
        synced = null;
        try {
            DurableFiles.forceDirectory(directory);
        } catch (NoSuchFileException e) {
            return; // DeletedFileDetector stops the node, and reports what the operator must do.
        }
        synced = SegmentFile.findOpen(directory).orElse(null);
    }
}
