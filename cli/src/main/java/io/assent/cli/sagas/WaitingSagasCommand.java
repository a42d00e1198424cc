package io.assent.cli.sagas;

import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Implements {@code assent sagas waiting}. */
@Command(
        name = "waiting",
        description = "List the sagas that services wait to resume, and those that they cannot resume.",
        footer = "\nThe list consists of each service's latest report. A listed saga may have been cancelled or"
                + " forgotten, because its service keeps the call.")
public final class WaitingSagasCommand implements Callable<Integer> {

    private final GlobalOptions options;

    public WaitingSagasCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        Printer printer = options.printer();
        Resumptions resumptions = Resumptions.fetch(options.client()).orElseGet(() -> {
            printer.progress("The list is empty, because the coordinator or its leader does not collect these reports."
                    + " Check --endpoints, or upgrade the coordinators.");
            return Resumptions.NONE;
        });
        printer.result(resumptions.view(), resumptions.lines());
        return ExitCode.OK.code();
    }
}
