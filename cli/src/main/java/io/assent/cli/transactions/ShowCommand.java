package io.assent.cli.transactions;

import io.assent.cli.client.Request;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.protocol.api.EventsView;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code assent transactions show}. */
@Command(name = "show", description = "Show a transaction with its branches and its timeline.")
public final class ShowCommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "ID",
            converter = TransactionIdConverter.class,
            description = TransactionIdConverter.DESCRIPTION)
    String id = "";

    @Option(names = "--local", description = "Read the endpoint's own replica, without the timeline. Needs no quorum.")
    boolean local;

    private final GlobalOptions options;

    public ShowCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        String path = Urls.expand(ApiPaths.TRANSACTION, id);
        TransactionView transaction = options.client()
                .send(Request.get(path + (local ? "?consistency=local" : "")))
                .as(TransactionView.class);
        if (!local && transaction.outcome() != null && transaction.createdAt() == null) {
            // A follower knows the outcome of a finished transaction, but only the leader keeps its details.
            transaction = options.client()
                    .trySendToLeader(
                            transaction.group(),
                            Request.get(path),
                            failure -> options.printer()
                                    .warn(List.of("Only the leader has the details. " + failure.getMessage())))
                    .map(response -> response.as(TransactionView.class))
                    .orElse(transaction);
        }
        List<String> warnings = new ArrayList<>();
        if (transaction.state().equals("PENDING")) {
            warnings.add("The node cannot determine the state. Retry, and do not assume an outcome.");
        }
        EventsView timeline = null;
        try {
            timeline = local
                    ? null
                    : options.client()
                            .send(Request.get(Urls.expand(ApiPaths.TRANSACTION_EVENTS, id)))
                            .as(EventsView.class);
        } catch (CommandException e) {
            warnings.add("The timeline is not available. " + e.getMessage());
        }
        TransactionReport report = new TransactionReport(transaction, timeline);
        options.printer().result(report, report.lines());
        return options.printer().warn(warnings);
    }
}
