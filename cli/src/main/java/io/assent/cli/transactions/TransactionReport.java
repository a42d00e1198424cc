package io.assent.cli.transactions;

import io.assent.cli.output.Table;
import io.assent.cli.output.Text;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.EventsView;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.ResolutionView;
import io.assent.protocol.api.TransactionView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The result of {@code assent transactions show}. The timeline is null if it was not available. */
record TransactionReport(
        TransactionView transaction, @Nullable EventsView timeline) {

    List<String> lines() {
        List<String> lines = new ArrayList<>(fields().lines());
        if (!transaction.branches().isEmpty()) {
            Table branches = new Table("BRANCH", "STATE", "VOTE", "MESSAGES", "ENDPOINT", "LAST ERROR");
            for (BranchView each : transaction.branches()) {
                branches.row(
                        each.participant(),
                        each.state(),
                        each.vote(),
                        each.attempts(),
                        each.endpoint(),
                        each.lastError());
            }
            lines.add("");
            lines.addAll(branches.lines());
        }
        if (timeline != null) {
            Table events = new Table("AT", "NODE", "EVENT", "BRANCH", "DETAIL");
            timeline.events()
                    .forEach(each -> events.row(
                            each.at(), each.node(), each.type(), each.branch(), Text.oneLine(each.detail())));
            lines.add("");
            lines.addAll(events.lines());
            if (!timeline.complete()) {
                lines.add("Events may be missing.");
            }
        }
        return lines;
    }

    private Table fields() {
        Table table = new Table("ID", transaction.id())
                .row("State", transaction.state())
                .row("Outcome", transaction.outcome())
                .row("Protocol", transaction.protocol())
                .row("Name", transaction.name())
                .row("Initiator", transaction.initiator())
                .row(
                        "Labels",
                        transaction.labels() == null
                                ? null
                                : transaction.labels().entrySet())
                .row("Group", transaction.group())
                .row("Created", transaction.createdAt())
                .row("Deadline", transaction.deadline())
                .row("Decided", transaction.decidedAt())
                .row("Completed", transaction.completedAt());
        ReasonView reason = transaction.reason();
        if (reason != null) {
            table.row("Reason", reason.code());
            if (reason.cause() != null && !reason.cause().equals(reason.code())) {
                table.row("Cause", reason.cause());
            }
            if (reason.branch() != null) {
                table.row("Caused by", reason.branch());
            }
            if (reason.message() != null) {
                table.row("Message", Text.oneLine(reason.message()));
            }
        }
        for (HeuristicView each : transaction.heuristics()) {
            table.row(
                    "Heuristic",
                    each.branch() + ": " + each.kind() + (Boolean.TRUE.equals(each.resolved()) ? " (resolved)" : ""));
        }
        for (ResolutionView each : resolutions()) {
            table.row(
                    "Resolution",
                    "%s: %s by %s at %s: %s"
                            .formatted(
                                    each.branch(),
                                    each.outcome(),
                                    each.requestedBy() == null ? each.by() : each.requestedBy() + " and " + each.by(),
                                    each.at(),
                                    Text.oneLine(each.reason())));
        }
        return table;
    }

    private List<ResolutionView> resolutions() {
        return Objects.requireNonNullElse(transaction.resolutions(), List.of());
    }

    boolean hasResolutionOf(String branch) {
        return resolutions().stream().anyMatch(each -> each.branch().equals(branch));
    }
}
