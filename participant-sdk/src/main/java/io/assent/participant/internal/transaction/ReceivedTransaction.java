package io.assent.participant.internal.transaction;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;

/**
 * The transaction of a call that this service has admitted. The adapter of a transport takes these steps:
 *
 * <ol>
 *   <li>It binds the {@link #context}, and runs the handler within {@link #enter}.
 *   <li>It runs the {@link #report} before the response is sent.
 *   <li>It calls {@link #end} when the call can do no more work, and {@link #release} when a shutdown need no longer
 *       wait for it.
 * </ol>
 */
public final class ReceivedTransaction {

    private final ServedCall call;
    private final TransactionContext context;
    private final LocalBranches branches;
    private final BranchReport report;
    private final TransactionContext.Scope admission;

    ReceivedTransaction(
            ServedCall call,
            TransactionContext context,
            LocalBranches branches,
            BranchReport report,
            TransactionContext.Scope admission) {
        this.call = call;
        this.context = context;
        this.branches = branches;
        this.report = report;
        this.admission = admission;
    }

    public TransactionContext context() {
        return context;
    }

    public BranchReport report() {
        return report;
    }

    /** Lets the current thread work in the service's branches, until the returned scope is closed. */
    public TransactionContext.Scope enter() {
        return branches.enterRequest(context, call::isCommitted);
    }

    /** Ends the context, so that no further work or call takes part. */
    public void end() {
        ContextState.of(context).end();
    }

    /** Stops delaying a shutdown. */
    public void release() {
        admission.close();
    }
}
