package io.assent.participant.internal.initiator;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.CompletionCallbacks;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.OrderComparator;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Runs the callbacks that the application has {@linkplain TransactionContext#registerSynchronization registered} with
 * one transaction that this service has initiated. {@link TransactionCompletion} calls this class on the initiating
 * thread.
 */
final class InitiatorCallbacks {

    private static final Logger LOG = LoggerFactory.getLogger(DistributedTransactions.class);

    private final TransactionContext context;
    private final LocalBranches local;
    private boolean beforeCompletionHasRun;

    InitiatorCallbacks(TransactionContext context, LocalBranches local) {
        this.context = context;
        this.local = local;
    }

    boolean isEmpty() {
        return registered().isEmpty();
    }

    /** Runs the callbacks that precede a commit, until one throws. */
    void beforeCommit() {
        TransactionContext.Scope entered = local.enter(context);
        try (entered) {
            // A callback may register further ones, which then run in another round.
            int done = 0;
            while (done < registered().size()) {
                List<TransactionSynchronization> all = registered();
                sorted(all.subList(done, all.size())).forEach(callback -> callback.beforeCommit(false));
                done = all.size();
            }
        }
    }

    /** Runs the callbacks that precede a commit and an abort alike, once. As in Spring, a failure is only logged. */
    void beforeCompletion() {
        if (beforeCompletionHasRun) {
            return;
        }
        beforeCompletionHasRun = true;
        if (isEmpty()) {
            return;
        }
        TransactionContext.Scope entered = local.enter(context);
        try (entered) {
            for (TransactionSynchronization callback : sorted(registered())) {
                try {
                    callback.beforeCompletion();
                } catch (RuntimeException | Error e) {
                    LOG.error("A beforeCompletion callback failed: transaction={}", context.idIfBegun(), e);
                }
            }
        }
    }

    /** Runs the callbacks for the outcome, which is a status constant of {@link TransactionSynchronization}. */
    void afterCompletion(int status) {
        CompletionCallbacks.run(
                sorted(registered()), status, context.idIfBegun().orElse(null));
    }

    private List<TransactionSynchronization> registered() {
        return ContextState.of(context).synchronizations();
    }

    private static List<TransactionSynchronization> sorted(List<TransactionSynchronization> callbacks) {
        return callbacks.stream().sorted(OrderComparator.INSTANCE).toList();
    }
}
