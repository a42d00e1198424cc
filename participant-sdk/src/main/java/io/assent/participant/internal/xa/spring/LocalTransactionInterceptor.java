package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.jdbc.EnclosingTransaction;
import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.xa.spring.Destination.Fact;
import io.assent.participant.internal.xa.spring.Destination.Hook;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringValueResolver;
import org.springframework.util.function.SingletonSupplier;

/**
 * Runs before the advice of {@code @Transactional}, and passes the annotation's attributes to the SDK, because Spring's
 * transaction listeners do not see them. The SDK needs them for three purposes:
 *
 * <ul>
 *   <li>{@code NOT_SUPPORTED} and {@code REQUIRES_NEW} can make the method's work independent of the distributed
 *       transaction, as {@link Destination} decides.
 *   <li>An isolation level must be known before the branch is opened.
 *   <li>If the method joins an {@link EnclosingTransaction}, that transaction applies the method's isolation level and
 *       timeout. {@link ProgrammaticTransactions} reports such joins too, but it misses {@code NESTED} and cannot
 *       intercept every transaction manager.
 * </ul>
 */
public final class LocalTransactionInterceptor extends StaticMethodMatcherPointcut implements MethodInterceptor {

    // Spring's own source is not used: pointcuts are matched while that bean is still being created.
    private final AnnotationTransactionAttributeSource attributes = new AnnotationTransactionAttributeSource(false);

    private final UnitOfWorkTracker units;
    private final Supplier<@Nullable PlatformTransactionManager> manager;
    private final Supplier<OrmSupport> orm;
    private final SpringTransactions spring;

    /**
     * Creates the advice, which is also its own pointcut.
     *
     * @param manager provides the transaction manager. Its request-scoped resources, such as the {@code EntityManager}
     *     of Open Session in View, are unbound from the thread during independent work
     * @param placeholders resolves placeholders in annotations
     */
    public LocalTransactionInterceptor(
            UnitOfWorkTracker units,
            ObjectProvider<PlatformTransactionManager> manager,
            Supplier<OrmSupport> orm,
            SpringTransactions spring,
            StringValueResolver placeholders) {
        this.units = units;
        this.manager = SingletonSupplier.of(manager::getIfUnique);
        this.orm = orm;
        this.spring = spring;
        attributes.setEmbeddedValueResolver(placeholders);
        setClassFilter(attributes::isCandidateClass);
    }

    @Override
    public boolean matches(Method method, Class<?> targetClass) {
        TransactionAttribute attribute = attributes.getTransactionAttribute(method, targetClass);
        return attribute != null
                && (attribute.getPropagationBehavior() == TransactionDefinition.PROPAGATION_NOT_SUPPORTED
                        || attribute.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW
                        || attribute.getIsolationLevel() != TransactionDefinition.ISOLATION_DEFAULT
                        || attribute.getTimeout() != TransactionDefinition.TIMEOUT_DEFAULT);
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        if (TransactionContext.current() == null && !EnclosingTransaction.exists()) {
            return invocation.proceed();
        }
        Class<?> type = SpringTransactions.targetClass(invocation);
        TransactionAttribute attribute = attributes.getTransactionAttribute(invocation.getMethod(), type);
        if (attribute == null) {
            return invocation.proceed();
        }
        Scope joined = EnclosingTransaction.exists() ? joinEnclosing(attribute, invocation, type) : () -> {};
        try (joined) {
            Scope scope = TransactionContext.current() == null
                    ? () -> {}
                    : applyToThread(attribute, invocation.getMethod(), type);
            try (scope) {
                return invocation.proceed();
            }
        }
    }

    /** Tells the enclosing transaction that the method joins it, until the scope is closed. */
    private Scope joinEnclosing(TransactionAttribute attribute, MethodInvocation invocation, Class<?> type) {
        if (!EnclosingTransaction.joins(attribute)) {
            return () -> {};
        }
        PlatformTransactionManager methodManager;
        try {
            methodManager = spring.manager(/* qualifier= */ "", invocation);
        } catch (NoSuchBeanDefinitionException e) {
            return () -> {}; // Either the method has a reactive manager, or Spring will report the missing bean.
        }
        DefaultTransactionDefinition named = new DefaultTransactionDefinition(attribute);
        named.setName(ClassUtils.getQualifiedMethodName(invocation.getMethod(), type));
        AtomicBoolean ended = new AtomicBoolean();
        EnclosingTransaction.join(methodManager, named, ended::get);
        return () -> ended.set(true);
    }

    /** Marks the thread's work as independent, or else requests the isolation level, until the scope is closed. */
    private Scope applyToThread(TransactionAttribute attribute, Method method, Class<?> type) {
        Predicate<Fact> facts =
                fact -> fact == Fact.OF_INITIATING_METHOD && AnnotationPointcuts.isDistributed(method, type);
        if (Destination.of(Hook.ANNOTATION, units.position(), attribute, facts) == Destination.ASK_MANAGER) {
            // The annotation does not decide the destination, so the method may still begin a unit and open the branch.
            return units.requestIsolation(SpringTransactions.isolationOf(attribute));
        }
        Scope suspended = new RequestResources(manager.get(), orm.get()).suspend();
        Scope independent = units.enterIndependentScope();
        return () -> {
            independent.close();
            suspended.close();
        };
    }
}
