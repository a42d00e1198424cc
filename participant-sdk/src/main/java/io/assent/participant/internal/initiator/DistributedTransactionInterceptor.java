package io.assent.participant.internal.initiator;

import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.IdempotencyKeyExpression;
import io.assent.participant.internal.advice.MethodCache;
import io.assent.participant.internal.advice.RollbackOnlyBridge;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.advice.ThrowingCall;
import io.assent.participant.internal.advice.TransactionalInvoker;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.value.ResultCodec;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringValueResolver;
import org.springframework.util.function.SingletonSupplier;

/**
 * Runs each {@link DistributedTransactional} method through {@link DistributedTransactions}. It reads a method's
 * annotation once, and evaluates the expressions for the key and the labels on every call.
 */
public final class DistributedTransactionInterceptor implements MethodInterceptor {

    private final Supplier<DistributedTransactions> transactions;
    private final StringValueResolver placeholders;
    private final SpringTransactions spring;
    private final MethodCache<AnnotatedMethod> methods = new MethodCache<>(this::read);

    /**
     * The parsed annotation of one method.
     *
     * @param invoker gives the method a Spring transaction status, through which it can call {@code setRollbackOnly()}
     */
    private record AnnotatedMethod(
            TransactionSettings settings,
            @Nullable IdempotencyKeyExpression key,
            @Nullable IdempotencyKeyExpression fingerprint,
            @Nullable ResultCodec result,
            @Nullable LabelExpressions labels,
            TransactionalInvoker invoker) {

        @Nullable
        IdempotencyKey keyOf(MethodInvocation invocation) {
            String value = key == null ? null : key.key(invocation);
            return value == null
                    ? null
                    : new IdempotencyKey(value, fingerprint == null ? null : fingerprint.text(invocation), result);
        }
    }

    /**
     * Creates the advice.
     *
     * @param transactions resolved when a method is first called
     * @param placeholders resolves placeholders in annotations
     */
    public DistributedTransactionInterceptor(
            Supplier<DistributedTransactions> transactions,
            StringValueResolver placeholders,
            SpringTransactions spring) {
        this.transactions = SingletonSupplier.of(transactions);
        this.placeholders = placeholders;
        this.spring = spring;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        AnnotatedMethod method = methods.get(invocation);
        IdempotencyKey key = method.keyOf(invocation);
        TransactionSettings settings =
                method.labels() == null ? method.settings() : method.labels().addTo(method.settings(), invocation);
        DistributedTransactions.Work<@Nullable Object> work = context -> proceed(method, invocation, context);
        if (invocation.getMethod().getReturnType() == void.class) {
            transactions.get().runWithoutResult(settings, key, work);
            return null;
        }
        return transactions.get().run(settings, key, work);
    }

    private static @Nullable Object proceed(
            AnnotatedMethod method, MethodInvocation invocation, TransactionContext context) throws Throwable {
        ThrowingCall body = () -> requireFinished(invocation.proceed(), method.settings(), context);
        return method.invoker().invoke(invocation, body);
    }

