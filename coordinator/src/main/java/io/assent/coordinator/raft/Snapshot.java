package io.assent.coordinator.raft;

import io.assent.coordinator.store.Checkpoint;
import io.assent.coordinator.store.StoredFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a group on disk: a {@link Checkpoint}, or a single file that was written at cluster version 0.
 *
 * <p>Ratis opens the files of a transfer one by one and does not report when the transfer ends. It does call {@link
 * #getFiles} for every chunk, from which {@link #isInTransfer} concludes that the snapshot is still needed.
 */
final class Snapshot implements SnapshotInfo {

    private static final Pattern NAME = Pattern.compile("(snapshot|checkpoint)\\.(\\d{1,18})_(\\d{1,18})");
    private static final long MIN_HOLD_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long MAX_HOLD_NANOS = TimeUnit.MINUTES.toNanos(30);

    private final Path path;
    private final TermIndex position;
    private final @Nullable Checkpoint checkpoint;
    private final List<StoredFile> files;
    private final List<FileInfo> ratisFiles;
    private long firstUse;
    private long lastUse;
    private boolean used;

    private Snapshot(Path path, TermIndex position, @Nullable Checkpoint checkpoint, List<StoredFile> files) {
        this.path = path;
        this.position = position;
        this.checkpoint = checkpoint;
        this.files = files;
        this.ratisFiles = files.stream()
                .map(file -> new FileInfo(
                        directory().resolve(file.name()),
                        MD5Hash.newInstance(HexFormat.of().parseHex(file.md5()))))
                .toList();
    }

    /**
     * Reads the checksums of the snapshot at the given path, without verifying its content.
     *
     * @throws IOException if they are missing or damaged
     */
    static Snapshot at(Path path) throws IOException {
        TermIndex position = Objects.requireNonNull(positionOf(path), "Not the name of a snapshot");
        if (Files.isDirectory(path)) {
            Checkpoint checkpoint = Checkpoint.read(path);
            if (!position.equals(TermIndex.valueOf(checkpoint.term(), checkpoint.index()))) {
                throw new IOException("its manifest belongs to another checkpoint");
            }
            return new Snapshot(path, position, checkpoint, checkpoint.files());
        }
        MD5Hash checksum = MD5FileUtil.readStoredMd5ForFile(path.toFile());
        if (checksum == null) {
            throw new IOException("its checksum file is missing");
        }
        String name = String.valueOf(path.getFileName());
        return new Snapshot(path, position, null, List.of(new StoredFile(name, Files.size(path), checksum.toString())));
    }

    static String nameOf(TermIndex position, boolean checkpoint) {
        return (checkpoint ? "checkpoint." : "snapshot.") + position.getTerm() + "_" + position.getIndex();
    }

    /** Returns the log position in a snapshot's name, or null if the path does not name a snapshot. */
    static @Nullable TermIndex positionOf(Path path) {
        Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
        return name.matches() ? TermIndex.valueOf(Long.parseLong(name.group(2)), Long.parseLong(name.group(3))) : null;
    }

    /** Returns the file that holds the checksum of a single-file snapshot. */
    static Path checksumFileOf(Path snapshot) {
        return MD5FileUtil.getDigestFileForFile(snapshot.toFile()).toPath();
    }

    Path path() {
        return path;
    }

    /** Returns the directory that contains the {@link #files}. */
    Path directory() {
        return checkpoint != null ? path : Objects.requireNonNull(path.getParent());
    }

    /** Returns the checkpoint, or null if this snapshot is a single file. */
    @Nullable
    Checkpoint checkpoint() {
        return checkpoint;
    }

    List<StoredFile> files() {
        return files;
    }

    long size() {
        return files.stream().mapToLong(StoredFile::size).sum();
    }

    /**
     * Returns whether a follower may still need this snapshot or the log after it. After the last chunk, the follower
     * gets the minimum hold time plus the duration of the transfer to fetch that log, up to the maximum hold time.
     */
    synchronized boolean isInTransfer(long nanoTime) {
        return used && nanoTime - lastUse < Math.min(MIN_HOLD_NANOS + lastUse - firstUse, MAX_HOLD_NANOS);
    }

    @Override
    public synchronized List<FileInfo> getFiles() {
        long now = System.nanoTime();
        if (!isInTransfer(now)) {
            firstUse = now;
        }
        lastUse = now;
        used = true;
        return ratisFiles;
    }

    @Override
    public TermIndex getTermIndex() {
        return position;
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
