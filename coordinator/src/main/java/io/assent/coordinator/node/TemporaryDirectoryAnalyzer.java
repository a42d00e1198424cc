package io.assent.coordinator.node;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.web.server.WebServerException;

/** Reports the web server's failure to create its temporary directories with an action instead of a stack trace. */
final class TemporaryDirectoryAnalyzer extends AbstractFailureAnalyzer<WebServerException> {

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable rootFailure, WebServerException cause) {
        if (!String.valueOf(cause.getMessage()).contains("java.io.tmpdir")) {
            return null;
        }
        return new FailureAnalysis(
                "The temporary directory " + System.getProperty("java.io.tmpdir") + " is not writable: "
                        + cause.getCause() + ".",
                "Make sure that it exists, has free space and is writable by this user, or choose another one with"
                        + " java -Djava.io.tmpdir=<directory>. In a read-only container, mount a volume there.",
                cause);
    }
}
