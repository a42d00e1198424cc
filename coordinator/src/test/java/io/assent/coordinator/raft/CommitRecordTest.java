package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the stored formats of a replica's commit index and incarnation. */
class CommitRecordTest {

    @ParameterizedTest(name = "with {0} entries in the log")
    @CsvSource({"100, 41", "10, 9"})
    void readsTheFirstFormatAndNeverExceedsTheLog(long entries, long expected, @TempDir Path directory)
            throws IOException {
        Files.write(directory.resolve("committed"), HexFormat.of().parseHex("000000000000002ac777146c"));
        Files.writeString(directory.resolve("incarnation"), "fedcba9876543210\n");

        CommitRecord stored = new CommitRecord(directory, entries);
        stored.close();

        assertThat(stored.recoveredIndex()).isEqualTo(expected);
        assertThat(stored.incarnation()).isEqualTo(0xfedcba9876543210L);
    }
}
