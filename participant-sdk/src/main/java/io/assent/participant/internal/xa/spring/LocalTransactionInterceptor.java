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
 * Runs before {@code @Transactional} and reports the attributes that Spring's transaction listeners do not see.
 *
 * <ul>
 *   <li>{@code NOT_SUPPORTED} and {@code REQUIRES_NEW} can make the method's {@link Destination} independent work.
 *   <li>An isolation level must be known before the branch is opened.
 *   <li>An {@link EnclosingTransaction} applies the level and the timeout of a method that joins it. {@link
 *       ProgrammaticTransactions} reports such a method too, but misses {@code NESTED} and cannot intercept every
 *       manager.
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
     * @param manager provides the transaction manager whose request-scoped resources independent work sets aside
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
        PlatformTransactionManager ofMethod;
        try {
            ofMethod = spring.manager("", invocation);
        } catch (NoSuchBeanDefinitionException e) {
            return () -> {}; // The method has a reactive manager, or Spring reports the error.
        }
        DefaultTransactionDefinition named = new DefaultTransactionDefinition(attribute);
        named.setName(ClassUtils.getQualifiedMethodName(invocation.getMethod(), type));
        AtomicBoolean ended = new AtomicBoolean();
        EnclosingTransaction.join(ofMethod, named, ended::get);
        return () -> ended.set(true);
    }

    /** Marks the thread's work as independent, or else requests the isolation level, until the scope is closed. */
    private Scope applyToThread(TransactionAttribute attribute, Method method, Class<?> type) {
        Predicate<Fact> facts =
                fact -> fact == Fact.OF_INITIATING_METHOD && AnnotationPointcuts.isDistributed(method, type);
        if (Destination.of(Hook.ANNOTATION, units.position(), attribute, facts) == Destination.ASK_MANAGER) {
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
