package io.assent.cli.transactions;

import io.assent.cli.client.Request;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.PageOptions;
import io.assent.cli.output.Printer;
import io.assent.cli.output.Table;
import io.assent.cli.output.Text;
import io.assent.protocol.api.AttentionView;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.TransactionsView;
import io.assent.protocol.wire.ApiPaths;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code assent transactions list}. */
@Command(name = "list", description = "Search the transactions of the whole cluster, newest first.")
public final class ListCommand implements Callable<Integer> {

    @Mixin
    private final SearchOptions search = new SearchOptions();

    private final GlobalOptions options;

    public ListCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        TransactionsView found = options.client()
                .send(Request.get(ApiPaths.TRANSACTIONS + "?" + search.query()))
                .as(TransactionsView.class);
        Printer printer = options.printer();
        printer.result(found, lines(found));
        Stream.ofNullable(found.gaps())
                .flatMap(List::stream)
                .forEach(gap -> printer.progress(gap.node() + ": " + gap.reason()));
        PageOptions.printNext(printer, found.next());
        return printer.warn(found.missing().stream()
                .map(missing -> "The list may be incomplete. " + missing.node() + ": " + missing.reason())
                .toList());
    }

    private static List<String> lines(TransactionsView found) {
        Table table =
                new Table("ID", "STATE", "PROTOCOL", "AGE", "ATTENTION", "PARTICIPANTS", "NAME", "CAUSE", "LABELS");
        for (FoundTransactionView each : found.transactions()) {
            AttentionView attention = each.attention();
            table.row(
                    each.id(),
                    each.state(),
                    each.protocol(),
                    each.age() == null
                            ? null
                            : Text.duration(Duration.parse(each.age()).truncatedTo(ChronoUnit.SECONDS)),
                    attention == null ? null : attention.code(),
                    each.branches().stream().map(BranchView::participant).toList(),
                    each.name(),
                    causeOf(each.reason()),
                    each.labels() == null ? null : each.labels().entrySet());
        }
        return Stream.concat(table.lines().stream(), advice(found).stream()).toList();
    }

    /** Explains each cause once, for its oldest transaction, because one failed participant can block thousands. */
    private static List<String> advice(TransactionsView found) {
        Map<String, List<AttentionView>> causes = new LinkedHashMap<>();
        for (FoundTransactionView each : found.transactions().reversed()) {
            AttentionView attention = each.attention();
            if (attention != null) {
                String cause = attention.code() + (attention.branch() == null ? "" : " at " + attention.branch());
                causes.computeIfAbsent(cause, any -> new ArrayList<>()).add(attention);
            }
        }
        List<String> lines = new ArrayList<>();
        causes.forEach((cause, affected) -> lines.addAll(List.of(
                "",
                cause
                        + (affected.size() == 1 ? ", 1 transaction: " : ", " + affected.size() + " transactions: ")
                        + affected.getFirst().message(),
                "  " + affected.getFirst().remedy().replaceAll(" or POST /v1/transactions/\\w+/resolution", ""))));
        return lines;
    }

    /** A coordinator of an earlier release reports only the code. */
    private static @Nullable String causeOf(@Nullable ReasonView reason) {
        return reason == null ? null : Objects.requireNonNullElse(reason.cause(), reason.code());
    }
}
