package io.assent.cli.sagas;

import io.assent.cli.client.Query;
import io.assent.cli.client.Request;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.PageOptions;
import io.assent.cli.output.Printer;
import io.assent.cli.output.Table;
import io.assent.protocol.api.SagaView;
import io.assent.protocol.api.SagasView;
import io.assent.protocol.wire.ApiPaths;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code assent sagas list}. The coordinator validates the values of the filters. */
@Command(
        name = "list",
        description = "Search the sagas of the whole cluster, latest change of phase first.",
        footer = "\nOne request examines a limited number of sagas, so the command skips up to 100 empty pages."
                + " It exits with 3 if it has then found nothing and more pages remain.")
public final class ListSagasCommand implements Callable<Integer> {

    /** One request examines a limited number of sagas, so a page can be empty although older sagas match. */
    private static final int MAX_REQUESTS = 100;

    @Option(
            names = "--attention",
            arity = "0..1",
            fallbackValue = "ANY",
            paramLabel = "CODE",
            description = "Only sagas that need an operator, optionally for one cause: FAILED, STUCK or HELD.")
    @Nullable
    String attention;

    @Option(names = "--phase", description = "ACTIVE, ENDING, FAILED or FINISHED.")
    @Nullable
    String phase;

    @Option(names = "--name", description = "The complete name of the saga.")
    @Nullable
    String name;

    @Option(names = "--key", description = "The complete business key of the saga, such as an order number.")
    @Nullable
    String key;

    @Option(
            names = "--older-than",
            paramLabel = "DURATION",
            description = "The minimum time in the current phase, such as 30s.")
    @Nullable
    String olderThan;

    @Mixin
    private final PageOptions paging = new PageOptions();

    private final GlobalOptions options;

    public ListSagasCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        SagasView found = fetch(paging.query());
        for (int requests = 1; requests < MAX_REQUESTS && isSkippable(found); requests++) {
            found = fetch(paging.queryAt(found.next()));
        }
        List<String> warnings = new ArrayList<>();
        List<String> lines = lines(found);
        if ("ANY".equalsIgnoreCase(attention)) {
            Resumptions.fetchOrWarn(options.client(), warnings::add)
                    .blockedFindings()
                    .forEach(finding -> lines.addAll(List.of("", finding)));
        }
        Printer printer = options.printer();
        printer.result(found, lines);
        PageOptions.printNext(printer, found.next());
        found.missingGroups()
                .forEach(group ->
                        warnings.add("The list may be incomplete. The leader of group " + group + " did not respond."));
        if (isSkippable(found)) {
            warnings.add("No sagas match so far, but older ones may.");
        }
        return printer.warn(warnings);
    }

    private static boolean isSkippable(SagasView page) {
        return page.sagas().isEmpty() && page.missingGroups().isEmpty() && page.next() != null;
    }

    private SagasView fetch(Query page) {
        Query query = page.add("attention", attention)
                .add("phase", phase)
                .add("name", name)
                .add("key", key)
                .add("olderThan", olderThan);
        return options.client()
                .send(Request.get(ApiPaths.SAGAS + "?" + query.encoded()))
                .as(SagasView.class);
    }

    private static List<String> lines(SagasView found) {
        Table table = new Table("ID", "STATE", "PHASE", "SINCE", "ATTENTION", "STEPS", "NAME", "KEY", "CAUSE");
        for (SagaView.Summary each : found.sagas()) {
            table.row(
                    each.id(),
                    each.state(),
                    each.phase(),
                    each.since(),
                    each.attention(),
                    each.stepCount(),
                    each.name(),
                    each.key(),
                    each.cancelCause());
        }
        List<String> lines = new ArrayList<>(table.lines());
        found.sagas().stream()
                .flatMap(each -> Stream.ofNullable(each.attention()))
                .distinct()
                .forEach(code -> lines.addAll(SagaReport.adviceOn(code)));
        return lines;
    }
}
