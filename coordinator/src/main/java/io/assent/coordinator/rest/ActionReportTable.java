package io.assent.coordinator.rest;

import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ActionsView;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Holds each participant's latest report of troubled actions. The table needs no transfer to a new leader, because
 * participants repeat their reports and the old ones expire. Times are in milliseconds.
 */
final class ActionReportTable {

    static final Duration RETENTION = Duration.ofMinutes(10);

    private static final int MAX_REPORTS = 100;
    private static final int MAX_LISTED_ACTIONS = 1_000;

    private final Map<String, Received> byParticipant = new TreeMap<>();

    private record Received(ActionsView.Report report, long at) {

        ActionsView.Report toView(long now, int limit) {
            List<ActionsView.Action> listed =
                    report.actions().stream().limit(limit).toList();
            return new ActionsView.Report(
                    report.participant(), Math.max(0, now - at), report.total(), report.failed(), listed);
        }
    }

    /**
     * Replaces a participant's report, or removes it if the new total is zero.
     *
     * @throws RejectedRequestException if the table is full
     */
    synchronized void replace(ActionsView.Report report, long now) {
        expire(now);
        byParticipant.remove(report.participant());
        if (report.total() == 0) {
            return;
        }
        if (byParticipant.size() >= MAX_REPORTS) {
            throw RejectedRequestException.of(
                    ProblemType.OVERLOADED,
                    "The report was dropped, because " + MAX_REPORTS
                            + " other participants have reported troubled actions. Send a new report later.");
        }
        byParticipant.put(report.participant(), new Received(report, now));
    }

    /** Returns all reports. Each gets an equal share of the listed actions, so that none hides another. */
    synchronized ActionsView view(long now) {
        expire(now);
        return new ActionsView(byParticipant.values().stream()
                .map(received -> received.toView(now, MAX_LISTED_ACTIONS / byParticipant.size()))
                .toList());
    }

    private void expire(long now) {
        byParticipant.values().removeIf(received -> now - received.at() >= RETENTION.toMillis());
    }
}
