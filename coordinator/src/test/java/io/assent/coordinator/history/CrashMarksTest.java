package io.assent.coordinator.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which stops of a node count as a gap in its history. */
class CrashMarksTest {

    @TempDir
    private Path directory;

    @Test
    void remembersOnlyTheCrashesOfANodeThatHasLedATransactionUntilTheRetentionEnds() throws IOException {
        assertThat(new CrashMarks(directory, 1, 0).restarts()).isEmpty();
        CrashMarks stopped = new CrashMarks(directory, 2, 0);
        stopped.open();
        stopped.close();
        new CrashMarks(directory, 3, 0).open();
        new CrashMarks(directory, 4, 0).open();

        assertThat(new CrashMarks(directory, 5, 0).restarts()).containsExactly(5L, 4L);
        assertThat(new CrashMarks(directory, 6, 5).restarts()).containsExactly(5L);
        assertThat(directory.toFile().list()).hasSize(1);
    }
}
