package io.assent.cli.transactions;

import io.assent.cli.client.ErrorResponseException;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.OperatorOptions;
import io.assent.cli.output.CommandException;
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
        TransactionView transaction = abort();
        options.printer().result(transaction, new TransactionReport(transaction, null).lines());
        if (transaction.outcome() == null) {
            options.printer().progress("The decision is in progress, and may still be to commit. Repeat the command.");
            return ExitCode.PENDING.code();
        }
        return ExitCode.OK.code();
    }

    private TransactionView abort() {
        try {
            String path = Urls.expand(ApiPaths.TRANSACTION_ABORT, id);
            return operator.post(options.client(), path, by -> new AbortRequest(reason, null, null, true, by))
                    .as(TransactionView.class);
        } catch (ErrorResponseException e) {
            if (e.isAboutField("operator")) {
                throw new CommandException(
                        ExitCode.REJECTED,
                        "The group's leader runs a release in which operators cannot abort, so nothing was changed."
                                + " Upgrade the coordinators, or wait for the transaction's timeout.");
            }
            throw e;
        }
    }
}
