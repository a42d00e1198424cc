package io.assent.participant.internal.advice;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/** Looks up how the application has configured Spring's transaction management. Beans are resolved on first use. */
public final class SpringTransactions {

    private static final String ATTRIBUTE_SOURCE = "transactionAttributeSource";

    /** Spring adds the application-wide rollback rules to the attributes of this method. */
    static final class Defaults {
        @Transactional
        public void method() {}
    }

    private final ApplicationContext beans;
    private final Supplier<TransactionAttributeSource> attributes = SingletonSupplier.of(this::findAttributeSource);

    public SpringTransactions(ApplicationContext beans) {
        this.beans = beans;
    }

    private TransactionAttributeSource findAttributeSource() {
        return beans.containsBean(ATTRIBUTE_SOURCE)
                ? beans.getBean(ATTRIBUTE_SOURCE, TransactionAttributeSource.class)
                : beans.getBeanProvider(TransactionAttributeSource.class)
                        .getIfUnique(() -> new AnnotationTransactionAttributeSource(false));
    }

    /** Returns the class of the object whose method is invoked. */
    public static Class<?> targetClass(MethodInvocation invocation) {
        Object target = invocation.getThis();
        return target == null ? invocation.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
    }

    public static Isolation isolationOf(TransactionDefinition definition) {
        return isolationOf(definition.getIsolationLevel());
    }

    public static Isolation isolationOf(int level) {
        return Arrays.stream(Isolation.values())
                .filter(isolation -> isolation.value() == level)
                .findFirst()
                .orElse(Isolation.DEFAULT);
    }

    /**
     * Returns the transaction attributes of the invoked method, or null. They come from {@code @Transactional} or from
     * other transaction advice on the bean, such as rules by method name.
     */
    public @Nullable TransactionAttribute declared(MethodInvocation invocation) {
        Class<?> type = targetClass(invocation);
        Method method = invocation.getMethod();
        Object proxy = invocation instanceof ProxyMethodInvocation proxied ? proxied.getProxy() : null;
        Stream<TransactionAttributeSource> advice = Stream.concat(advisorsOf(proxy), advisorsOf(invocation.getThis()))
                .filter(advisor -> !(advisor instanceof PointcutAdvisor selective)
                        || selective.getPointcut().getMethodMatcher().matches(method, type))
                .flatMap(advisor -> advisor.getAdvice() instanceof TransactionAspectSupport transactions
                        ? Stream.ofNullable(transactions.getTransactionAttributeSource())
                        : Stream.empty());
        return Stream.concat(Stream.of(attributes.get()), advice)
                .flatMap(source -> Stream.ofNullable(source.getTransactionAttribute(method, type)))
                .findFirst()
                .orElse(null);
    }

    /** Returns the attributes of {@code @Transactional} on the invoked method or its class, or null. */
    public @Nullable TransactionAttribute annotated(MethodInvocation invocation) {
        return attributes.get().getTransactionAttribute(invocation.getMethod(), targetClass(invocation));
    }

    private static Stream<Advisor> advisorsOf(@Nullable Object bean) {
        return bean instanceof Advised advised ? Arrays.stream(advised.getAdvisors()) : Stream.empty();
    }

    /** Returns whether the transaction is declared on the {@code @DistributedTransactional} method being entered or left. */
    public static boolean isOfInitiatingMethod(@Nullable String transactionName) {
        return initiatingMethod().filter(name -> name.equals(transactionName)).isPresent();
    }

    /** Returns the qualified name of the running initiating method, unless a transactional method runs inside it. */
    public static Optional<String> initiatingMethod() {
        try {
            return TransactionAspectSupport.currentTransactionStatus() instanceof RollbackOnlyBridge.Status status
                    ? Optional.of(status.getTransactionName())
                    : Optional.empty();
        } catch (NoTransactionException e) {
            return Optional.empty();
        }
    }

    /** Combines the rules of an SDK annotation with those that Spring would apply to the method. */
    public Predicate<Throwable> rollbackOn(
            MethodInvocation invocation,
            Class<? extends Throwable>[] rollbackFor,
            Class<? extends Throwable>[] noRollbackFor) {
        TransactionAttribute spring = Objects.requireNonNullElseGet(declared(invocation), this::defaults);
        List<RollbackRuleAttribute> own = Stream.concat(
                        Arrays.stream(rollbackFor).map(RollbackRuleAttribute::new),
                        Arrays.stream(noRollbackFor).map(NoRollbackRuleAttribute::new))
                .toList();
        RuleBasedTransactionAttribute combined = new RuleBasedTransactionAttribute();
        combined.getRollbackRules().addAll(own);
        if (spring instanceof RuleBasedTransactionAttribute rules) {
            combined.getRollbackRules().addAll(rules.getRollbackRules());
        }
        return failure -> own.stream().anyMatch(rule -> rule.getDepth(failure) >= 0)
                ? combined.rollbackOn(failure)
                : spring.rollbackOn(failure);
    }

    private TransactionAttribute defaults() {
        return Objects.requireNonNullElseGet(
                attributes
                        .get()
                        .getTransactionAttribute(ClassUtils.getMethod(Defaults.class, "method"), Defaults.class),
                DefaultTransactionAttribute::new);
    }

    /**
     * Returns the transaction manager that {@code @Transactional} would choose.
     *
     * @param qualifier the name or qualifier given in an SDK annotation, or empty
     */
    public PlatformTransactionManager manager(String qualifier, MethodInvocation invocation) {
        TransactionAttribute declared = declared(invocation);
        String named = qualifier.isEmpty() && declared != null ? declared.getQualifier() : qualifier;
        if (StringUtils.hasText(named)) {
            return qualified(named);
        }
        String ofClass = BeanFactoryAnnotationUtils.getQualifierValue(targetClass(invocation));
        try {
            return StringUtils.hasText(ofClass) ? qualified(ofClass) : requireDefaultManager();
        } catch (NoSuchBeanDefinitionException e) {
            return requireDefaultManager(); // The qualifier of the class has another purpose.
        }
    }

    private PlatformTransactionManager qualified(String qualifier) {
        return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
                beans.getAutowireCapableBeanFactory(), PlatformTransactionManager.class, qualifier);
    }

    private PlatformTransactionManager requireDefaultManager() {
        return defaultManager().orElseGet(() -> beans.getBean(PlatformTransactionManager.class));
    }

    /** Returns the application's default transaction manager, if it has one. */
    public Optional<PlatformTransactionManager> defaultManager() {
        return defaultManager(beans);
    }

    /** Returns the default transaction manager among these beans, if there is one. */
    public static Optional<PlatformTransactionManager> defaultManager(BeanFactory beans) {
        TransactionManagementConfigurer configurer =
                beans.getBeanProvider(TransactionManagementConfigurer.class).getIfUnique();
        return configurer != null
                        && configurer.annotationDrivenTransactionManager() instanceof PlatformTransactionManager chosen
                ? Optional.of(chosen)
                : Optional.ofNullable(
                        beans.getBeanProvider(PlatformTransactionManager.class).getIfUnique());
    }

    /** Returns an invoker that runs methods in transactions of this manager. */
    public TransactionalInvoker invoker(
            TransactionManager manager, TransactionDefinition definition, Predicate<Throwable> rollbackOn) {
        return new TransactionalInvoker(manager, definition, rollbackOn, beans);
    }
}
