package io.assent.participant.internal.cache;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Checks the {@code @Cacheable}, {@code @CacheEvict} and {@code @CachePut} methods that use a cache in
 * {@code assent.cache.names}. It rejects those that would never fill the cache, or whose invalidation could be lost.
 */
final class CacheAnnotationCheck {

    private final Set<String> names;
    private final CacheOperationSource operations = new AnnotationCacheOperationSource(false);

    CacheAnnotationCheck(Set<String> names) {
        this.names = names;
    }

    void checkBeans(ListableBeanFactory beans) {
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = beans.getType(bean, false);
            if (type != null && operations.isCandidateClass(type)) {
                checkMethods(ClassUtils.getUserClass(type));
            }
        }
    }

    private void checkMethods(Class<?> type) {
        List<Method> methods;
        try {
            methods = List.of(ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS));
        } catch (IllegalStateException missingType) {
            return; // Spring cannot proxy a class whose methods refer to missing types either.
        }
        for (Method method : methods) {
            checkMethod(method, type);
        }
    }

    private void checkMethod(Method method, Class<?> type) {
        Collection<CacheOperation> declared =
                Objects.requireNonNullElse(operations.getCacheOperations(method, type), List.of());
        for (CacheOperation operation : declared) {
            for (String cache : operation.getCacheNames()) {
                if (!names.contains(cache)) {
                    continue;
                }
                if (operation instanceof CacheableOperation read) {
                    checkRead(cache, read, declared.size(), describe(method, type));
                } else {
                    checkInvalidation(cache, operation, method, type);
                }
            }
        }
    }

    /**
     * Requires {@code sync = true}, and rejects the options that Spring cannot combine with it. Without {@code sync},
     * Spring stores the result with a put, which a {@link VersionedCache} treats as an eviction.
     */
    private static void checkRead(String cache, CacheableOperation read, int operationsOfMethod, String where) {
        if (StringUtils.hasText(read.getUnless())) {
            throw CacheErrors.unusable(
                    cache,
                    where + " uses unless, which Spring cannot combine with sync = true",
                    "Remove unless. To skip null results, disable them in the cache manager.");
        }
        if (operationsOfMethod > 1 || read.getCacheNames().size() > 1) {
            throw CacheErrors.unusable(
                    cache,
                    where + " has several caches or operations, which Spring cannot combine with sync = true",
                    "Use a separate method for each of them.");
        }
        if (!read.isSync()) {
            throw CacheErrors.unusable(
                    cache, where + " would never fill it", "Add sync = true to its @Cacheable annotation.");
        }
    }

    /** Requires that an eviction or a put reaches the cache inside the transaction, where it can be recorded. */
    private static void checkInvalidation(String cache, CacheOperation operation, Method method, Class<?> type) {
        // An asynchronous method evicts on a thread without the transaction. The CheckedCacheResolver records such an
        // eviction in advance, but Spring bypasses that resolver if the annotation names a cache manager.
        boolean bypassesResolver = StringUtils.hasText(operation.getCacheManager());
        if (bypassesResolver && CheckedCacheResolver.evictsLater(operation, method)) {
            throw CacheErrors.unusable(
                    cache,
                    describe(method, type) + " would invalidate it on the thread that completes its result",
                    "Use @CacheEvict with beforeInvocation = true.");
        }
        if (AnnotationPointcuts.isDistributed(method, type)) {
            throw CacheErrors.unusable(
                    cache,
                    describe(method, type)
                            + " would invalidate it after its distributed transaction, which a crash can prevent",
                    "Move @CacheEvict or @CachePut to a method of another bean that runs inside the transaction.");
        }
    }

    private static String describe(Method method, Class<?> type) {
        return type.getSimpleName() + "." + method.getName();
    }
}
