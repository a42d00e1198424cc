package io.assent.cli.recovery;

import io.assent.cli.mark.MarkFile;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.TimeoutOption;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Text;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code assent databases prepare-recovery}. */
@Command(
        name = "prepare-recovery",
        description = "Configure a restored PostgreSQL base backup to replay its archive up to a mark.",
        footer = "Run the command on the server's host, before the server starts. It checks with pg_waldump that the"
                + " archive reaches the mark, and otherwise exits with 8 and names the marks that it reaches. Until the"
                + " server starts, you can repeat the command with another mark.")
public final class PrepareRecoveryCommand implements Callable<Integer> {

    @Parameters(paramLabel = "MARK", description = "The name of the mark.")
    String name = "";

    @Mixin
    private final MarkFile marks = new MarkFile();

    @Option(
            names = "--data-dir",
            required = true,
            paramLabel = "DIRECTORY",
            description = "The server's data directory, with a new copy of the base backup.")
    Path data = Path.of("");

    @Option(
            names = "--wal-archive",
            required = true,
            paramLabel = "DIRECTORY",
            description = "The server's archived WAL files, uncompressed. The server must be able to read them.")
    Path archive = Path.of("");

    @Mixin
    private final TimeoutOption timeout = new TimeoutOption();

    private final GlobalOptions options;

    record Result(String mark, String directory) {}

    public PrepareRecoveryCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        String mark = marks.find(name).name();
        try {
            BaseBackup base = BaseBackup.in(data);
            String position = new WalArchive(archive, base).positionOf(mark, marks, timeout.start());
            base.configure(archive, mark, position);
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "Cannot prepare " + data + ": " + Text.cause(e)
                            + ". Check the paths, and run the command as the server's user.");
        }
        options.printer()
                .result(
                        new Result(mark, data.toString()),
                        List.of(
                                data + " will recover to " + mark + ".",
                                "When all servers are prepared, start them and run \"assent databases recover\"."));
        return ExitCode.OK.code();
    }
}
