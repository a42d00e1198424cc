package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.assent.coordinator.node.StartupRefusedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the remedy for a damaged marker file. */
class NodeMarkerTest {

    @Test
    void advisesDeletingAnEmptyFileBeforeARestore(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("node"));

        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> NodeMarker.read(file))
                .satisfies(
                        e -> assertThat(e.action()).containsSubsequence("delete the file", "assent.cluster.restore"));
    }
}
