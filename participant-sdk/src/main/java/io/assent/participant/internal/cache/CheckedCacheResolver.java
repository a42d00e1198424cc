package io.assent.participant.internal.cache;

import io.assent.participant.TransactionContext;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.BasicOperation;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.support.NoOpCache;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapterRegistry;

/**
 * Rejects a resolver of the application that replaces a listed cache with one that the SDK does not invalidate. It also
 * records the evictions of asynchronous methods, because only a resolver sees their calls on the transaction's thread.
 */
record CheckedCacheResolver(CacheResolver resolver, Set<String> names) implements CacheResolver, MethodInterceptor {

    /** Returns whether a resolver is an instance of this class, or a proxy that has one as its advice. */
    static boolean isChecked(CacheResolver resolver) {
        return resolver instanceof CheckedCacheResolver
                || (resolver instanceof Advised proxy
                        && Stream.of(proxy.getAdvisors())
                                .anyMatch(advisor -> advisor.getAdvice() instanceof CheckedCacheResolver));
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        return call.getMethod().getName().equals("resolveCaches")
                        && call.getArguments()[0] instanceof CacheOperationInvocationContext<?> invocation
                ? resolveCaches(invocation)
                : call.proceed();
    }

    @Override
    public Collection<? extends Cache> resolveCaches(CacheOperationInvocationContext<?> invocation) {
        Collection<? extends Cache> caches = resolver.resolveCaches(invocation);
        long listed = invocation.getOperation().getCacheNames().stream()
                .filter(names::contains)
                .count();
        List<String> others = caches.stream()
                .filter(cache -> (listed > 0 || names.contains(cache.getName())) && !isConsistent(cache))
                .map(Cache::getName)
                .toList();
        if (!Collections.disjoint(others, names) || (!others.isEmpty() && caches.size() - others.size() < listed)) {
            throw new IllegalStateException(
                    "The method " + invocation.getMethod().getName()
                            + " uses a cache in assent.cache.names, but its CacheResolver returned " + others
                            + ", which could keep stale values. Obtain the cache from a CacheManager bean by its"
                            + " listed name, and select a tenant's cache inside that manager.");
        }
        if (TransactionContext.current() != null && evictsLater(invocation.getOperation(), invocation.getMethod())) {
            // The key is unknown here, and the thread that completes the result has no transaction.
            caches.stream().filter(CheckedCacheResolver::isConsistent).forEach(Cache::clear);
        }
        return caches;
    }

    /** Returns whether Spring applies an eviction or a put only when the method's asynchronous result completes. */
    static boolean evictsLater(BasicOperation operation, Method method) {
        boolean afterInvocation = operation instanceof CachePutOperation
                || (operation instanceof CacheEvictOperation eviction && !eviction.isBeforeInvocation());
        return afterInvocation
                && (Future.class.isAssignableFrom(method.getReturnType())
                        || CompletionStage.class.isAssignableFrom(method.getReturnType())
                        || KotlinDetector.isSuspendingFunction(method)
                        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(method.getReturnType()) != null);
    }

    private static boolean isConsistent(Cache cache) {
        return Decorators.layersOf(cache)
                .anyMatch(layer -> TypedCache.unwrap(layer) != null || layer instanceof NoOpCache);
    }
}
