package io.assent.participant.internal.branch;

import io.assent.participant.BranchMember;
import io.assent.participant.LocalBranches;
import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.transaction.PlatformTransactionManager;

/** The {@link LocalBranches} of a service that is a participant. */
public final class OwnBranches implements LocalBranches {

    private final OwnParticipants participants;
    private final UnitsOfWork units;
    private final ObjectProvider<PlatformTransactionManager> manager;
    private final OrmSupport orm;

    /**
     * Creates an instance for the service's participants.
     *
     * @param manager provides the transaction manager whose request-scoped resources are suspended
     */
    public OwnBranches(
            OwnParticipants participants,
            UnitsOfWork units,
            ObjectProvider<PlatformTransactionManager> manager,
            OrmSupport orm) {
        this.orm = orm;
        this.participants = participants;
        this.units = units;
        this.manager = manager;
    }

    @Override
    public Scope enterRequest(TransactionContext context, BooleanSupplier responseCommitted) {
        return units.enterRequest(context, responseCommitted)::close;
    }

    @Override
    public Scope join(TransactionContext context) {
        return units.mayWork(context) ? enter(context) : () -> {};
    }

    @Override
    public Scope enter(TransactionContext context) {
        boolean outermost = !units.isImplicit(context) && units.current().isEmpty();
        TransactionContext.Scope entered = units.enterMethod(context);
        PlatformTransactionManager primary = manager.getIfUnique();
        TransactionContext.Scope watched =
                outermost ? orm.watchEntities(context, RequestResources.find(primary)) : () -> {};
        TransactionContext.Scope suspended = RequestResources.suspend(primary, orm);
        return () -> {
            try {
                watched.close();
            } finally {
                suspended.close();
                entered.close();
            }
        };
    }

    @Override
    public List<BranchMember> prepare(TransactionContext context) {
        return participants.all().stream()
                .flatMap(participant -> participant.prepareOwn(context).stream())
                .toList();
    }

    @Override
    public void rollBack(TransactionContext context) {
        participants.all().forEach(participant -> participant.rollBackOwn(context));
    }
}
