package io.assent.cli.options;

import io.assent.cli.client.Deadline;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The option of the commands whose duration depends on the size of a database or its log. */
public final class TimeoutOption {

    @Option(names = "--timeout", paramLabel = "DURATION", description = "The limit for the command. Default: 12h.")
    Duration timeout = Duration.ofHours(12);

    /** Returns the deadline of a command that starts now. */
    public Deadline start() {
        return Deadline.after(timeout);
    }
}
