package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStateCodec;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Objects;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * Stores the snapshots of one group, each as a file with an accompanying MD5 checksum file.
 *
 * <p>The snapshot directory must contain nothing else, because Ratis replaces the whole directory when it installs a
 * snapshot from the leader.
 */
final class SnapshotStore {

    private static final int BUFFER_BYTES = 64 * 1024;

    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
    private @Nullable File temporary;

    void open(RaftStorage raftStorage) throws IOException {
        storage.init(raftStorage);
        temporary = raftStorage.getStorageDir().getTmpDir();
    }

    /** Returns the storage object that Ratis uses. */
    StateMachineStorage ratisStorage() {
        return storage;
    }

    /** Returns the newest snapshot, or null if there is none. */
    @Nullable
    SingleFileSnapshotInfo latest() {
        return storage.getLatestSnapshot();
    }

    /** Rescans the directory after Ratis has replaced it, and returns the newest snapshot or null. */
    @Nullable
    SingleFileSnapshotInfo latestInstalled() {
        return storage.loadLatestSnapshot();
    }

    /**
     * Writes a snapshot durably. Once this method returns, the log up to the snapshot may be purged.
     *
     * @param state the state, which must not change during the call
     * @param position the last entry that the snapshot includes
     */
    void write(GroupState state, TermIndex position) throws IOException {
        Path directory = temporaryDirectory();
        Files.createDirectories(directory);
        checkFreeSpace(directory);
        Path partialFile = directory.resolve("snapshot.part");
        try {
            MD5Hash checksum = encode(state, partialFile);
            File file = storage.getSnapshotFile(position.getTerm(), position.getIndex());
            // Write the checksum first: after a crash here, a snapshot without one would not be trusted.
            MD5FileUtil.saveMD5File(file, checksum);
            DurableFiles.moveInto(partialFile, file.toPath());
            storage.updateLatestSnapshot(new SingleFileSnapshotInfo(new FileInfo(file.toPath(), checksum), position));
        } finally {
            Files.deleteIfExists(partialFile);
        }
    }

    /** Writes a snapshot for a group that is not open. Syncs the content, but not the checksum or the directory. */
    static void write(GroupState state, Path file) throws IOException {
        MD5FileUtil.saveMD5File(file.toFile(), encode(state, file));
    }

    private static MD5Hash encode(GroupState state, Path file) throws IOException {
        MessageDigest digest = MD5FileUtil.newMD5();
        try (DataOutputStream out = new DataOutputStream(
                new BufferedOutputStream(new DigestOutputStream(Files.newOutputStream(file), digest), BUFFER_BYTES))) {
            GroupStateCodec.write(state, out);
        }
        DurableFiles.force(file);
        return MD5Hash.newInstance(digest.digest());
    }

    /** Requires free space of twice the previous snapshot's size, so that a snapshot does not fill the disk. */
    private void checkFreeSpace(Path directory) throws IOException {
        SingleFileSnapshotInfo last = latest();
        long needed = last == null ? 0 : 2 * last.getFile().getFileSize();
        long free = Files.getFileStore(directory).getUsableSpace();
        if (free < needed) {
            throw new IOException("A snapshot may need " + needed + " bytes, but only " + free + " are free");
        }
    }

    /**
     * Reads and verifies a snapshot.
     *
     * @throws IOException if the snapshot cannot be read or does not match its checksum
     */
    GroupState read(SingleFileSnapshotInfo snapshot) throws IOException {
        Path file = snapshot.getFile().getPath();
        MD5Hash expected = snapshot.getFile().getFileDigest();
        MessageDigest digest = MD5FileUtil.newMD5();
        GroupState state;
        try (DigestInputStream bytes = new DigestInputStream(Files.newInputStream(file), digest);
                DataInputStream in = new DataInputStream(new BufferedInputStream(bytes, BUFFER_BYTES))) {
            state = GroupStateCodec.read(in);
            in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException | RuntimeException e) {
            throw new IOException("The snapshot " + file + " cannot be read", e);
        }
        MD5Hash checksum = MD5Hash.newInstance(digest.digest());
        if (!checksum.equals(expected)) {
            throw new IOException(
                    "The snapshot " + file + " does not match its checksum: " + checksum + " instead of " + expected);
        }
        return state;
    }

    /**
     * Syncs the files of a snapshot received from the leader. Ratis does not sync them, yet discards the log that the
     * snapshot replaces as soon as it has moved them into place.
     */
    void syncReceived() throws IOException {
        DurableFiles.forceTree(temporaryDirectory());
    }

    private Path temporaryDirectory() {
        return Objects.requireNonNull(temporary, "The snapshot store is not open")
                .toPath();
    }
}
