package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the snapshot directory in the states that an interrupted installation or transfer leaves behind. */
class SnapshotStoreTest {

    @TempDir
    private Path root;

    private SnapshotStore open() throws IOException {
        SnapshotStore store = new SnapshotStore(root);
        store.open();
        return store;
    }

    private static Path write(Path directory, long index) throws IOException {
        Path file = Files.createDirectories(directory).resolve(Snapshot.nameOf(TermIndex.valueOf(1, index), false));
        MD5FileUtil.computeAndSaveMd5ForFile(Files.writeString(file, "content").toFile());
        return file;
    }

    /** A single file is cheaper than a checkpoint, but its checksum does not move with it. */
    private Snapshot publish(SnapshotStore store, long index) throws IOException {
        Path staged = write(store.stagingDirectory(), index);
        Path checksum = Snapshot.checksumFileOf(staged);
        Files.move(checksum, Files.createDirectories(root.resolve("sm")).resolve(checksum.getFileName()));
        return store.publish(staged);
    }

    @Test
    void aKillBetweenTheTwoRenamesOfAnInstallationKeepsTheOldSnapshot() throws IOException {
        publish(open(), 10);
        write(root.resolve("tmp/snapshot-1"), 20);
        Files.move(root.resolve("sm"), root.resolve("sm.tmp20261226"));

        assertThat(open().getLatestSnapshot().getIndex()).isEqualTo(10);
        assertThat(root.resolve("tmp")).isEmptyDirectory();
    }

    @Test
    void aKillAfterBothRenamesKeepsTheNewSnapshotAndDeletesTheOldOne() throws IOException {
        publish(open(), 10);
        Files.move(root.resolve("sm"), root.resolve("sm.tmp20261226"));
        write(root.resolve("sm"), 20);

        assertThat(open().getLatestSnapshot().getIndex()).isEqualTo(20);
        assertThat(root.resolve("sm.tmp20261226")).doesNotExist();
    }

    @Test
    void openingFailsIfTheLatestSnapshotIsMissingEvenIfAnOlderSnapshotExists() throws IOException {
        SnapshotStore store = open();
        publish(store, 10);
        Files.delete(publish(store, 20).path());

        assertThatIOException().isThrownBy(this::open).withMessage("the snapshot at log index 20 is missing");
    }

    @Test
    void publishingASnapshotFailsWhileAnotherIsBeingInstalled() throws IOException {
        SnapshotStore store = open();
        store.beginInstallation();

        assertThatIOException().isThrownBy(() -> publish(store, 10));
        assertThat(store.getLatestSnapshot()).isNull();
    }

    @Test
    void aSnapshotIsRetainedWhileItIsTransferred() throws IOException {
        SnapshotStore store = open();
        Snapshot transferred = publish(store, 10);
        Snapshot idle = publish(store, 20);
        publish(store, 30);
        publish(store, 40);
        long now = System.nanoTime();
        assertThat(transferred.getFiles()).hasSize(1);

        store.deleteOld(2, now);

        assertThat(transferred.path()).exists();
        assertThat(idle.path()).doesNotExist();
        assertThat(store.oldestInTransfer(now)).isEqualTo(10);

        store.deleteOld(2, now + TimeUnit.DAYS.toNanos(1));
        assertThat(root.resolve("sm").toFile().list())
                .containsExactlyInAnyOrder("snapshot.1_30", "snapshot.1_30.md5", "snapshot.1_40", "snapshot.1_40.md5");
    }

    @Test
    void failedTransfersAreDeletedWhileTheNodeRuns() throws IOException {
        SnapshotStore store = open();
        Path failed = Files.createDirectories(root.resolve("tmp/snapshot-1"));
        Path running = write(root.resolve("tmp/snapshot-2"), 20);
        Instant now = Files.getLastModifiedTime(running).toInstant();
        Files.setLastModifiedTime(failed, FileTime.from(now.minusSeconds(5)));

        store.deleteAbandonedTransfers(now);
        assertThat(failed).doesNotExist();
        assertThat(running).exists();

        store.deleteAbandonedTransfers(now.plus(Duration.ofDays(1)));
        assertThat(root.resolve("tmp")).isEmptyDirectory();
    }
}
