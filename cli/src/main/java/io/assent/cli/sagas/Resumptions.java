package io.assent.cli.sagas;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Request;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.Table;
import io.assent.cli.output.Text;
import io.assent.protocol.api.ResumptionsView;
import io.assent.protocol.wire.ApiPaths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Fetches and formats the sagas that services report as waiting to be resumed, or as blocked. */
public record Resumptions(ResumptionsView view) {

    static final Resumptions NONE = new Resumptions(new ResumptionsView(List.of()));

    private static final List<String> ADVICE = List.of(
            "",
            "A saga cannot be resumed if its service has given up or cannot read the call.",
            "  Deploy a release that can read the call, or repeat the call. To retry it or give up, see \"Sagas that"
                    + " wait to be resumed\" in the manual.");

    /** Returns the reports, or empty if the coordinator's release lacks the route. */
    public static Optional<Resumptions> fetch(ApiClient client) {
        return ApiClient.ifSupported(
                        () -> client.send(Request.get(ApiPaths.RESUMPTIONS)).as(ResumptionsView.class))
                .map(Resumptions::new);
    }

    /** Returns the reports for a command whose own result must not depend on them. A failure becomes a warning. */
    static Resumptions fetchOrWarn(ApiClient client, Consumer<String> warning) {
        try {
            return fetch(client).orElse(NONE);
        } catch (CommandException e) {
            warning.accept("The sagas that wait to be resumed could not be checked. " + e.getMessage());
            return NONE;
        }
    }

    /** Returns one line for each service that has blocked sagas. */
    public List<String> blockedFindings() {
        List<String> findings = new ArrayList<>();
        for (ResumptionsView.Report report : view.reports()) {
            long count = report.sagas().stream()
                    .filter(ResumptionsView.Saga::blocked)
                    .count();
            if (count > 0) {
                findings.add((report.truncated() ? "At least " : "") + count + (count == 1 ? " saga" : " sagas")
                        + " cannot be resumed at " + report.participant() + ". Run \"assent sagas waiting\".");
            }
        }
        return findings;
    }

    boolean hasOnlyOthersNamed(@Nullable String name, String id) {
        return has(saga -> saga.name().equals(name)) && !has(saga -> saga.id().equals(id));
    }

    /** Returns the table of all sagas. */
    List<String> lines() {
        List<String> lines = table(_ -> true);
        if (view.reports().stream().anyMatch(ResumptionsView.Report::truncated)) {
            lines.addAll(List.of("", "Further sagas are not listed."));
        }
        return lines;
    }

    /** Returns the table of one saga after an empty line, or nothing if no service reports it. */
    List<String> linesOf(String id) {
        Predicate<ResumptionsView.Saga> filter = saga -> saga.id().equals(id);
        if (!has(filter)) {
            return List.of();
        }
        List<String> lines = table(filter);
        lines.addFirst("");
        return lines;
    }

    private boolean has(Predicate<ResumptionsView.Saga> filter) {
        return view.reports().stream()
                .flatMap(report -> report.sagas().stream())
                .anyMatch(filter);
    }

    private List<String> table(Predicate<ResumptionsView.Saga> filter) {
        Table table = new Table("ID", "NAME", "SERVICE", "RESUMPTION", "REPORTED", "LAST ERROR");
        for (ResumptionsView.Report report : view.reports()) {
            report.sagas().stream()
                    .filter(filter)
                    .forEach(saga -> table.row(
                            saga.id(),
                            saga.name(),
                            report.participant(),
                            stateOf(saga, report.ageMillis()),
                            inSeconds(report.ageMillis()) + " ago",
                            Text.oneLine(saga.lastError())));
        }
        List<String> lines = new ArrayList<>(table.lines());
        if (has(filter.and(ResumptionsView.Saga::blocked))) {
            lines.addAll(ADVICE);
        }
        return lines;
    }

    private static String stateOf(ResumptionsView.Saga saga, long ageMillis) {
        if (saga.blocked()) {
            return "cannot be resumed";
        }
        Long due = saga.dueInMillis();
        if (due == null) {
            return "waits";
        }
        long remaining = due - ageMillis;
        return "waits, next attempt " + (remaining >= 1_000 ? "in " + inSeconds(remaining) : "due now");
    }

    private static String inSeconds(long millis) {
        return Text.duration(Duration.ofSeconds(millis / 1_000));
    }
}
