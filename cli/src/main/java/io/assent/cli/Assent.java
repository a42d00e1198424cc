package io.assent.cli;

import io.assent.cli.backup.CreateCommand;
import io.assent.cli.backup.VerifyCommand;
import io.assent.cli.change.DrainCommand;
import io.assent.cli.change.RaiseVersionCommand;
import io.assent.cli.change.RemoveCommand;
import io.assent.cli.change.ResizeCommand;
import io.assent.cli.change.TransferLeaderCommand;
import io.assent.cli.change.WaitCommand;
import io.assent.cli.dev.DevCommand;
import io.assent.cli.dump.DumpCommand;
import io.assent.cli.lost.LostCommitsCommand;
import io.assent.cli.mark.ListMarksCommand;
import io.assent.cli.mark.MarkCommand;
import io.assent.cli.options.DurationConverter;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.pause.PauseCommand;
import io.assent.cli.prepared.PreparedBranchesCommand;
import io.assent.cli.recovery.PrepareRecoveryCommand;
import io.assent.cli.recovery.RecoverCommand;
import io.assent.cli.retire.RetireCommand;
import io.assent.cli.sagas.InterventionCommand;
import io.assent.cli.sagas.ListSagasCommand;
import io.assent.cli.sagas.ShowSagaCommand;
import io.assent.cli.sagas.WaitingSagasCommand;
import io.assent.cli.status.StatusCommand;
import io.assent.cli.transactions.AbortCommand;
import io.assent.cli.transactions.ListCommand;
import io.assent.cli.transactions.ResolveCommand;
import io.assent.cli.transactions.ShowCommand;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The entry point of the tool. It assembles the commands, and turns their failures into messages and exit codes. */
@Command(
        name = "assent",
        description = "Operates a cluster of Assent coordinators.",
        exitCodeListHeading = "%nExit codes:%n")
public final class Assent {

    @Mixin
    private final GlobalOptions options;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the release of this tool.")
    boolean version;

    private Assent(GlobalOptions options) {
        this.options = options;
    }

    public static void main(String[] arguments) {
        System.exit(run(
                new PrintWriter(System.out, true, System.out.charset()),
                new PrintWriter(System.err, true, System.err.charset()),
                arguments));
    }

    /** Runs a command line, and returns its exit code. */
    static int run(PrintWriter out, PrintWriter err, String... arguments) {
        try (GlobalOptions options = new GlobalOptions(out, err)) {
            int code = new Assent(options).commandLine().setOut(out).setErr(err).execute(arguments);
            if (out.checkError() && code == ExitCode.OK.code()) {
                err.println("Error: The result could not be written. Check the pipe or the free disk space.");
                return ExitCode.FAILED.code();
            }
            return code;
        }
    }

    private CommandLine commandLine() {
        CommandLine root = new CommandLine(this)
                .addSubcommand(new StatusCommand(options))
                .addSubcommand(group(
                        "transactions",
                        "List, show, abort and resolve transactions.",
                        new ListCommand(options),
                        new ShowCommand(options),
                        new AbortCommand(options),
                        new ResolveCommand(options)))
                .addSubcommand("sagas", sagaCommands(), "saga")
                .addSubcommand(new DrainCommand(options))
                .addSubcommand(new RemoveCommand(options))
                .addSubcommand(new ResizeCommand(options))
                .addSubcommand(new TransferLeaderCommand(options))
                .addSubcommand(new RaiseVersionCommand(options))
                .addSubcommand(new WaitCommand(options))
                .addSubcommand(group(
                        "backup", "Create and verify backups.", new CreateCommand(options), new VerifyCommand(options)))
                .addSubcommand(databaseCommands())
                .addSubcommand(new PauseCommand(options))
                .addSubcommand(new PreparedBranchesCommand(options))
                .addSubcommand(new RetireCommand(options))
                .addSubcommand(new LostCommitsCommand(options))
                .addSubcommand(new DevCommand(options));
        root.getCommandSpec().version("assent " + version()).usageMessage().exitCodeList(ExitCode.meanings());
        return root.setExpandAtFiles(false) // A name or a reason may start with "@".
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setUsageHelpWidth(110)
                .setUsageHelpLongOptionsMaxWidth(32)
                .registerConverter(Duration.class, new DurationConverter())
                .setParameterExceptionHandler((failure, arguments) -> report(failure))
                .setExecutionExceptionHandler((failure, command, parsed) -> report(failure));
    }

    private CommandLine sagaCommands() {
        return group(
                "sagas",
                "List, show, cancel and repair sagas.",
                new ListSagasCommand(options),
                new ShowSagaCommand(options),
                new WaitingSagasCommand(options),
                new InterventionCommand.Cancel(options),
                new InterventionCommand.Retry(options),
                new InterventionCommand.Settle(options),
                new InterventionCommand.Close(options),
                new InterventionCommand.Release(options));
    }

    private CommandLine databaseCommands() {
        return group(
                "databases",
                "Back up the services' databases at one instant, and recover them.",
                new DumpCommand(options),
                new MarkCommand(options),
                new ListMarksCommand(options),
                new PrepareRecoveryCommand(options),
                new RecoverCommand(options));
    }

    private static CommandLine group(String name, String description, Object... commands) {
        CommandLine group =
                new CommandLine(CommandLine.Model.CommandSpec.create().name(name));
        group.getCommandSpec().usageMessage().description(description);
        Stream.of(commands).forEach(group::addSubcommand);
        return group;
    }

    /** Hides the user information and the password parameter of a URL in a quoted argument. */
    private static String withoutCredentials(String message) {
        return message.replaceAll("://\\S*@", "://***@").replaceAll("(?i)(password=)[^&\\s]*[^&\\s',]", "$1***");
    }

    private int report(Exception failure) {
        CommandException known = switch (failure) {
            case CommandException e -> e;
            case ParameterException e ->
                new CommandException(
                        ExitCode.USAGE,
                        "%s. See \"%s --help\"."
                                .formatted(
                                        withoutCredentials(String.valueOf(e.getMessage())),
                                        e.getCommandLine().getCommandSpec().qualifiedName()));
            default ->
                new CommandException(
                        ExitCode.FAILED,
                        "Unexpected failure: " + failure
                                + ". Use the tool of the coordinators' release, or report a bug.");
        };
        options.printer().error(known);
        return known.exitCode().code();
    }

    /** Sets the commit apart, because users copy the version into their dependency on the SDK. */
    private static String version() {
        return String.valueOf(Assent.class.getPackage().getImplementationVersion())
                .replaceFirst("\\+(.+)", " (commit $1)");
    }
}
