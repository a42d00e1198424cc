package io.assent.cli.output;

/** Ends a command with an exit code and a message that names the cause and the remedy. */
public class CommandException extends RuntimeException {

    private final ExitCode exitCode;

    public CommandException(ExitCode exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    public ExitCode exitCode() {
        return exitCode;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
