package io.assent.participant.internal.action;

import io.assent.participant.Deadline;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.xa.branch.CommitGate;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acknowledges COMMIT only after all committed actions of the transaction have been confirmed (rule R6). Until then,
 * the coordinator reports the transaction as COMMITTING and retries the message.
 *
 * @param dataHandlers the names of the handlers that change data that a callback may read
 * @param maxWait how long one review waits for the confirmations of a transaction
 */
public record ConfirmationGate(ActionJournal journal, ActionWorker worker, Set<String> dataHandlers, Duration maxWait)
        implements CommitGate {

    /** Short, because the request that carries the COMMIT waits too. */
    public static final Duration MAX_WAIT = Duration.ofSeconds(1);

    private static final Duration MAX_DATA_WAIT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Logger LOG = LoggerFactory.getLogger(ConfirmationGate.class);

    @Override
    public Optional<Reply> review(Reply.Acknowledged acknowledgement) {
        TransactionId transaction = acknowledgement.transaction();
        List<PendingAction> unconfirmed = unconfirmed(transaction);
        if (!unconfirmed.isEmpty()) {
            KeyedTasks.await(worker.complete(unconfirmed), maxWait);
            unconfirmed = unconfirmed(transaction);
        }
        if (unconfirmed.stream().anyMatch(PendingAction::failed)) {
            return Optional.of(new Reply.Heuristic(transaction, acknowledgement.branch(), HeuristicKind.HAZARD));
        }
        return unconfirmed.isEmpty() ? Optional.of(acknowledgement) : Optional.empty();
    }

    @Override
    public void await(TransactionId transaction) {
        try {
            List<PendingAction> unconfirmed = unconfirmed(transaction);
            KeyedTasks.await(worker.complete(unconfirmed), maxWait);
            if (changeData(unconfirmed)) {
                awaitData(transaction);
            }
        } catch (RuntimeException e) {
            LOG.warn("Callbacks may run before the actions are confirmed: transaction={}", transaction, e);
        }
    }

    /** Waits longer for files and caches, because a callback that reads them would act on their old content. */
    private void awaitData(TransactionId transaction) {
        Deadline until = Deadline.in(MAX_DATA_WAIT);
        for (List<PendingAction> left = unconfirmed(transaction); changeData(left); left = unconfirmed(transaction)) {
            if (until.isOver() || !worker.isRunning() || worker.status().paused()) {
                LOG.warn(
                        "Callbacks run before the changes of files and caches are applied: transaction={}",
                        transaction);
                return;
            }
            KeyedTasks.await(worker.complete(left), maxWait);
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private boolean changeData(List<PendingAction> actions) {
        return actions.stream().anyMatch(action -> !action.failed() && dataHandlers.contains(action.handler()));
    }

    private List<PendingAction> unconfirmed(TransactionId transaction) {
        return journal.ofTransaction(transaction).stream()
                .filter(PendingAction::committed)
                .toList();
    }
}
