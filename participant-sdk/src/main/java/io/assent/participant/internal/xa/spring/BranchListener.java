package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.context.ThreadTransaction;
import io.assent.participant.internal.jdbc.EnclosingMethod;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.Destination.Hook;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.AbstractTransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Listens to the Spring transactions of one transaction manager. It executes their {@link Destination}, and follows each
 * unit of work to its end. A unit's after-commit callbacks are deferred until the outcome is known.
 *
 * <p>Spring does not give listeners a transaction's propagation and isolation level. The subclass {@link
 * ProgrammaticTransactions} obtains them by intercepting the manager, and overrides {@link #beforeBegin}. The version
 * here is the fallback for a manager that cannot be intercepted, because it is final or a proxy.
 */
public class BranchListener implements TransactionExecutionListener {

    final String name;
    final PlatformTransactionManager manager;
    final UnitOfWorkTracker units;

    /** Overloaded methods share a qualified name, and only some of them may have {@code @Transactional}. */
    private record Initiator(String name, boolean transactional) {}

    private final Map<Initiator, EnclosingMethod> initiators = new ConcurrentHashMap<>();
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
    }

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        if (units.position() != WorkPosition.NO_TRANSACTION && !transaction.isNested()) {
            DefaultTransactionDefinition visible = new DefaultTransactionDefinition();
            visible.setName(transaction.getTransactionName());
            visible.setReadOnly(transaction.isReadOnly());
            execute(decide(Hook.LISTENER, visible), transaction, visible);
        }
    }

    /** Returns the destination of a new transaction, after ending any unit that only awaits the release of its connection. */
    final Destination decide(Hook hook, TransactionDefinition definition) {
        if (units.position() != WorkPosition.INDEPENDENT) {
            units.endCompletedUnit();
        }
        return Destination.of(hook, units.position(), definition, new ThreadFacts(units, manager, definition));
    }

    /**
     * Executes the destination of a new transaction.
     *
     * @param transaction null if this listener has not seen it begin, and so could not follow a unit to its end
     */
    final void execute(
            Destination destination, @Nullable TransactionExecution transaction, TransactionDefinition definition) {
        switch (destination) {
            case JOIN_UNIT -> startUnit(transaction, () -> units.current().orElseThrow());
            case BEGIN_UNIT -> startUnit(transaction, () -> beginUnit(definition));
            case READ_FROM_POOL -> participant().rejectIfHeldElsewhere(context());
            case REJECT_FOREIGN_MANAGER ->
                throw new WorkOutsideBranchException("A transaction of \"" + name
                        + "\" inside a branch would commit independently, because the branch uses another transaction"
                        + " manager. Declare its database in assent.participant.databases, or call it from a method with"
                        + " @Transactional(propagation = NOT_SUPPORTED).");
            case REJECT_UNKNOWN_PROPAGATION ->
                throw new WorkOutsideBranchException("The transaction manager \"" + name
                        + "\" is final or a proxy, so the SDK cannot determine whether its transaction is meant to join the"
                        + " enclosing branch of another database. Annotate the method with @Branch(\"" + name + "\").");
            case REJECT_UNOBSERVABLE_WRITES -> throw UnjoinedTransaction.unobservable(name);
            default -> {} // The thread's position already leads the work to its destination.
        }
    }

    private void startUnit(@Nullable TransactionExecution transaction, Supplier<UnitOfWork> unit) {
        if (manager instanceof AbstractPlatformTransactionManager settings
                && settings.getTransactionSynchronization()
                        == AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER) {
            throw new IllegalStateException("The transaction manager \"" + name
                    + "\" has transaction synchronization disabled. Enable it, because branches require it.");
        }
        if (transaction != null) {
            unit.get().startAs(transaction, name);
        }
    }

    private UnitOfWork beginUnit(TransactionDefinition definition) {
        Isolation isolation = SpringTransactions.isolationOf(definition);
        // A unit inside another does not inherit the level that the enclosing method requested for its own database.
        if (isolation == Isolation.DEFAULT && units.current().isEmpty()) {
            isolation = units.scope().orElseThrow().requestedIsolation();
        }
        // An initiating method may only call other services, and then needs no branch.
        boolean lazy = context().isInitiated()
                && participant().workIn(context()).isEmpty()
                && isolation == Isolation.DEFAULT
                && SpringTransactions.isOfInitiatingMethod(definition.getName());
        return lazy
                ? units.beginLazily(participant(), context(), manager)
                : units.begin(participant(), context(), manager, definition.isReadOnly(), isolation);
    }

    private XaParticipant participant() {
        return units.participants().of(manager).orElseThrow();
    }

    private static TransactionContext context() {
        return Objects.requireNonNull(TransactionContext.current());
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        if (failure == null && !transaction.isNested() && transaction instanceof TransactionStatus status) {
            ThreadTransaction.afterBegin(transaction);
            units.scope().ifPresent(scope -> scope.addTransaction(manager, status));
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
            Scope enclosing = unit.isAdvised() ? () -> {} : enclose(unit, transaction);
            TransactionSynchronizationManager.registerSynchronization(new UnitSynchronization(unit, enclosing));
            if (!unit.isAdvised()) {
                fetchConnection(unit);
            }
        } else if (!unit.isAdvised()) {
            units.end(unit);
        }
    }

    /** Lets the transactions that join an initiating method's own keep their isolation level and timeout. */
    private Scope enclose(UnitOfWork unit, TransactionExecution transaction) {
        Optional<String> initiator = SpringTransactions.initiatingMethod();
        if (initiator.filter(transaction.getTransactionName()::equals).isPresent()) {
            return describe(initiator.get(), true).enter(manager, unit.resources()::connection)::close;
        }
        initiator.ifPresent(method -> warnIfWidened(method, unit, transaction));
        return () -> {};
    }

    /** An additional database can only be used through an inner transaction, and the SDK's own units have no name. */
    private void warnIfWidened(String initiator, UnitOfWork unit, TransactionExecution inner) {
        if (!inner.getTransactionName().isEmpty()
                && !inner.isReadOnly()
                && units.participants().isMain(unit.owner())) {
            describe(initiator, false).reportDeferred(inner.getTransactionName());
        }
    }

    private EnclosingMethod describe(String initiator, boolean transactional) {
        return initiators.computeIfAbsent(
                new Initiator(initiator, transactional),
                key -> new EnclosingMethod(initiator, transactional, /* declaresIsolation= */ false));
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
        private final Scope enclosing;

        UnitSynchronization(UnitOfWork unit, Scope enclosing) {
            this.unit = unit;
            this.enclosing = enclosing;
        }

        @Override
        public void suspend() {
            unit.setSuspended(true);
        }

        @Override
        public void resume() {
            units.current()
                    .filter(inner -> inner != unit && inner.isCompleted())
                    .ifPresent(inner -> inner.resources().releaseConnection());
            units.endCompletedUnit();
            unit.setSuspended(false);
        }

        @Override
        public void beforeCommit(boolean readOnly) {
            unit.rejectForeignResources();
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
            enclosing.close();
            unit.complete(status == STATUS_COMMITTED);
            if (!unit.isAdvised()) {
                // Wrappers may still run statements while the connection is closed.
                unit.access().whenReleased(units::endCompletedUnit);
            }
        }
    }
}
