package io.assent.cli.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.cli.mark.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the checks of an archive on files whose events have 100 bytes each, so that they end at 104, 204 and so on. */
class BinlogArchiveTest {

    private static final int FORMAT = 15;
    private static final int COMMIT = 16;
    private static final int ROTATE = 4;

    @TempDir
    Path directory;

    @BeforeEach
    void writeArchive() throws IOException {
        write("log.999999", 1, FORMAT, COMMIT, ROTATE);
        write("log.1000000", 0, FORMAT, COMMIT);
        write("log.1000001", 0, FORMAT, COMMIT);
    }

    private void write(String name, int serverStart, int... types) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(4 + 100 * types.length).order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < types.length; i++) {
            content.put(4 + 100 * i + 4, (byte) types[i]).putInt(4 + 100 * i + 9, 100);
        }
        Files.write(directory.resolve(name), content.putInt(75, serverStart).array());
    }

    private List<String> filesUpTo(String file, long offset) throws IOException {
        return new BinlogArchive(directory)
                .filesBetween(new LogPosition("log.999999", 204), new LogPosition(file, offset));
    }

    @Test
    void acceptsAMarkInAFileThatIsStillOpen() throws IOException {
        assertThat(filesUpTo("log.1000000", 204)).containsExactly("log.999999", "log.1000000");
    }

    @Test
    void acceptsAnEarlierFileThatACrashOfTheServerHasLeftOpen() throws IOException {
        write("log.1000001", 1, FORMAT, COMMIT);

        assertThat(filesUpTo("log.1000001", 204)).hasSize(3);
    }

    @ParameterizedTest
    @CsvSource({
        "log.999999, 104, is later than the mark",
        "log.1000000, 304, has not reached the mark",
        "log.1000000, 150, has no event at the position of the mark",
        "log.1000001, 204, log.1000000 is cut short",
        "log.1000002, 204, lacks log.1000002",
        "other.1000000, 204, belong to different logs"
    })
    void rejectsAMarkThatTheArchiveDoesNotReach(String file, long offset, String message) {
        assertThatThrownBy(() -> filesUpTo(file, offset)).hasMessageContaining(message);
    }
}
