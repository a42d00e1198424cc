package io.assent.participant.internal.xa.branch;

import io.assent.participant.CompletionCallbacks;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.ParticipantBranch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Holds the after-commit and after-completion callbacks that the units of one branch have registered. They run in that
 * order on a separate thread once the branch's outcome is known, and are lost if the process dies first.
 */
final class DeferredCallbacks {

    private final Executor executor;
    private final List<TransactionSynchronization> pending = new ArrayList<>();

    DeferredCallbacks(Executor executor) {
        this.executor = executor;
    }

    void addAll(List<TransactionSynchronization> callbacks) {
        pending.addAll(callbacks);
    }

    /** Runs and clears the callbacks of a branch that is no longer active or in doubt. */
    void run(ParticipantBranch branch) {
        if (pending.isEmpty()) {
            return;
        }
        List<TransactionSynchronization> callbacks = List.copyOf(pending);
        pending.clear();
        int status = branch.condition() instanceof BranchCondition.Committed
                ? TransactionSynchronization.STATUS_COMMITTED
                : branch.condition() instanceof BranchCondition.Aborted
                        ? TransactionSynchronization.STATUS_ROLLED_BACK
                        : TransactionSynchronization.STATUS_UNKNOWN;
        executor.execute(() -> CompletionCallbacks.run(callbacks, status, branch.transaction()));
    }
}
