package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.advice.MethodCache;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.jdbc.OrmSupport;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Gives the request's session, which is the persistence context of Open Session in View, back to a method that has both
 * {@code @DistributedTransactional} and {@code @Transactional}. This advice runs inside that of the first annotation,
 * and around that of the second.
 *
 * <p>{@link OwnBranches#enter} sets the session aside for every initiating method, and watches for entities that are
 * modified but never saved. A method with {@code @Transactional} is a single local transaction, whose commit flushes
 * such entities. The method can therefore use the session as it does without the SDK, and needs no watching.
 */
public final class InitiatorSessionInterceptor implements MethodInterceptor {

    private static final Set<Integer> BEGINS_TRANSACTION = Set.of(
            TransactionDefinition.PROPAGATION_REQUIRED,
            TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NESTED);

    private final UnitOfWorkTracker units;
    private final Supplier<OrmSupport> orm;

    /** The manager of each method's own transaction, or empty if the method begins none. */
    private final MethodCache<Optional<PlatformTransactionManager>> managers;

    public InitiatorSessionInterceptor(UnitOfWorkTracker units, SpringTransactions spring, Supplier<OrmSupport> orm) {
        this.units = units;
        this.orm = orm;
        this.managers = new MethodCache<>(invocation -> Optional.ofNullable(spring.annotated(invocation))
                .filter(declared -> BEGINS_TRANSACTION.contains(declared.getPropagationBehavior()))
                .map(declared -> spring.manager("", invocation)));
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        // Null outside the scope of the outermost initiating method. A method that is called inside a unit shares that
        // scope, so the position is checked too.
        Map<Object, Object> setAside =
                units.scope().flatMap(ThreadScope::resourcesAtEntry).orElse(null);
        if (setAside != null
                && units.position() == WorkPosition.BETWEEN_UNITS
                && managers.get(invocation).orElse(null) instanceof ResourceTransactionManager manager) {
            return proceedAsSingleTransaction(invocation, manager.getResourceFactory(), setAside);
        }
        return invocation.proceed();
    }

    /**
     * Runs an outermost initiating method that begins its own Spring transaction, with the request's session if
     * possible.
     *
     * @param factory the key under which the method's manager finds its session
     * @param setAside the resources that the thread had before the method
     */
    private @Nullable Object proceedAsSingleTransaction(
            MethodInvocation invocation, Object factory, Map<Object, Object> setAside) throws Throwable {
        Object session = setAside.get(TransactionSynchronizationUtils.unwrapResourceIfNecessary(factory));
        if (session == null) {
            // The watch also covers sessions that the method opens. The only one here is that of its own transaction.
            orm.get().stopWatching(factory);
            return invocation.proceed();
        }
        // The session must give up any connection that it holds, so that it obtains the branch's connection next.
        boolean canUseSession = !isThreadOccupied(factory) && orm.get().releaseConnection(session);
        if (!canUseSession) {
            return invocation.proceed(); // The session stays aside, so its entities must stay watched.
        }
        orm.get().stopWatching(factory);
        return proceedWithSession(invocation, factory, session);
    }

    /** Returns whether an enclosing method has its own synchronization or session, which must not be replaced. */
    private static boolean isThreadOccupied(Object factory) {
        return TransactionSynchronizationManager.isSynchronizationActive()
                || TransactionSynchronizationManager.hasResource(factory);
    }

    private @Nullable Object proceedWithSession(MethodInvocation invocation, Object factory, Object session)
            throws Throwable {
        orm.get().clearUnlessCommitted(Objects.requireNonNull(TransactionContext.current()), session);
        TransactionSynchronizationManager.bindResource(factory, session);
        try {
            return invocation.proceed();
        } finally {
            TransactionSynchronizationManager.unbindResourceIfPossible(factory);
            orm.get().releaseConnection(session);
        }
    }
}
