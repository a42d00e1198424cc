package io.assent.participant.internal.branch;

import io.assent.participant.CompletionCallbacks;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.ParticipantBranch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * The callbacks after commit and after completion that the units of one branch registered: they run, in that order, when
 * the outcome of the branch is known, on a thread of their own. They are lost when the process dies first.
 */
final class Callbacks {

    private final Executor executor;
    private final List<TransactionSynchronization> kept = new ArrayList<>();

    Callbacks(Executor executor) {
        this.executor = executor;
    }

    void keep(List<TransactionSynchronization> callbacks) {
        kept.addAll(callbacks);
    }

    /** Runs and forgets them if the branch is neither at work nor in doubt any more. */
    void runWhenOver(ParticipantBranch branch) {
        if (kept.isEmpty() || branch.isInDoubt() || branch.work() != null) {
            return;
        }
        List<TransactionSynchronization> callbacks = List.copyOf(kept);
        kept.clear();
        int status = branch.condition() instanceof BranchCondition.Committed
                ? TransactionSynchronization.STATUS_COMMITTED
                : branch.condition() instanceof BranchCondition.Aborted
                        ? TransactionSynchronization.STATUS_ROLLED_BACK
                        : TransactionSynchronization.STATUS_UNKNOWN;
        executor.execute(() -> CompletionCallbacks.run(callbacks, status, branch.transaction()));
    }
}
