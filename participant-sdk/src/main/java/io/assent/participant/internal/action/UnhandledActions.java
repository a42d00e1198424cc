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
 * Decides whether a service without action handlers may acknowledge a COMMIT.
 *
 * <p>Such a service records no actions. However, another release of the service may have recorded some, for example
 * during the rollout of its first handler. This instance can then receive the COMMIT of a branch with actions. It
 * withholds the acknowledgement until an instance with the handler has confirmed those actions, because the transaction
 * would otherwise be reported as committed too early (rule R6).
 */
public final class UnhandledActions implements CommitGate {

    private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);
    private static final Logger LOG = LoggerFactory.getLogger(UnhandledActions.class);

    private final ActionJournal journal;
    private final ThrowingSupplier<Boolean> tableCheck;

    /** Whether the database has the journal's tables. Without them, no action can have been recorded. */
    private volatile boolean tablesFound;

    private volatile Deadline nextLog = Deadline.in(Duration.ZERO);

    /**
     * Creates the gate, and logs the actions that are pending now.
     *
     * @param tableCheck asks the database whether it has the journal's tables
     */
    public UnhandledActions(ActionJournal journal, ThrowingSupplier<Boolean> tableCheck) {
        this.journal = journal;
        this.tableCheck = tableCheck;
        lookForTables();
    }

    /**
     * Looks for the tables again before the commit of a branch that may have run in another process. That process may
     * run a newer release, which has created the tables since this instance started.
     */
    @Override
    public void beforeForeignCommit() {
        lookForTables();
    }

    private void lookForTables() {
        if (!tablesFound && tableCheck.get()) {
            tablesFound = true;
            logPendingActions();
        }
    }

    @Override
    public Optional<Reply> review(Reply.Acknowledged acknowledgement) {
        if (!tablesFound) {
            return Optional.of(acknowledgement);
        }
        if (nextLog.isOver()) {
            logPendingActions();
        }
        // A committed action that is still in the journal is not confirmed yet. An empty reply makes the coordinator
        // send COMMIT again.
        return journal.ofTransaction(acknowledgement.transaction()).stream().anyMatch(PendingAction::committed)
                ? Optional.empty()
                : Optional.of(acknowledgement);
    }

    private void logPendingActions() {
        nextLog = Deadline.in(LOG_INTERVAL);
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
