package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.store.StoredFile;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.FileSystemUtils;

/**
 * Manages the directory that holds the snapshots of one group.
 *
 * <p>To install a snapshot from the leader, Ratis receives it into a temporary directory, renames the snapshot
 * directory aside, and renames the received one into its place. This class completes or undoes what a crash leaves of
 * that, and syncs what Ratis does not.
 */
final class SnapshotStore implements StateMachineStorage {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStore.class);

    /** The time without progress after which a partly received snapshot is deleted. */
    private static final Duration ABANDONED_AFTER = Duration.ofMinutes(10);

    /** A disk that writes 4 MB per second syncs this in half of the time that the leader allows for a chunk. */
    private static final long MAX_UNSYNCED_BYTES = 16 << 20;

    private final Path root;
    private final Path directory;
    private final Path received;

    /** The snapshots that Ratis may have seen, oldest first. */
    private final List<Snapshot> published = new ArrayList<>();

    private volatile @Nullable Snapshot latest;
    private boolean installing;
    private long unsyncedBytes;

    /** Creates a store in the directory in which Ratis keeps the group. */
    SnapshotStore(Path root) {
        this.root = root;
        this.directory = root.resolve("sm");
        this.received = root.resolve("tmp");
    }

    /**
     * Cleans up after a crash and finds the latest snapshot.
     *
     * @throws IOException if the latest snapshot is missing or its checksums cannot be read
     */
    synchronized void open() throws IOException {
        DurableFiles.createDirectories(directory);
        for (Path displaced : list(root, "sm.tmp")) {
            if (snapshotsIn(directory).isEmpty()) {
                FileSystemUtils.deleteRecursively(directory);
                DurableFiles.moveInto(displaced, directory);
                LOG.info(
                        "Restored the snapshots that an interrupted installation had moved aside: directory={}",
                        directory);
            } else {
                FileSystemUtils.deleteRecursively(displaced);
            }
        }
        for (Path leftover : list(received, "")) {
            FileSystemUtils.deleteRecursively(leftover);
        }
        FileSystemUtils.deleteRecursively(stagingDirectory());
        scan();
    }

    private void scan() throws IOException {
        List<Path> found = snapshotsIn(directory);
        long index = found.isEmpty() ? RaftLog.INVALID_LOG_INDEX : indexOf(found.getLast());
        long expected = recordedIndex();
        if (index < expected) {
            throw new IOException("the snapshot at log index " + expected + " is missing");
        }
        published.clear();
        if (!found.isEmpty()) {
            add(Snapshot.at(found.getLast()));
        }
    }

    /** Records the index outside the snapshot directory, so that the loss of the latest snapshot is detected. */
    private void add(Snapshot snapshot) throws IOException {
        if (snapshot.getIndex() != recordedIndex()) {
            DurableFiles.write(indexFile(), snapshot.getIndex() + "\n");
        }
        published.add(snapshot);
        latest = snapshot;
    }

    /** Returns the recorded index of the latest snapshot. A missing or damaged record proves nothing, and is ignored. */
    private long recordedIndex() throws IOException {
        String text = Files.exists(indexFile()) ? Files.readString(indexFile(), StandardCharsets.ISO_8859_1) : "";
        return text.matches("[0-9]{1,18}\n") ? Long.parseLong(text.strip()) : RaftLog.INVALID_LOG_INDEX;
    }

    private Path indexFile() {
        return root.resolve("snapshot-index");
    }

    Path directory() {
        return directory;
    }

    /** Returns the directory in which a snapshot is written before it is published. */
    Path stagingDirectory() {
        return root.resolve("snapshot.part");
    }

    /**
     * Moves a synced snapshot into place. Once this method returns, the log up to the snapshot may be purged.
     *
     * @throws IOException if it fails, or if a snapshot from the leader is being installed
     */
    synchronized Snapshot publish(Path staged) throws IOException {
        if (installing) {
            throw new IOException("A snapshot from the leader is being installed");
        }
        Path target = DurableFiles.createDirectories(directory).resolve(staged.getFileName());
        DurableFiles.moveInto(staged, target);
        Snapshot snapshot = Snapshot.at(target);
        add(snapshot);
        return snapshot;
    }

    /** Returns the index of the oldest snapshot that is being transferred, or {@link Long#MAX_VALUE} if none is. */
    synchronized long oldestInTransfer(long nanoTime) {
        return published.stream()
                .filter(snapshot -> snapshot.isInTransfer(nanoTime))
                .mapToLong(Snapshot::getIndex)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Fails if the latest snapshot is being sent and lacks a file or a part of one. Ratis would only retry. */
    synchronized void verifyTransfer(long nanoTime) throws IOException {
        Snapshot snapshot = latest;
        if (!installing && snapshot != null && snapshot.isInTransfer(nanoTime)) {
            for (StoredFile file : snapshot.files()) {
                file.verifySize(snapshot.directory());
            }
        }
    }

    /** Returns a file of the latest snapshot that has been deleted, without which the node could not start again. */
    synchronized Optional<Path> findDeletedFile() {
        Snapshot snapshot = latest;
        return installing || snapshot == null
                ? Optional.empty()
                : snapshot.files().stream()
                        .filter(file -> file.size() > 0)
                        .map(file -> snapshot.directory().resolve(file.name()))
                        .filter(Files::notExists)
                        .findFirst();
    }

    /** Deletes all snapshots except the given number of latest ones and those that are being transferred. */
    synchronized void deleteOld(int retained, long nanoTime) throws IOException {
        if (installing) {
            return;
        }
        List<Path> all = snapshotsIn(directory);
        for (Path old : all.subList(0, Math.max(0, all.size() - retained))) {
            if (published.stream()
                    .noneMatch(snapshot -> snapshot.path().equals(old) && snapshot.isInTransfer(nanoTime))) {
                published.removeIf(snapshot -> snapshot.path().equals(old));
                FileSystemUtils.deleteRecursively(old);
                Files.deleteIfExists(Snapshot.checksumFileOf(old));
            }
        }
    }

    /** Deletes what failed transfers have left behind. Only the most recently written one can still be running. */
    synchronized void deleteAbandonedTransfers(Instant now) throws IOException {
        if (installing) {
            return;
        }
        Map<Path, Instant> written = new HashMap<>();
        for (Path transfer : list(received, "snapshot-")) {
            written.put(transfer, Instant.ofEpochMilli(lastWrite(transfer.toFile())));
        }
        for (Map.Entry<Path, Instant> transfer : written.entrySet()) {
            Instant last = transfer.getValue();
            if (last.isBefore(Collections.max(written.values())) || last.isBefore(now.minus(ABANDONED_AFTER))) {
                FileSystemUtils.deleteRecursively(transfer.getKey());
            }
        }
    }

    /** Tolerates files that a running transfer renames meanwhile. */
    private static long lastWrite(File tree) {
        return Stream.ofNullable(tree.listFiles())
                .flatMap(Stream::of)
                .mapToLong(SnapshotStore::lastWrite)
                .reduce(tree.lastModified(), Math::max);
    }

    /** Syncs a snapshot as it arrives. Syncing gigabytes at its end would exceed the timeout of the last chunk. */
    synchronized void beforeChunk(long bytes) throws IOException {
        unsyncedBytes += bytes;
        if (unsyncedBytes > MAX_UNSYNCED_BYTES && Files.isDirectory(received)) {
            DurableFiles.forceTree(received);
            unsyncedBytes = 0;
        }
    }

    /** Syncs a received snapshot, and stops changing the directory that Ratis is about to replace. */
    synchronized void beginInstallation() throws IOException {
        installing = true;
        DurableFiles.forceTree(received);
    }

    /** Syncs the replaced directory, and returns the installed snapshot. */
    synchronized Snapshot finishInstallation() throws IOException {
        DurableFiles.forceDirectory(root);
        scan();
        installing = false;
        if (published.isEmpty()) {
            throw new IOException("The installed snapshot is missing");
        }
        return published.getLast();
    }

    /** Returns the paths of the snapshots in a directory, oldest first. */
    private static List<Path> snapshotsIn(Path parent) throws IOException {
        return list(parent, "").stream()
                .filter(path -> Snapshot.positionOf(path) != null)
                .sorted(Comparator.comparingLong(SnapshotStore::indexOf))
                .toList();
    }

    private static long indexOf(Path snapshot) {
        return Objects.requireNonNull(Snapshot.positionOf(snapshot)).getIndex();
    }

    private static List<Path> list(Path parent, String prefix) throws IOException {
        if (!Files.isDirectory(parent)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(parent)) {
            return paths.filter(path -> String.valueOf(path.getFileName()).startsWith(prefix))
                    .toList();
        }
    }

    @Override
    public @Nullable Snapshot getLatestSnapshot() {
        return latest;
    }

    @Override
    public void init(RaftStorage storage) {}

    @Override
    public void format() {}

    /** Does nothing, because {@link SnapshotWriter} deletes old snapshots. */
    @Override
    public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {}
}
