package io.assent.coordinator.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.web.server.WebServerException;

/** Tests which failures of the web server are attributed to the temporary directory. */
class TemporaryDirectoryAnalyzerTest {

    @Test
    void givesARemedyOnlyForTheTemporaryDirectory() {
        assertThat(actionFor("Unable to create tempDir. java.io.tmpdir is set to /tmp"))
                .contains("-Djava.io.tmpdir");
        assertThat(actionFor("Unable to start embedded Tomcat")).isNull();
    }

    private static @Nullable String actionFor(String message) {
        FailureAnalysis analysis =
                new TemporaryDirectoryAnalyzer().analyze(new WebServerException(message, new IOException()));
        return analysis == null ? null : analysis.getAction();
    }
}
