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
 * Runs between {@code @DistributedTransactional} and {@code @Transactional} on one method. That method is a single local
 * transaction, so it can use the request's persistence context, which is set aside for other initiators.
 */
public final class InitiatorSessionInterceptor implements MethodInterceptor {

    private static final Set<Integer> TRANSACTIONAL = Set.of(
            TransactionDefinition.PROPAGATION_REQUIRED,
            TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NESTED);

    private final UnitOfWorkTracker units;
    private final Supplier<OrmSupport> orm;
    private final MethodCache<Optional<PlatformTransactionManager>> managers;

    public InitiatorSessionInterceptor(UnitOfWorkTracker units, SpringTransactions spring, Supplier<OrmSupport> orm) {
        this.units = units;
        this.orm = orm;
        this.managers = new MethodCache<>(invocation -> Optional.ofNullable(spring.annotated(invocation))
                .filter(declared -> TRANSACTIONAL.contains(declared.getPropagationBehavior()))
                .map(declared -> spring.manager("", invocation)));
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Map<Object, Object> setAside =
                units.scope().flatMap(ThreadScope::resourcesAtEntry).orElse(null);
        if (setAside == null
                || units.position() != WorkPosition.BETWEEN_UNITS
                || !(managers.get(invocation).orElse(null) instanceof ResourceTransactionManager manager)) {
            return invocation.proceed();
        }
        Object factory = manager.getResourceFactory();
        Object session = setAside.get(TransactionSynchronizationUtils.unwrapResourceIfNecessary(factory));
        if (session != null
                && (TransactionSynchronizationManager.isSynchronizationActive()
                        || TransactionSynchronizationManager.hasResource(factory)
                        || !orm.get().releaseConnection(session))) {
            return invocation.proceed(); // The request's entities are not flushed, and so must stay watched.
        }
        orm.get().stopWatching(factory);
        if (session == null) {
            return invocation.proceed();
        }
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