    private AnnotatedMethod read(MethodInvocation invocation) {
        Class<?> type = SpringTransactions.targetClass(invocation);
        Method specific = AopUtils.getMostSpecificMethod(invocation.getMethod(), type);
        DistributedTransactional annotation = AnnotationPointcuts.require(invocation, DistributedTransactional.class);
        String name = type.getSimpleName() + "." + specific.getName();
        // An @Async method has to return a future, but does its work before that. requireFinished checks the result.
        if (isAsynchronous(specific.getReturnType()) && !AnnotationPointcuts.isAsyncWithFuture(type, specific)) {
            throw new IllegalStateException("@DistributedTransactional on " + name
                    + " cannot work: the method returns before its work is done; return the result itself");
        }
        Predicate<Throwable> rollbackOn =
                spring.rollbackOn(invocation, annotation.rollbackFor(), annotation.noRollbackFor());
        TransactionSettings settings = new TransactionSettings(
                annotation.name().isEmpty() ? name : annotation.name(),
                annotation.protocol(),
                timeout(annotation.timeout()),
                annotation.propagation(),
                annotation.repeatableCalls(),
                rollbackOn);
        IdempotencyKeyExpression key = IdempotencyKeyExpression.ofIdempotencyKey(annotation.idempotencyKey(), specific);
        IdempotencyKeyExpression fingerprint =
                IdempotencyKeyExpression.ofFingerprint(annotation.fingerprint(), key != null, specific);
        LabelExpressions labels =
                annotation.labels().length == 0 ? null : LabelExpressions.parse(annotation.labels(), specific);
        RollbackOnlyBridge bridge = new RollbackOnlyBridge(name, ClassUtils.getQualifiedMethodName(specific, type));
        TransactionalInvoker invoker = spring.invoker(bridge, TransactionDefinition.withDefaults(), rollbackOn);
        ResultCodec result = annotation.storeResult() ? resultCodec(specific, type, key != null, name) : null;
        return new AnnotatedMethod(settings, key, fingerprint, result, labels, invoker);
    }

    private static ResultCodec resultCodec(Method method, Class<?> type, boolean hasKey, String name) {
        if (!hasKey || method.getReturnType() == void.class || Future.class.isAssignableFrom(method.getReturnType())) {
            throw new IllegalStateException(name + " has storeResult, which needs an idempotencyKey and a result that"
                    + " is not a future. Add those, or remove the attribute.");
        }
        return ResultCodec.ofCall(GenericTypeResolver.resolveType(method.getGenericReturnType(), type), name);
    }

    /** Returns whether a method of a bean declares an idempotency key. This method instantiates no bean. */
    public static boolean isKeyDeclared(ListableBeanFactory beans) {
        return Stream.of(beans.getBeanNamesForType(Object.class, true, false))
                .<Class<?>>flatMap(bean -> Stream.ofNullable(beans.getType(bean, false)))
                .map(ClassUtils::getUserClass)
                .anyMatch(DistributedTransactionInterceptor::declaresKey);
    }

    private static boolean declaresKey(Class<?> type) {
        try {
            return AnnotationPointcuts.DISTRIBUTED.getClassFilter().matches(type)
                    && Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type))
                            .map(method ->
                                    AnnotatedElementUtils.findMergedAnnotation(method, DistributedTransactional.class))
                            .anyMatch(found ->
                                    found != null && !found.idempotencyKey().isEmpty());
        } catch (IllegalStateException | NoClassDefFoundError e) {
            return false; // The class belongs to a library with optional dependencies.
        }
    }

    /** Aborts the transaction, regardless of the rollback rules, if the result represents unfinished work. */
    private static @Nullable Object requireFinished(
            @Nullable Object result, TransactionSettings settings, TransactionContext context) {
        if (result == null || isFinished(result)) {
            return result;
        }
        String problem = "The @DistributedTransactional method " + settings.name() + " returned a "
                + ClassUtils.getShortName(result.getClass()) + " before its work was done, so the transaction would"
                + " commit without that work. Wait for the result in the method, and return the value.";
        ContextState.of(context).abort(problem);
        throw new IllegalTransactionStateException(problem);
    }

    private static boolean isFinished(Object result) {
        return result instanceof Future<?> future ? future.isDone() : !isAsynchronous(result.getClass());
    }

    private static boolean isAsynchronous(Class<?> type) {
        return CompletionStage.class.isAssignableFrom(type)
                || Flow.Publisher.class.isAssignableFrom(type)
                || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
    }

    private Duration timeout(String text) {
        String resolved = placeholders.resolveStringValue(text);
        return resolved == null || resolved.isEmpty()
                ? transactions.get().defaultTimeout()
                : DurationStyle.detectAndParse(resolved);
    }
}
