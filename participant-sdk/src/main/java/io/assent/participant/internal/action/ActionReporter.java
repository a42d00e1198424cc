package io.assent.participant.internal.action;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.protocol.api.ActionReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Reports a participant's troubled actions to the coordinators, which show them in the console. Nothing is sent while
 * there are none, except one report that clears the last. The reporter has its own thread, so that a slow coordinator
 * does not delay the {@link ActionWorker}.
 */
public final class ActionReporter implements SmartLifecycle {

    private static final String NO_HANDLER = "The reporting instance has no handler with this name.";
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration WARNING_INTERVAL = Duration.ofHours(1);
    private static final Logger LOG = LoggerFactory.getLogger(ActionReporter.class);

    private final ActionWorker worker;
    private final CoordinatorClient coordinators;
    private volatile @Nullable Thread thread;
    private volatile Deadline nextWarning = Deadline.in(Duration.ZERO);
    private volatile boolean hasOpenReport;

    /** Creates the reporter of the worker's participant. */
    public ActionReporter(ActionWorker worker, CoordinatorClient coordinators) {
        this.worker = worker;
        this.coordinators = coordinators;
    }

    private void run() {
        while (thread == Thread.currentThread()) {
            report();
            LockSupport.parkNanos(INTERVAL.toNanos());
        }
    }

    /** Sends a report if one is needed. While the journal is unreadable, the previous report remains. */
    void report() {
        ActionStatus status = worker.status();
        if (status.error() != null) {
            return;
        }
        try {
            send(status);
        } catch (RuntimeException e) {
            if (nextWarning.isOver()) {
                nextWarning = Deadline.in(WARNING_INTERVAL);
                LOG.warn(
                        "Failed to report troubled actions, so the console may not show them. Coordinators of"
                                + " earlier releases do not accept these reports: participant={} cause={}",
                        worker.participant(),
                        e.toString());
            }
        }
    }

    private void send(ActionStatus status) {
        ActionJournal.Troubled troubled = status.backlogs().isEmpty()
                ? ActionJournal.Troubled.NONE
                : worker.journal().troubled(status.unknownHandlers(), ActionReport.MAX_ACTIONS);
        if (troubled.total() == 0 && !hasOpenReport) {
            return;
        }
        Instant now = Instant.now();
        List<ActionReport.@Nullable Entry> entries = new ArrayList<>();
        troubled.oldest().forEach(action -> entries.add(toEntry(action, status, now)));
        coordinators.reportActions(
                new ActionReport(worker.participant(), troubled.total(), troubled.failed(), entries),
                Deadline.in(REQUEST_TIMEOUT));
        hasOpenReport = troubled.total() > 0;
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

    @Override
    public void start() {
        Thread started = Thread.ofPlatform()
                .daemon()
                .name("assent-action-report-" + worker.participant())
                .unstarted(this::run);
        thread = started;
        started.start();
    }

    /** Does not interrupt the thread, because H2 would close its file. */
    @Override
    public void stop() {
        Thread stopped = thread;
        thread = null;
        if (stopped != null) {
            LockSupport.unpark(stopped);
        }
    }

    @Override
    public boolean isRunning() {
        return thread != null;
    }

    @Override
    public int getPhase() {
        return worker.getPhase();
    }
}
