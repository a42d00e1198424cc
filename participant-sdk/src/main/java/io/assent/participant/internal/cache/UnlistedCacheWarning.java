package io.assent.participant.internal.cache;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.SpringTransactions;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheableOperation;

/**
 * Warns once for each cache that a distributed transaction changes with {@code @CacheEvict} or {@code @CachePut}, but
 * that {@code assent.cache.names} does not list. This class intercepts the annotated methods instead of the caches, so
 * that the unlisted caches need no wrapper.
 */
public final class UnlistedCacheWarning extends StaticMethodMatcherPointcut implements MethodInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(UnlistedCacheWarning.class);

    private final CacheOperationSource operations = new AnnotationCacheOperationSource(false);
    private final Set<String> listed;
    private final BooleanSupplier inTransaction;

    /** The caches that have had their warning. Only names from annotations are added, so it stays small. */
    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    /**
     * Creates the advice, which is also its own pointcut.
     *
     * @param listed the value of {@code assent.cache.names}
     * @param inTransaction reports whether the thread's work commits with a distributed transaction
     */
    public UnlistedCacheWarning(Set<String> listed, BooleanSupplier inTransaction) {
        this.listed = Set.copyOf(listed);
        this.inTransaction = inTransaction;
        setClassFilter(operations::isCandidateClass);
    }

    /**
     * Skips a {@code @DistributedTransactional} method, because Spring applies the cache annotations of such a method
     * only after the commit.
     */
    @Override
    public boolean matches(Method method, Class<?> type) {
        return unlistedCaches(method, type).findAny().isPresent() && !AnnotationPointcuts.isDistributed(method, type);
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        if (inTransaction.getAsBoolean()) {
            Class<?> type = SpringTransactions.targetClass(invocation);
            unlistedCaches(invocation.getMethod(), type)
                    .filter(reported::add)
                    .forEach(cache -> LOG.warn(
                            "A distributed transaction changes a cache that can keep obsolete or uncommitted values."
                                    + " Add the cache to assent.cache.names: cache={} method={}.{}",
                            cache,
                            type.getSimpleName(),
                            invocation.getMethod().getName()));
        }
        return invocation.proceed();
    }

    private Stream<String> unlistedCaches(Method method, Class<?> type) {
        return Optional.ofNullable(operations.getCacheOperations(method, type)).stream()
                .flatMap(Collection::stream)
                .filter(operation -> !(operation instanceof CacheableOperation))
                .flatMap(operation -> operation.getCacheNames().stream())
                .filter(name -> !listed.contains(name));
    }
}
