package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the size that is reported for the files of a replica. */
class ReplicaFootprintTest {

    @TempDir
    Path data;

    @Test
    void countsOnlyTheLatestSnapshotAndTheLogAfterIt() throws IOException {
        write("sm/checkpoint.1_9/1.sst", 5_000);
        write("sm/checkpoint.1_20/1.sst", 100);
        write("current/log_0-20", 5_000);
        write("current/log_21-30", 20);
        write("current/log_inprogress_31", 3);
        write("current/raft-meta", 5_000);

        assertThat(new ReplicaFootprint(data).bytesOf(0)).isEqualTo(123);
    }

    @Test
    void growsWhileASnapshotArrives() throws IOException {
        assertThat(new ReplicaFootprint(data).bytesOf(0)).isZero();
        write("tmp/snapshot-a/checkpoint.1_20/1.sst", 70);

        assertThat(new ReplicaFootprint(data).bytesOf(0)).isEqualTo(70);
    }

    private void write(String name, int bytes) throws IOException {
        Path file =
                DataDirectory.groupsDirectoryOf(data).resolve(GroupIds.idOf(0).getUuid() + "/" + name);
        Files.createDirectories(file.getParent());
        Files.write(file, new byte[bytes]);
    }
}
