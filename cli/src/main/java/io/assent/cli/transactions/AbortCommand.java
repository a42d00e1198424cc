package io.assent.cli.transactions;

import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.OperatorOptions;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.AbortRequest;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code assent transactions abort}. */
@Command(name = "abort", description = "Abort an undecided transaction. A decided one is refused.")
public final class AbortCommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "ID",
            converter = TransactionIdConverter.class,
            description = TransactionIdConverter.DESCRIPTION)
    String id = "";

    @Option(
            names = "--reason",
            required = true,
            description = "An explanation for the timeline, the audit log and the initiator.")
    String reason = "";

    @Mixin
    private final OperatorOptions operator = new OperatorOptions();

    private final GlobalOptions options;

    public AbortCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        TransactionView transaction = operator.post(
                        options.client(),
                        Urls.expand(ApiPaths.TRANSACTION_ABORT, id),
                        by -> new AbortRequest(reason, null, null, true, by))
                .as(TransactionView.class);
        options.printer().result(transaction, new TransactionReport(transaction, null).lines());
        if (transaction.outcome() == null) {
            options.printer().progress("The decision is in progress, and may still be to commit. Repeat the command.");
            return ExitCode.PENDING.code();
        }
        return ExitCode.OK.code();
    }
}
