package io.assent.cli.change;

import io.assent.cli.client.Deadline;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.output.Text;
import java.time.Duration;
import java.util.function.Supplier;

/** Polls a change and prints its progress. It outlasts restarts and elections, as the change does. */
record Waiter(Printer printer, Duration timeout) {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    Progress await(Supplier<Progress> query) {
        Deadline deadline = Deadline.after(timeout);
        String shown = "";
        while (true) {
            Progress progress = poll(query);
            if (progress.complete()) {
                return progress;
            }
            if (deadline.hasPassed()) {
                throw new CommandException(
                        ExitCode.PENDING,
                        "Stopped waiting after " + Text.duration(timeout) + ". " + progress.message()
                                + " Any change in progress continues. Check \"assent status\", or repeat the command.");
            }
            if (!progress.message().equals(shown)) {
                shown = progress.message();
                printer.progress(shown);
            }
            deadline.pause(INTERVAL);
        }
    }

    private static Progress poll(Supplier<Progress> query) {
        try {
            return query.get();
        } catch (CommandException e) {
            if (e.exitCode() != ExitCode.UNAVAILABLE) {
                throw e;
            }
            return Progress.pending(e.getMessage());
        }
    }
}
