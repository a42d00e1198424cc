package io.assent.cli.output;

import java.io.PrintWriter;
import java.util.List;

/** Writes a command's result to standard output, and its progress, warnings and errors to standard error. */
public record Printer(PrintWriter out, PrintWriter err, Format format) {

    /** The values of {@code --output}. */
    public enum Format {
        TABLE,
        JSON
    }

    record Failure(ExitCode error, int exitCode, String message) {}

    /** Writes the result, either as one JSON document or as lines for people. */
    public void result(Object document, List<String> lines) {
        if (format == Format.JSON) {
            out.println(Json.indented(document));
        } else {
            lines.forEach(line -> out.println(Text.escape(line)));
        }
    }

    public void progress(String line) {
        err.println(Text.escape(line));
    }

    /** Writes the reasons why a result is degraded, and returns the exit code that follows from them. */
    public int warn(List<String> warnings) {
        warnings.forEach(warning -> progress("Warning: " + warning));
        return (warnings.isEmpty() ? ExitCode.OK : ExitCode.DEGRADED).code();
    }

    public void error(CommandException failure) {
        progress("Error: " + failure.getMessage());
        result(new Failure(failure.exitCode(), failure.exitCode().code(), failure.getMessage()), List.of());
    }
}
