package io.assent.cli.programs;

import io.assent.cli.client.Deadline;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.launcher.Watchdog;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** A process that ends at a deadline, when it is closed, or with the tool. Its standard error goes to a private file. */
public final class RunningProgram implements AutoCloseable {

    /** Other lines are progress, or a failed statement with its data. */
    private static final Pattern ERROR = Pattern.compile("^(ERROR|\\S+: )");

    private static final int MAX_LINES = 5;
    private static final int MAX_LINE_LENGTH = 300;

    private final String name;
    private final Deadline deadline;
    private final Path log;
    private final Process process;

    public RunningProgram(ProcessBuilder builder, Deadline deadline) throws IOException {
        this.name = builder.command().getFirst();
        this.deadline = deadline;
        log = Files.createTempFile("assent-program", ".log");
        log.toFile().deleteOnExit();
        process = Watchdog.start(builder.redirectError(log.toFile()));
        var _ = process.onExit()
                .orTimeout(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)
                .exceptionally(timeout -> process.destroyForcibly());
    }

    public Process process() {
        return process;
    }

    /** Returns whether a line of the standard error so far starts with the text. */
    public boolean hasLogged(String start) throws IOException {
        return !logged(line -> line.startsWith(start)).isEmpty();
    }

    /** Waits for the exit, and returns whether the program has succeeded. */
    public boolean succeeds() {
        try {
            return process.waitFor() == 0;
        } catch (InterruptedException e) {
            throw Deadline.interrupted();
        }
    }

    /**
     * Waits for the exit, and ends the command if the program has failed.
     *
     * @param consequence the sentences that precede the program's own messages
     */
    public void await(String consequence) throws IOException {
        if (!succeeds()) {
            throw new CommandException(ExitCode.FAILED, consequence + " " + describeFailure());
        }
    }

    /** Describes why a program that has exited did not succeed. */
    public String describeFailure() throws IOException {
        if (deadline.hasPassed()) {
            return name + " did not finish in time. Raise --timeout.";
        }
        return name + " exited with " + process.exitValue() + ": " + String.join(" ", logged(ERROR.asPredicate()));
    }

    private List<String> logged(Predicate<String> filter) throws IOException {
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(Files.newInputStream(log), StandardCharsets.UTF_8))) {
            return reader.lines()
                    .filter(filter)
                    .limit(MAX_LINES)
                    .map(line -> line.substring(0, Math.min(line.length(), MAX_LINE_LENGTH)))
                    .toList();
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
