package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.store.BufferedFacts;
import io.assent.coordinator.store.Checkpoint;
import io.assent.coordinator.store.DiskFacts;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStateCodec;
import io.assent.protocol.state.RetainedFacts;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/**
 * A group's state together with the store that holds its outcomes and keys. Loads both from a snapshot, and writes them
 * to one.
 *
 * <p>One thread at a time may call {@link #capture}, {@link #flush}, {@link #write} and {@link #reclaim}.
 */
final class GroupStore implements AutoCloseable {

    private static final int BUFFER_BYTES = 64 * 1024;

    private final DiskFacts disk;
    private final BufferedFacts buffered;
    private final GroupState state;

    /** The state without its facts, as it was after the entry at the given position. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared or modified.
    record Capture(TermIndex position, byte[] state) {}

    private GroupStore(DiskFacts disk, byte[] encodedState) throws IOException {
        this.disk = disk;
        this.buffered = new BufferedFacts(disk);
        this.state = decode(encodedState, buffered);
        disk.forgetImported(state.cluster().homes());
        disk.forget(state.horizon());
    }

    /**
     * Loads a snapshot.
     *
     * @param group the number of the group, if there is no snapshot
     * @param snapshot the snapshot, or null for an empty group
     * @param directory the working directory of the store, whose previous content is deleted
     * @throws IOException if the snapshot is damaged or the store cannot be created
     */
    static GroupStore load(int group, @Nullable Snapshot snapshot, Path directory, DiskFacts.Settings settings)
            throws IOException {
        Checkpoint checkpoint = snapshot == null ? null : snapshot.checkpoint();
        if (checkpoint != null) {
            checkpoint.verify();
        } else if (snapshot != null) {
            snapshot.files().getFirst().verify(snapshot.directory());
        }
        DiskFacts disk = DiskFacts.create(directory, checkpoint, settings);
        try {
            if (checkpoint != null) {
                return new GroupStore(disk, checkpoint.state());
            }
            GroupState loaded = snapshot == null ? new GroupState(group) : readFile(snapshot.path(), disk);
            return new GroupStore(disk, GroupStateCodec.encodeWithoutFacts(loaded));
        } catch (IOException | RuntimeException e) {
            disk.close();
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Streams the facts to disk, so that a file of any size can be loaded. */
    private static GroupState readFile(Path file, DiskFacts disk) throws IOException {
        try (DataInputStream in =
                new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES))) {
            return GroupStateCodec.read(in, disk);
        }
    }

    private static GroupState decode(byte[] encodedState, RetainedFacts facts) throws IOException {
        return GroupStateCodec.read(new DataInputStream(new ByteArrayInputStream(encodedState)), facts);
    }

    GroupState state() {
        return state;
    }

    BufferedFacts buffer() {
        return buffered;
    }

    /** Returns the size of the store on disk in bytes. */
    long size() {
        return disk.size();
    }

    /** Captures the state in the heap. No entry may be applied meanwhile, and {@link #flush} must follow. */
    Capture capture(TermIndex position) {
        buffered.freeze();
        return new Capture(position, GroupStateCodec.encodeWithoutFacts(state));
    }

    /** Moves the captured facts from the heap to the store. Entries may be applied meanwhile. */
    void flush() {
        buffered.flush();
    }

    /**
     * Writes and syncs a snapshot of the last capture, which must have been flushed. Entries may be applied meanwhile.
     *
     * @param directory a directory for the snapshot, whose previous content is deleted
     * @return the path of the snapshot
     */
    Path write(Capture capture, Path directory) throws IOException {
        FileSystemUtils.deleteRecursively(directory);
        DurableFiles.createDirectories(directory);
        TermIndex position = capture.position();
        Path path = directory.resolve(Snapshot.nameOf(position, true));
        disk.checkpoint(path, position.getTerm(), position.getIndex(), capture.state());
        return path;
    }

    /** Deletes some expired facts from disk, and returns whether more remain. */
    boolean reclaim() {
        return disk.reclaim();
    }

    @Override
    public void close() {
        disk.close();
    }
}
