package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the calculation of the disk space that a node keeps in reserve. */
class DiskSpaceTest {

    private static final long MB = 1024 * 1024;

    @TempDir
    private Path directory;

    @Test
    void theReserveIncludesRoomForACompactionOfTheStore() throws IOException {
        DiskSpace space = new DiskSpace(
                directory, LogCluster.properties(Map.of("space.low", "10MB")).space());

        space.check(7 * MB);
        assertThat(space.reserveBytes()).isEqualTo(17 * MB);

        space.check(20_000 * MB);
        assertThat(space.reserveBytes()).isEqualTo(522 * MB);
    }
}
