package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Tests the documented size of the example participant that does not use the SDK. */
class ParticipantSizeTest {

    @Test
    void aParticipantWithoutTheSdkHasAtMostSixtyLines() throws IOException {
        Path participant = Path.of("..", "docs", "examples", "participant.py");

        assertThat(Files.readAllLines(participant))
                .filteredOn(line -> !line.isBlank())
                .hasSizeLessThanOrEqualTo(60);
    }
}
