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

/**
 * Tells the SDK's interceptors what Spring would do for a method: which transaction attributes, rollback rules and
 * transaction manager apply. The SDK's annotations thereby follow the application's configuration, as
 * {@code @Transactional} does. Beans are resolved on first use.
 */
public final class SpringTransactions {

    private static final String ATTRIBUTE_SOURCE = "transactionAttributeSource";

    /**
     * A sample with a plain {@code @Transactional} method, which is never called. Spring adds the application-wide
     * rollback rules to its attributes, and {@link #defaults} reads them from there.
     */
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
        Stream<TransactionAttributeSource> ofAdvisors = advisorsAround(invocation)
                .filter(advisor -> appliesTo(advisor, method, type))
                .flatMap(SpringTransactions::attributeSourceOf);
        return Stream.concat(Stream.of(attributes.get()), ofAdvisors)
                .flatMap(source -> Stream.ofNullable(source.getTransactionAttribute(method, type)))
                .findFirst()
                .orElse(null);
    }

    /** Like {@link #declared}, but only for {@code @Transactional} on the invoked method or its class. */
    public @Nullable TransactionAttribute annotated(MethodInvocation invocation) {
        return attributes.get().getTransactionAttribute(invocation.getMethod(), targetClass(invocation));
    }

    /** Returns the advisors of the invoked proxy, and those of its target if that is a proxy too. */
    private static Stream<Advisor> advisorsAround(MethodInvocation invocation) {
        Object proxy = invocation instanceof ProxyMethodInvocation proxied ? proxied.getProxy() : null;
        return Stream.concat(advisorsOf(proxy), advisorsOf(invocation.getThis()));
    }

    private static Stream<Advisor> advisorsOf(@Nullable Object bean) {
        return bean instanceof Advised advised ? Arrays.stream(advised.getAdvisors()) : Stream.empty();
    }

    private static boolean appliesTo(Advisor advisor, Method method, Class<?> type) {
        return !(advisor instanceof PointcutAdvisor selective)
                || selective.getPointcut().getMethodMatcher().matches(method, type);
    }

    private static Stream<TransactionAttributeSource> attributeSourceOf(Advisor advisor) {
        return advisor.getAdvice() instanceof TransactionAspectSupport transactions
                ? Stream.ofNullable(transactions.getTransactionAttributeSource())
                : Stream.empty();
    }

    /**
     * Returns whether a local transaction that is beginning or ending belongs to the {@code @DistributedTransactional}
     * method itself, and not to a method that it calls. Spring names a transaction after its method.
     */
    public static boolean isOfInitiatingMethod(@Nullable String transactionName) {
        return initiatingMethod().filter(name -> name.equals(transactionName)).isPresent();
    }

    /**
     * Returns the qualified name of the running {@code @DistributedTransactional} method, or empty if there is none.
     * The name comes from Spring's current {@code TransactionStatus}, which {@link RollbackOnlyBridge} supplies for
     * such a method. The result is therefore also empty while a transactional method runs inside that method.
     */
    public static Optional<String> initiatingMethod() {
        try {
            return TransactionAspectSupport.currentTransactionStatus() instanceof RollbackOnlyBridge.Status status
                    ? Optional.of(status.getTransactionName())
                    : Optional.empty();
        } catch (NoTransactionException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a predicate for the exceptions that roll the method's transaction back.
     *
     * <p>If a rule of the SDK's annotation matches an exception, the SDK's and Spring's rules are combined, and the
     * rule for the closest superclass of the exception wins. Otherwise Spring's {@link TransactionAttribute} decides
     * alone, because it may have logic of its own that the combined rules would miss.
     */
    public Predicate<Throwable> rollbackOn(
            MethodInvocation invocation,
            Class<? extends Throwable>[] rollbackFor,
            Class<? extends Throwable>[] noRollbackFor) {
        TransactionAttribute springAttribute = Objects.requireNonNullElseGet(declared(invocation), this::defaults);
        List<RollbackRuleAttribute> sdkRules = Stream.concat(
                        Arrays.stream(rollbackFor).map(RollbackRuleAttribute::new),
                        Arrays.stream(noRollbackFor).map(NoRollbackRuleAttribute::new))
                .toList();
        RuleBasedTransactionAttribute allRules = new RuleBasedTransactionAttribute();
        allRules.getRollbackRules().addAll(sdkRules);
        if (springAttribute instanceof RuleBasedTransactionAttribute springRules) {
            allRules.getRollbackRules().addAll(springRules.getRollbackRules());
        }
        return failure ->
                anyMatches(sdkRules, failure) ? allRules.rollbackOn(failure) : springAttribute.rollbackOn(failure);
    }

    private static boolean anyMatches(List<RollbackRuleAttribute> rules, Throwable failure) {
        return rules.stream().anyMatch(rule -> rule.getDepth(failure) >= 0);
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
        return managerOfClass(targetClass(invocation)).orElseGet(this::requireDefaultManager);
    }

    /** Returns the transaction manager that a {@code @Qualifier} on the class names, if there is one. */
    private Optional<PlatformTransactionManager> managerOfClass(Class<?> type) {
        String qualifier = BeanFactoryAnnotationUtils.getQualifierValue(type);
        try {
            return StringUtils.hasText(qualifier) ? Optional.of(qualified(qualifier)) : Optional.empty();
        } catch (NoSuchBeanDefinitionException e) {
            return Optional.empty(); // The qualifier need not name a transaction manager.
        }
    }

    private PlatformTransactionManager qualified(String qualifier) {
        return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
                beans.getAutowireCapableBeanFactory(), PlatformTransactionManager.class, qualifier);
    }

    /** Without a default, {@code getBean} throws Spring's own exception for a missing or ambiguous bean. */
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
        if (configurer != null
                && configurer.annotationDrivenTransactionManager() instanceof PlatformTransactionManager chosen) {
            return Optional.of(chosen);
        }
        return Optional.ofNullable(
                beans.getBeanProvider(PlatformTransactionManager.class).getIfUnique());
    }

    /** Returns an invoker that runs methods in transactions of this manager. */
    public TransactionalInvoker invoker(
            TransactionManager manager, TransactionDefinition definition, Predicate<Throwable> rollbackOn) {
        return new TransactionalInvoker(manager, definition, rollbackOn, beans);
    }
}
