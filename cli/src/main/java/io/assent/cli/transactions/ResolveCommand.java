package io.assent.cli.transactions;

import io.assent.cli.client.Response;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.OperatorOptions;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ConfirmationView;
import io.assent.protocol.api.TransactionView;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code assent transactions resolve}. */
@Command(
        name = "resolve",
        description = "Record how a stuck branch ended. A branch that is still prepared then waits for you.")
public final class ResolveCommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "ID",
            converter = TransactionIdConverter.class,
            description = TransactionIdConverter.DESCRIPTION)
    String id = "";

    @Option(names = "--branch", required = true, description = "The participant ID.")
    String branch = "";

    @Option(names = "--outcome", required = true, description = "The state of the branch's data: COMMITTED or ABORTED.")
    String outcome = "";

    @Option(names = "--reason", required = true, description = "An explanation for the audit log.")
    String reason = "";

    @Mixin
    private final OperatorOptions operator = new OperatorOptions();

    private final GlobalOptions options;

    public ResolveCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        Response response = new ResolutionClient(options.client(), operator, branch, reason).resolve(id, outcome);
        if (ResolutionClient.awaitsConfirmation(response)) {
            ConfirmationView pending = response.as(ConfirmationView.class);
            options.printer()
                    .result(
                            pending,
                            List.of("A second operator must submit the same resolution before "
                                    + pending.confirmBefore() + "."));
            return ExitCode.PENDING.code();
        }
        TransactionView transaction = response.as(TransactionView.class);
        TransactionReport report = new TransactionReport(transaction, null);
        options.printer().result(transaction, report.lines());
        if (!report.hasResolutionOf(branch)) {
            options.printer()
                    .progress("No resolution is on record. The branch had already ended with that outcome, or the"
                            + " leader's release records none.");
        }
        return ExitCode.OK.code();
    }
}
