package io.assent.participant.internal.action;

import io.assent.participant.Deadline;
import io.assent.participant.internal.branch.CommitGate;
import io.assent.protocol.message.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gate of a service that has the action tables but no handler. An earlier release may have left actions there, or
 * may still be running, so COMMIT is not acknowledged while one of them awaits its confirmation (rule R6).
 */
public final class UnhandledActions implements CommitGate {

    private static final Duration REPORT_INTERVAL = Duration.ofMinutes(1);
    private static final Logger LOG = LoggerFactory.getLogger(UnhandledActions.class);

    private final ActionJournal journal;
    private volatile Deadline nextReport = Deadline.in(Duration.ZERO);

    /** Creates the gate, and reports the actions that are pending now. */
    public UnhandledActions(ActionJournal journal) {
        this.journal = journal;
        report();
    }

    @Override
    public Optional<Reply> review(Reply.Acknowledged acknowledgement) {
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
