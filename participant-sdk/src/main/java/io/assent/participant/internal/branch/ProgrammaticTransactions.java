package io.assent.participant.internal.branch;

import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.advice.ThrowingCall;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.cglib.proxy.MethodProxy;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.interceptor.DelegatingTransactionAttribute;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Applies the propagation and isolation level of a {@code TransactionTemplate}, or of a direct call to the transaction
 * manager, inside a {@code @DistributedTransactional} method. Spring finds no local transaction to suspend there, so
 * {@code REQUIRES_NEW} and {@code NOT_SUPPORTED} would otherwise have no effect and the work would join the branch.
 * {@link LocalTransactionInterceptor} does the same for annotated methods.
 */
public final class ProgrammaticTransactions implements TransactionExecutionListener, MethodInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(ProgrammaticTransactions.class);

    /**
     * Holds a transaction whose definition matters, from Spring's listener callback until the call of {@code doBegin}
     * that follows it. Ordinary local transactions and those of {@code @Branch} methods are never stored.
     */
    private static final ThreadLocal<@Nullable TransactionExecution> BEGINNING = new ThreadLocal<>();

    private final BranchListener listener;
    private final UnitsOfWork units;

    /** Has one entry for each open independent transaction, keyed by the manager's transaction object. */
    private final Map<Object, Scope> independent = new ConcurrentHashMap<>();

    private ProgrammaticTransactions(BranchListener listener, UnitsOfWork units) {
        this.listener = listener;
        this.units = units;
    }

    /** Ties the manager's transactions to the branch, and returns the object that replaces the bean. */
    public static AbstractPlatformTransactionManager observe(
            String name, AbstractPlatformTransactionManager manager, UnitsOfWork units) {
        if (!ManagerSubclass.supports(manager)) {
            LOG.warn(
                    "The transaction manager \"{}\" is final or a proxy, so the SDK cannot see the propagation of a"
                            + " TransactionTemplate. In a @DistributedTransactional method, REQUIRES_NEW on a template"
                            + " joins the branch. Use @Transactional(propagation = REQUIRES_NEW) there instead.",
                    name);
            manager.addListener(new BranchListener(name, manager, units));
            return manager;
        }
        AbstractPlatformTransactionManager copy = ManagerSubclass.copy(manager);
        BranchListener listener = new BranchListener(name, copy, units);
        ProgrammaticTransactions transactions = new ProgrammaticTransactions(listener, units);
        ManagerSubclass.intercept(copy, transactions);
        copy.addListener(transactions);
        manager.addListener(listener); // The application may have kept a reference to the original.
        return copy;
    }

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        if (listener.beforeDefinitionIsKnown(transaction)) {
            BEGINNING.set(transaction);
        }
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        listener.afterBegin(transaction, failure);
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        listener.beforeCommit(transaction);
    }

    @Override
    public @Nullable Object intercept(Object manager, Method method, Object[] arguments, MethodProxy original)
            throws Throwable {
        ThrowingCall call = () -> original.invokeSuper(manager, arguments);
        switch (method.getName()) {
            case ManagerSubclass.BEGIN -> begin(arguments[0], (TransactionDefinition) arguments[1], call);
            case ManagerSubclass.SYNCHRONIZE ->
                synchronize((DefaultTransactionStatus) arguments[0], (TransactionDefinition) arguments[1], call);
            default -> cleanUp(arguments[0], call);
        }
        return null;
    }

    private void begin(Object transaction, TransactionDefinition definition, ThrowingCall doBegin) throws Throwable {
        // The entry belongs to an earlier transaction if another listener has prevented that one from beginning.
        if (!(BEGINNING.get() instanceof DefaultTransactionStatus status && status.getTransaction() == transaction)) {
            doBegin.run();
            return;
        }
        BEGINNING.remove();
        boolean nested = units.current().isPresent();
        if (isIndependent(definition, nested)) {
            independent.put(transaction, units.enterIndependentScope());
        } else {
            beginUnit(status, definition, nested);
        }
        try {
            doBegin.run();
        } catch (Throwable failure) {
            endIndependence(transaction);
            throw failure;
        }
    }

    /** Between units, {@link LocalTransactionInterceptor} has already applied the propagation of an annotated method. */
    private boolean isIndependent(TransactionDefinition definition, boolean nested) {
        if (definition.getPropagationBehavior() != TransactionDefinition.PROPAGATION_REQUIRES_NEW) {
            return false;
        }
        return nested || (isTemplate(definition) && units.isBetweenUnits());
    }

    /** A nested unit does not inherit the isolation level that the enclosing method requested for its own database. */
    private void beginUnit(TransactionExecution transaction, TransactionDefinition definition, boolean nested) {
        Scope isolation = !nested && definition.getIsolationLevel() == TransactionDefinition.ISOLATION_DEFAULT
                ? () -> {}
                : units.requestIsolation(SpringTransactions.isolationOf(definition));
        try {
            listener.beginUnit(transaction);
        } finally {
            isolation.close();
        }
    }

    private void synchronize(DefaultTransactionStatus status, TransactionDefinition definition, ThrowingCall prepare)
            throws Throwable {
        prepare.run();
        boolean notSupported = definition.getPropagationBehavior() == TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
        if (!(notSupported && isTemplate(definition) && hasNoUnitToSuspend())) {
            return;
        }
        if (!status.isNewSynchronization()) {
            throw new IllegalTransactionStateException("A TransactionTemplate with NOT_SUPPORTED cannot suspend the"
                    + " distributed transaction here, because Spring would not report when it ends. Move the work to a"
                    + " method with @Transactional(propagation = NOT_SUPPORTED).");
        }
        Scope scope = units.enterIndependentScope();
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int outcome) {
                scope.close();
            }
        });
    }

    /** Returns whether work belongs to the distributed transaction although this manager has no unit running. */
    private boolean hasNoUnitToSuspend() {
        return units.isBetweenUnits() || (units.isInUnit() && listener.isDirectlyInsideOtherParticipant());
    }

    private void cleanUp(Object transaction, ThrowingCall doCleanUp) throws Throwable {
        try {
            doCleanUp.run();
        } finally {
            endIndependence(transaction);
        }
    }

    /** Spring's advice passes the attributes of an annotated method as a {@link DelegatingTransactionAttribute}. */
    private static boolean isTemplate(TransactionDefinition definition) {
        return !(definition instanceof DelegatingTransactionAttribute);
    }

    private void endIndependence(Object transaction) {
        Scope scope = independent.isEmpty() ? null : independent.remove(transaction);
        if (scope != null) {
            scope.close();
        }
    }
}
