package io.assent.participant.internal.branch;

import io.assent.participant.BranchMember;
import io.assent.participant.LocalBranches;
import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.transaction.PlatformTransactionManager;

/** The {@link LocalBranches} of a service that is a participant. */
public final class OwnBranches implements LocalBranches {

    private static final Logger LOG = LoggerFactory.getLogger(OwnBranches.class);

    private final UnitsOfWork units;
    private final ObjectProvider<PlatformTransactionManager> manager;
    private final OrmSupport orm;

    /**
     * Creates an instance for the service's participants.
     *
     * @param manager provides the transaction manager whose request-scoped resources are suspended
     */
    public OwnBranches(UnitsOfWork units, ObjectProvider<PlatformTransactionManager> manager, OrmSupport orm) {
        this.orm = orm;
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
        return units.participants().all().stream()
                .flatMap(participant -> participant.prepareOwn(context).stream())
                .toList();
    }

    /** A failure must neither keep the other databases locked nor hide the reason for the rollback from the caller. */
    @Override
    public void rollBack(TransactionContext context) {
        for (BranchWork participant : units.participants().all()) {
            try {
                participant.rollBackOwn(context);
            } catch (RuntimeException e) {
                LOG.warn(
                        "Failed to roll back the service's own branch: transaction={} participant={}",
                        context.idIfBegun().orElse(null),
                        participant.participant(),
                        e);
            }
        }
    }
}
