package io.assent.participant.internal.branch;

import io.assent.participant.BranchMember;
import io.assent.participant.LocalBranches;
import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.transaction.PlatformTransactionManager;

/** The branches of a participant, as the service sees them that begins a transaction or is called in one. */
public final class OwnBranches implements LocalBranches {

    private final BranchWork branchWork;
    private final UnitsOfWork units;
    private final ObjectProvider<PlatformTransactionManager> manager;

    /**
     * The branches of the service's participant.
     *
     * @param manager gives the transaction manager whose request-wide resources are taken away
     */
    public OwnBranches(BranchWork branchWork, UnitsOfWork units, ObjectProvider<PlatformTransactionManager> manager) {
        this.branchWork = branchWork;
        this.units = units;
        this.manager = manager;
    }

    @Override
    public Scope enterRequest(TransactionContext context, BooleanSupplier answered) {
        return units.enterRequest(context, answered)::close;
    }

    @Override
    public Scope join(TransactionContext context) {
        return units.mayWork(context) ? enter(context) : () -> {};
    }

    @Override
    public Scope enter(TransactionContext context) {
        TransactionContext.Scope entered = units.enterMethod(context);
        TransactionContext.Scope aside = RequestResources.takeAway(manager.getIfUnique());
        return () -> {
            aside.close();
            entered.close();
        };
    }

    @Override
    public List<BranchMember> prepare(TransactionContext context) {
        return branchWork.prepareOwn(context).stream().toList();
    }

    @Override
    public void rollBack(TransactionContext context) {
        branchWork.rollBackOwn(context);
    }
}
