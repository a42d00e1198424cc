package io.assent.participant.internal.action;

import io.assent.participant.Deadline;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.xa.branch.CommitGate;
import io.assent.protocol.message.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.ThrowingSupplier;

/**
 * The gate of a service without handlers. Another release may have left actions in the database, or may be running
 * now, so COMMIT is not acknowledged while one of them awaits its confirmation (rule R6).
 */
public final class UnhandledActions implements CommitGate {

    private static final Duration REPORT_INTERVAL = Duration.ofMinutes(1);
    private static final Logger LOG = LoggerFactory.getLogger(UnhandledActions.class);

    private final ActionJournal journal;
    private final ThrowingSupplier<Boolean> tablesExist;
    private volatile boolean hasTables;
    private volatile Deadline nextReport = Deadline.in(Duration.ZERO);

    /** Creates the gate, and reports the actions that are pending now. */
    public UnhandledActions(ActionJournal journal, ThrowingSupplier<Boolean> tablesExist) {
        this.journal = journal;
        this.tablesExist = tablesExist;
        beforeForeignCommit();
    }

    /** Looks for the tables, which the release with the first handler creates while this one still runs. */
    @Override
    public void beforeForeignCommit() {
        if (!hasTables && tablesExist.get()) {
            hasTables = true;
            report();
        }
    }

    @Override
    public Optional<Reply> review(Reply.Acknowledged acknowledgement) {
        if (!hasTables) {
            return Optional.of(acknowledgement);
        }
        if (nextReport.isOver()) {
            report();
        }
        return journal.ofTransaction(acknowledgement.transaction()).stream().anyMatch(PendingAction::committed)
                ? Optional.empty()
                : Optional.of(acknowledgement);
    }

    private void report() {
        nextReport = Deadline.in(REPORT_INTERVAL);
        List<String> handlers =
                journal.backlogs().stream().map(ActionJournal.Backlog::handler).toList();
        if (!handlers.isEmpty()) {
            LOG.error(
                    "The table assent_action contains actions, but this instance has no handler. They stay pending"
                            + " until an instance has a handler with that name: handlers={}",
                    handlers);
        }
    }
}
