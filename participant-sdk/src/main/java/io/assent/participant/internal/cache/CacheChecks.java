package io.assent.participant.internal.cache;

import com.github.benmanes.caffeine.cache.LoadingCache;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.support.NoOpCache;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/** Rejects a configured cache that would grow without a limit, never be filled, or miss an invalidation. */
public final class CacheChecks implements SmartInitializingSingleton {

    private static final Logger LOG = LoggerFactory.getLogger(CacheChecks.class);
    private static final ClassLoader LOADER = CacheChecks.class.getClassLoader();

    private static final boolean CAFFEINE = ClassUtils.isPresent("com.github.benmanes.caffeine.cache.Cache", LOADER);

    private final Set<String> names;
    private final ListableBeanFactory beans;
    private final CacheOperationSource operations = new AnnotationCacheOperationSource(false);

    public CacheChecks(Set<String> names, ListableBeanFactory beans) {
        this.names = Set.copyOf(names);
        this.beans = beans;
    }

    @Override
    public void afterSingletonsInstantiated() {
        names.forEach(this::requireCache);
        for (CacheAspectSupport aspect :
                beans.getBeansOfType(CacheAspectSupport.class).values()) {
            aspect.afterSingletonsInstantiated(); // Creates the default resolver, unless that has happened.
            CacheResolver configured = aspect.getCacheResolver(); // A CachingConfigurer's need not be a bean.
            if (configured != null && !CheckedCacheResolver.isChecked(configured)) {
                aspect.setCacheResolver(new CheckedCacheResolver(configured, names));
            }
        }
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = beans.getType(bean, false);
            if (type != null && operations.isCandidateClass(type)) {
                checkMethods(ClassUtils.getUserClass(type));
            }
        }
    }

    private void requireCache(String name) {
        boolean found = false;
        for (CacheManager manager : beans.getBeansOfType(CacheManager.class).values()) {
            found |= mayProvide(manager, name);
        }
        if (!found) {
            throw unusable(
                    name,
                    "no cache manager has it",
                    "Add @EnableCaching and spring-boot-starter-cache, and check the names in assent.cache.names.");
        }
    }

    /** Obtains the cache, which checks its settings. */
    private static boolean mayProvide(CacheManager manager, String name) {
        try {
            VersionedCache cache = TypedCache.unwrap(manager.getCache(name));
            if (cache != null
                    && CAFFEINE
                    && Caffeine.hasExpiry(cache.values())
                    && CacheProvider.of(cache.values()) == CacheProvider.UNKNOWN) {
                LOG.warn(
                        "The Expiry of a decorated cache receives the SDK's keys. Remove the decorator, or let the"
                                + " Expiry depend only on the value: cache={}",
                        name);
            }
            return cache != null;
        } catch (RuntimeException e) {
            if (e.getCause() instanceof StartupRefusedException refusal) {
                throw refusal;
            }
            LOG.info(
                    "A cache is unavailable at startup, and is checked on first use: cache={} cause={}",
                    name,
                    e.toString());
            return true;
        }
    }

    /** Checks a cache before its first use. */
    static void checkSettings(VersionedCache listed, boolean active) {
        Versions versions = listed.versions();
        if (active) {
            checkPair(listed);
            versions.provider().checkForVersions(versions.cache());
        }
        for (Cache cache : List.of(listed.values(), versions.cache())) {
            if (CAFFEINE && Caffeine.hasLoader(cache)) {
                throw unusable(
                        cache.getName(),
                        "it has a CacheLoader, which would receive the SDK's keys instead of the application's",
                        "Remove the loader and refreshAfterWrite, and load values with @Cacheable.");
            }
            if (active && isUnlimited(cache)) {
                throw unusable(
                        cache.getName(),
                        "its entries never expire, so invalidated ones would accumulate",
                        "Set spring.cache.redis.time-to-live, or use Caffeine with maximumSize or expireAfterWrite in"
                                + " spring.cache.caffeine.spec.");
            }
        }
    }

    private static void checkPair(VersionedCache cache) {
        Versions versions = cache.versions();
        if ((CacheProvider.of(cache.values()).isShared() && !versions.provider().isShared())
                || (versions.cache() instanceof NoOpCache && !(cache.values() instanceof NoOpCache))) {
            throw unusable(
                    cache.getName(),
                    "its versions are in another store, so other instances would miss its invalidations",
                    "Declare the cache \"" + versions.cache().getName() + "\" in the same cache manager.");
        }
    }

    private static boolean isUnlimited(Cache cache) {
        return cache instanceof ConcurrentMapCache
                || CacheProvider.of(cache).isUnlimited()
                || (CAFFEINE && Caffeine.isUnlimited(cache));
    }

    /** A separate class, which is loaded only if the library is present. */
    private static final class Caffeine {
        static boolean hasExpiry(Cache cache) {
            return cache.getNativeCache() instanceof com.github.benmanes.caffeine.cache.Cache<?, ?> caffeine
                    && caffeine.policy().expireVariably().isPresent();
        }

        static boolean hasLoader(Cache cache) {
            return cache.getNativeCache() instanceof LoadingCache;
        }

        static boolean isUnlimited(Cache cache) {
            return cache.getNativeCache() instanceof com.github.benmanes.caffeine.cache.Cache<?, ?> caffeine
                    && caffeine.policy().eviction().isEmpty()
                    && caffeine.policy().expireAfterWrite().isEmpty()
                    && caffeine.policy().expireAfterAccess().isEmpty()
                    && caffeine.policy().expireVariably().isEmpty();
        }
    }

    private void checkMethods(Class<?> type) {
        // Spring cannot proxy a class whose methods refer to missing types either.
        List<Method> methods;
        try {
            methods = List.of(ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS));
        } catch (IllegalStateException missingType) {
            return;
        }
        for (Method method : methods) {
            Collection<CacheOperation> declared =
                    Objects.requireNonNullElse(operations.getCacheOperations(method, type), List.of());
            for (CacheOperation operation : declared) {
                operation.getCacheNames().stream()
                        .filter(names::contains)
                        .forEach(name -> checkOperation(name, operation, declared.size() == 1, method, type));
            }
        }
    }

    private static void checkOperation(
            String name, CacheOperation operation, boolean alone, Method method, Class<?> type) {
        String where = type.getSimpleName() + "." + method.getName();
        if (operation instanceof CacheableOperation read) {
            if (StringUtils.hasText(read.getUnless())) {
                throw unusable(
                        name,
                        where + " uses unless, which Spring cannot combine with sync = true",
                        "Remove unless. To skip null results, disable them in the cache manager.");
            }
            if (!alone || read.getCacheNames().size() > 1) {
                throw unusable(
                        name,
                        where + " has several caches or operations, which Spring cannot combine with sync = true",
                        "Use a separate method for each of them.");
            }
            if (!read.isSync()) {
                throw unusable(name, where + " would never fill it", "Add sync = true to its @Cacheable annotation.");
            }
        } else if (StringUtils.hasText(operation.getCacheManager())
                && CheckedCacheResolver.evictsLater(operation, method)) {
            throw unusable(
                    name,
                    where + " would invalidate it on the thread that completes its result",
                    "Use @CacheEvict with beforeInvocation = true.");
        } else if (AnnotationPointcuts.isDistributed(method, type)) {
            throw unusable(
                    name,
                    where + " would invalidate it after its distributed transaction, which a crash can prevent",
                    "Move @CacheEvict or @CachePut to a method of another bean that runs inside the transaction.");
        }
    }

    static StartupRefusedException unusable(String cache, String problem, String remedy) {
        return new StartupRefusedException("Unable to use the cache \"" + cache + "\": " + problem + ".", remedy);
    }
}
