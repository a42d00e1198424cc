package io.assent.cli.pause;

import io.assent.cli.client.Deadline;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Text;
import io.assent.protocol.api.PauseRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code assent pause}. The program's output goes to a temporary file until the pause is known to have
 * lasted. Unlike a pipe, a file does not make the tool wait for a process that the program leaves in the background.
 */
@Command(
        name = "pause",
        showEndOfOptionsDelimiterInUsageHelp = true,
        description = "Run a program while commits are paused, so that its reads in several services agree.",
        footer = "The tool prints the program's standard output and exits with 0 only if the program has succeeded and"
                + " the pause has lasted. After any other exit code, discard the files that the program has written."
                + " A failed program gives 1, and a pause that is refused or ends too early gives 6.")
public final class PauseCommand implements Callable<Integer> {

    @Option(
            names = "--participants",
            split = ",",
            paramLabel = "IDS",
            description =
                    "Comma-separated IDs of every participant that writes to the databases that are read. Default: all.")
    @Nullable
    List<String> participants;

    @Option(
            names = "--limit",
            paramLabel = "DURATION",
            description = "The time after which commits resume in any case, from 100ms to 5s. Default: 1s.")
    Duration limit = PauseRequest.DEFAULT_LIMIT;

    @Parameters(paramLabel = "COMMAND", arity = "1..*", description = "The program and its arguments, after --.")
    List<String> command = new ArrayList<>();

    private final GlobalOptions options;

    public PauseCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        try {
            Path output = Files.createTempFile("assent-pause", null);
            output.toFile().deleteOnExit(); // Also after Ctrl-C.
            runInPause(new ProcessBuilder(command).inheritIO().redirectOutput(output.toFile()));
            Files.copy(output, System.out); // The printer would change binary output.
            if (System.out.checkError()) {
                throw new IOException("its output could not be written");
            }
            return ExitCode.OK.code();
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "Failed to run " + command.getFirst() + ": " + Text.cause(e)
                            + ". Check the program's name, the pipe and the free disk space.");
        }
    }

    private void runInPause(ProcessBuilder program) throws IOException {
        int status = new CommitPause(options.client(), participants, limit)
                .during(command.getFirst() + ", so discard its results", () -> waitFor(program.start()));
        if (status != 0) {
            throw new CommandException(
                    ExitCode.FAILED,
                    command.getFirst() + " exited with " + status + ", so its standard output was discarded.");
        }
    }

    private static int waitFor(Process process) {
        try {
            return process.waitFor();
        } catch (InterruptedException e) {
            throw Deadline.interrupted();
        }
    }
}
