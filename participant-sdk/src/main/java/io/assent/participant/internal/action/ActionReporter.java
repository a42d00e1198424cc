package io.assent.participant.internal.action;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.internal.xa.branch.PeriodicReporter;
import io.assent.protocol.api.ActionReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports a participant's troubled actions to the coordinators, which show them in the console. An action is troubled
 * if an attempt to confirm or cancel it has failed, or if it has no handler. When no troubled action remains, the
 * reporter sends one empty report to clear the console, and then sends nothing until there is another.
 *
 * <p>The reporter has its own thread, so that a slow coordinator does not delay the {@link ActionWorker}.
 */
public final class ActionReporter extends PeriodicReporter {

    private static final String NO_HANDLER = "The reporting instance has no handler with this name.";
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(ActionReporter.class);

    private final ActionWorker worker;
    private final CoordinatorClient coordinators;
    private final Throttle warnings = new Throttle(Duration.ofHours(1));
    private volatile boolean lastReportHadActions;

    public ActionReporter(ActionWorker worker, CoordinatorClient coordinators) {
        super("assent-action-report-" + worker.participant());
        this.worker = worker;
        this.coordinators = coordinators;
    }

    /**
     * Sends a report, and returns the delay until the next. While the journal is unreadable, nothing is sent, so the
     * console keeps the previous report.
     */
    @Override
    protected Duration report() {
        ActionStatus status = worker.status();
        try {
            if (status.error() == null) {
                send(status);
            }
        } catch (RuntimeException e) {
            if (warnings.tryAcquire()) {
                LOG.warn(
                        "Failed to report troubled actions, so the console may not show them: participant={} cause={}",
                        worker.participant(),
                        e.toString());
            }
        }
        return INTERVAL;
    }

    private void send(ActionStatus status) {
        // Without backlogs, the last scan has found no actions at all, so the query is skipped.
        ActionJournal.Troubled troubled = status.backlogs().isEmpty()
                ? ActionJournal.Troubled.NONE
                : worker.journal().troubled(status.unknownHandlers(), ActionReport.MAX_ACTIONS);
        if (troubled.total() == 0 && !lastReportHadActions) {
            return;
        }
        Instant now = Instant.now();
        List<ActionReport.@Nullable Entry> entries = new ArrayList<>();
        troubled.oldest().forEach(action -> entries.add(toEntry(action, status, now)));
        coordinators.reportActions(
                new ActionReport(worker.participant(), troubled.total(), troubled.failed(), entries),
                Deadline.in(REQUEST_TIMEOUT));
        lastReportHadActions = troubled.total() > 0;
    }

    private static ActionReport.Entry toEntry(PendingAction action, ActionStatus status, Instant now) {
        ActionReport.Step step = action.committed() ? ActionReport.Step.CONFIRM : ActionReport.Step.CANCEL;
        String error = action.lastError() == null ? null : JsonCodec.redact(action.lastError());
        boolean awaitsHandler = !action.failed() && status.unknownHandlers().contains(action.handler());
        return new ActionReport.Entry(
                action.transaction().toString(),
                action.id().toString(),
                action.handler(),
                step.name(),
                (long) action.attempts(),
                action.failed(),
                Math.max(0, Duration.between(action.createdAt(), now).toMillis()),
                awaitsHandler ? NO_HANDLER : error);
    }
}
