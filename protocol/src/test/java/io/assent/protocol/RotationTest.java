package io.assent.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Tests how a CI run selects the long system tests that take turns. */
class RotationTest {

    @Test
    void aClassRunsOnlyInItsOwnTurn() {
        assertThat(Rotation.runs(2, "2")).isTrue();
        assertThat(Rotation.runs(2, "3")).isFalse();
    }

    @Test
    void everyClassRunsIfNoTurnIsSelected() {
        assertThat(Rotation.runs(2, "")).isTrue();
    }

    @Test
    void rejectsATurnThatNeverComes() {
        assertThatIllegalArgumentException().isThrownBy(() -> Rotation.runs(Rotation.TURNS + 1, ""));
        assertThatIllegalArgumentException().isThrownBy(() -> Rotation.runs(1, "0"));
    }

    @Test
    void theCiScriptChoosesAmongAllTurns() throws IOException {
        assertThat(Files.readAllLines(Path.of("../.ci/run"))).contains("TURNS=" + Rotation.TURNS);
    }
}
