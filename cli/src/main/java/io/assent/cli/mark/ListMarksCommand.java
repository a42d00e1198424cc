package io.assent.cli.mark;

import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.output.Table;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code assent databases marks}. */
@Command(
        name = "marks",
        description = "List the latest marks, newest first.",
        footer =
                "The name of a mark begins with its time in UTC. The command reads only the file, and exits with 3 if it"
                        + " has skipped a damaged line.")
public final class ListMarksCommand implements Callable<Integer> {

    private static final int MAX_LIMIT = 50_000;

    @Mixin
    private final MarkFile file = new MarkFile();

    @Option(names = "--limit", paramLabel = "N", description = "The number of marks, from 1 to 50000. Default: 20.")
    int limit = 20;

    private final GlobalOptions options;

    record Result(List<Mark> marks) {}

    public ListMarksCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        if (limit < 1 || limit > MAX_LIMIT) {
            throw new CommandException(ExitCode.USAGE, "--limit must be between 1 and " + MAX_LIMIT + ".");
        }
        Deque<Mark> latest = new ArrayDeque<>();
        int damaged = file.read(mark -> {
            latest.addFirst(mark);
            if (latest.size() > limit) {
                latest.removeLast();
            }
        });
        Table table = new Table("MARK", "DATABASES");
        latest.forEach(mark -> table.row(mark.name(), mark.describe()));
        Printer printer = options.printer();
        printer.result(new Result(List.copyOf(latest)), table.lines());
        return printer.warn(damaged == 0 ? List.of() : List.of("Damaged lines in " + file + ": " + damaged + "."));
    }
}
