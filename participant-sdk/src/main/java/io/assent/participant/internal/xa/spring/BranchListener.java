package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.context.ThreadTransaction;
import io.assent.participant.internal.jdbc.EnclosingMethod;
import io.assent.participant.internal.jdbc.EnclosingTransaction;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Listens to the Spring transactions of one transaction manager and ties them to the branch. {@link UnitStarter} decides
 * which of them become units of work, and this class follows each unit to its end.
 *
 * <p>Inside an initiating method, each transaction becomes a unit of work in the service's branch. A unit's
 * after-commit callbacks are deferred until the outcome is known. Any other transaction inside a distributed transaction
 * commits regardless of the outcome, and so may only read unless the application has declared it independent.
 *
 * <p>Spring does not give listeners a transaction's definition, with its propagation and isolation level. The subclass
 * {@link ProgrammaticTransactions} obtains that by intercepting the manager, and overrides {@link #beforeBegin}. The
 * version here is the fallback for a manager that cannot be intercepted, because it is final or a proxy.
 */
public class BranchListener implements TransactionExecutionListener {

    private final String name;
    private final PlatformTransactionManager manager;
    final UnitOfWorkTracker units;
    final UnitStarter starter;

    /** The initiating methods with {@code @Transactional}, by qualified name. */
    private final Map<String, EnclosingMethod> transactionalInitiators = new ConcurrentHashMap<>();

    /** Kept apart, because overloaded methods share a name. */
    private final Map<String, EnclosingMethod> otherInitiators = new ConcurrentHashMap<>();

    private final AtomicBoolean listenersChecked = new AtomicBoolean();

    /**
     * Creates a listener for the given transaction manager.
     *
     * @param name the bean name of the transaction manager
     */
    public BranchListener(String name, PlatformTransactionManager manager, UnitOfWorkTracker units) {
        this.name = name;
        this.manager = manager;
        this.units = units;
        this.starter = new UnitStarter(name, manager, units);
    }

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        if (starter.announce(transaction) == UnitStarter.Announcement.SETTLED) {
            return;
        }
        if (units.current().isPresent() && !transaction.isReadOnly()) {
            throw new WorkOutsideBranchException("The transaction manager \"" + name
                    + "\" is final or a proxy, so the SDK cannot determine whether its transaction is meant to join the"
                    + " enclosing branch of another database. Annotate the method with @Branch(\"" + name + "\").");
        }
        starter.beginUnitIfInBranch(transaction);
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        if (failure == null && !transaction.isNested() && transaction instanceof TransactionStatus status) {
            ThreadTransaction.afterBegin(transaction);
            units.scope().ifPresent(scope -> scope.transactions().add(manager, status));
            if (!transaction.isReadOnly()
                    && units.position().isOutsideUnits()
                    && !KnownCaller.BEAN_CREATION.isOnStack()) {
                TransactionSynchronizationManager.registerSynchronization(
                        new UnjoinedTransaction(name, manager, transaction));
            }
        }
        UnitOfWork unit = unitOf(transaction);
        if (unit == null) {
            return;
        }
        if (failure == null) {
            unit.recordBoundResource();
            TransactionSynchronizationManager.registerSynchronization(
                    new UnitSynchronization(unit, encloseIfInitiating(unit, transaction)));
            if (!unit.isAdvised()) {
                fetchConnection(unit);
            }
        } else if (!unit.isAdvised()) {
            units.end(unit);
        }
    }

    /**
     * Lets the transactions that join an initiating method keep their isolation level and timeout, and reports those that
     * an initiating method without {@code @Transactional} widens.
     */
    private @Nullable EnclosingTransaction encloseIfInitiating(UnitOfWork unit, TransactionExecution transaction) {
        String initiator =
                unit.isAdvised() ? null : SpringTransactions.initiatingMethod().orElse(null);
        if (initiator == null) {
            return null;
        }
        String inner = transaction.getTransactionName();
        if (initiator.equals(inner)) {
            return describe(initiator, true).enter(manager, unit.owner().requestResources(manager)::connection);
        }
        // An additional database can only be used in this way, and the SDK's own units have no name.
        if (!inner.isEmpty()
                && !transaction.isReadOnly()
                && unit.owner() == units.participants().main().orElse(null)) {
            describe(initiator, false).reportDeferred(inner);
        }
        return null;
    }

    private EnclosingMethod describe(String initiator, boolean transactional) {
        return (transactional ? transactionalInitiators : otherInitiators)
                .computeIfAbsent(
                        initiator,
                        method -> new EnclosingMethod(method, transactional, /* declaresIsolation= */ false));
    }

    /**
     * Makes a lazy proxy fetch its connection now, so that the unit's first one is the manager's.
     *
     * <p>This method must not throw. Spring does not clean up after a failed {@code afterBegin}, so the transaction would
     * stay bound to the thread, and later requests would join it and never commit. The proxy tries again at the first
     * statement or at the commit, where Spring handles the failure.
     */
    private static void fetchConnection(UnitOfWork unit) {
        try {
            unit.access().isUsedByCurrentTransaction(); // Unwraps the connection, which a lazy proxy must then fetch.
        } catch (RuntimeException | Error failure) {
            unit.access().recordViolation("the local transaction could not obtain its connection: " + failure);
        }
    }

    /** Called by Spring after all before-completion callbacks, just before the commit, which is a no-op in a unit. */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
        beforeEnd(transaction);
        UnitOfWork unit = unitOf(transaction);
        if (unit == null || transaction.isNested()) {
            return;
        }
        checkOtherListeners();
        Runnable defer = () -> {
            deferCallbacks(unit);
            unit.prepareCallbacks(units.contextCarrier());
        };
        defer.run();
        unit.access().expectCommit(defer); // An entity listener can register callbacks during the last flush.
    }

    private void checkOtherListeners() {
        if (!listenersChecked.getAndSet(true) && manager instanceof ConfigurableTransactionManager observed) {
            observed.getTransactionExecutionListeners().stream()
                    .filter(listener -> !(listener instanceof BranchListener))
                    .forEach(listener -> CommitObservers.warnIfImplemented(
                            listener,
                            TransactionExecutionListener.class,
                            "afterCommit",
                            TransactionExecution.class,
                            Throwable.class));
        }
    }

    /** An initiating method that has marked its own local transaction rollback-only expects the abort. */
    @Override
    public void beforeRollback(TransactionExecution transaction) {
        beforeEnd(transaction);
        TransactionContext context = TransactionContext.current();
        if (context != null
                && transaction instanceof AbstractTransactionStatus status
                && status.isLocalRollbackOnly()
                && SpringTransactions.isOfInitiatingMethod(transaction.getTransactionName())) {
            context.setRollbackOnly(transaction.getTransactionName() + " marked the transaction rollback-only");
        }
    }

    /** Lets the callbacks of an ordinary local transaction begin a distributed transaction or a saga. */
    private void beforeEnd(TransactionExecution transaction) {
        if (units.position() == WorkPosition.NO_TRANSACTION) {
            ThreadTransaction.beforeEnd(transaction);
        }
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
        ThreadTransaction.afterEnd(transaction);
    }

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
        ThreadTransaction.afterEnd(transaction);
    }

    /** Takes the application's callbacks away from Spring. They run once the outcome of the unit's work is known. */
    private static void deferCallbacks(UnitOfWork unit) {
        unit.addCallbacks(Synchronizations.remove(each -> !(each instanceof UnitSynchronization)));
    }

    private @Nullable UnitOfWork unitOf(TransactionExecution transaction) {
        return units.current().filter(unit -> unit.runsAs(transaction)).orElse(null);
    }

    /** Tracks the life cycle of the unit's own Spring transaction. */
    private final class UnitSynchronization implements TransactionSynchronization {

        private final UnitOfWork unit;
        private final @Nullable EnclosingTransaction enclosing;

        UnitSynchronization(UnitOfWork unit, @Nullable EnclosingTransaction enclosing) {
            this.unit = unit;
            this.enclosing = enclosing;
        }

        @Override
        public void suspend() {
            unit.suspend();
        }

        @Override
        public void resume() {
            units.current()
                    .filter(inner -> inner != unit && inner.isCompleted())
                    .ifPresent(inner -> inner.resources().releaseConnection());
            units.endCompletedUnit();
            unit.resume();
        }

        @Override
        public void beforeCommit(boolean readOnly) {
            unit.resources().rejectForeign();
            if (!unit.isAdvised()) {
                unit.requireBranchConnection();
            }
        }

        @Override
        public void beforeCompletion() {
            deferCallbacks(unit);
        }

        @Override
        public void afterCompletion(int status) {
            if (enclosing != null) {
                enclosing.close();
            }
            unit.complete(status == STATUS_COMMITTED);
            if (!unit.isAdvised()) {
                // Wrappers may still run statements while the connection is closed.
                unit.access().whenReleased(units::endCompletedUnit);
            }
        }
    }
}
