package io.assent.participant.internal.cache;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.support.NoOpCache;
import org.springframework.util.ReflectionUtils;

/** Rejects a resolver of the application that replaces a listed cache with one that the SDK does not invalidate. */
record CheckedCacheResolver(CacheResolver resolver, Set<String> names) implements CacheResolver {

    private static final int MAX_DECORATORS = 5;

    @Override
    public Collection<? extends Cache> resolveCaches(CacheOperationInvocationContext<?> invocation) {
        Collection<? extends Cache> caches = resolver.resolveCaches(invocation);
        long listed = invocation.getOperation().getCacheNames().stream()
                .filter(names::contains)
                .count();
        List<String> others = caches.stream()
                .filter(cache -> !isConsistent(cache, MAX_DECORATORS))
                .map(Cache::getName)
                .toList();
        if (!Collections.disjoint(others, names) || (!others.isEmpty() && caches.size() - others.size() < listed)) {
            throw new IllegalStateException(
                    "The method " + invocation.getMethod().getName()
                            + " uses a cache in assent.cache.names, but its CacheResolver returned " + others
                            + ", which could keep stale values. Obtain the cache from a CacheManager bean by its"
                            + " listed name, and select a tenant's cache inside that manager.");
        }
        return caches;
    }

    /** Looks into the fields of a decorator, because Spring's interface cannot unwrap one. */
    private static boolean isConsistent(Cache cache, int depth) {
        if (cache instanceof VersionedCache || cache instanceof NoOpCache) {
            return true;
        }
        List<@Nullable Object> delegates = new ArrayList<>();
        ReflectionUtils.doWithFields(
                cache.getClass(),
                field -> delegates.add(field.get(cache)),
                field -> field.getType() == Cache.class && field.trySetAccessible());
        return depth > 0
                && delegates.stream()
                        .anyMatch(delegate -> delegate instanceof Cache inner && isConsistent(inner, depth - 1));
    }
}
