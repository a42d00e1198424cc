package io.assent.participant.internal.cache;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.cache.Cache;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.Factory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.cglib.proxy.MethodProxy;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.util.ClassUtils;

/**
 * Presents a {@link VersionedCache} as an instance of the same Spring class, such as {@code RedisCache}, as the
 * <i>original</i> cache that it replaces. Application code that evicts only after an {@code instanceof} test would
 * otherwise skip its eviction.
 *
 * <p>The application receives an instance of a generated subclass, which passes its calls to {@link #intercept}. That
 * instance is constructed with the original's constructor arguments. An AOP proxy would not work, because a proxy's
 * fields are not initialized, and Spring's cache classes have final methods that read those fields.
 */
record TypedCache(VersionedCache versioned) implements MethodInterceptor {

    private static final boolean HAS_CONTEXT_SUPPORT = ClassUtils.isPresent(
            "org.springframework.cache.transaction.TransactionAwareCacheDecorator", TypedCache.class.getClassLoader());

    /** The methods of the interface {@link Cache}, by name and parameter types. */
    private static final Map<List<Object>, Method> CACHE_METHODS =
            Stream.of(Cache.class.getMethods()).collect(Collectors.toMap(TypedCache::signatureOf, method -> method));

    /** Returns the cache that the application receives. */
    static Cache of(VersionedCache versioned) {
        // The versioned cache stores its values in the original cache.
        return new TypedCache(versioned).imitate(versioned.values());
    }

    /** Returns the versioned cache for a result of {@link #of}, and null for any other cache. */
    static @Nullable VersionedCache unwrap(@Nullable Cache cache) {
        if (cache instanceof Factory subclass && subclass.getCallback(0) instanceof TypedCache typed) {
            return typed.versioned();
        }
        return cache instanceof VersionedCache plain ? plain : null;
    }

    /**
     * Returns an instance of a generated subclass of the original's Spring class, or the versioned cache itself if the
     * original has no supported Spring class.
     */
    private Cache imitate(Cache original) {
        if (HAS_CONTEXT_SUPPORT && original instanceof TransactionAwareCacheDecorator decorator) {
            return subclass(
                    TransactionAwareCacheDecorator.class,
                    new Class<?>[] {Cache.class},
                    imitate(decorator.getTargetCache()));
        }
        if (HAS_CONTEXT_SUPPORT && original instanceof CaffeineCache caffeine) {
            return subclass(
                    CaffeineCache.class,
                    new Class<?>[] {String.class, com.github.benmanes.caffeine.cache.Cache.class, boolean.class},
                    caffeine.getName(),
                    NativeCaffeineGuard.guard(caffeine.getNativeCache(), versioned),
                    caffeine.isAllowNullValues());
        }
        if (CacheProvider.HAS_REDIS && original instanceof RedisCache redis) {
            return subclass(
                    RedisCache.class,
                    new Class<?>[] {String.class, RedisCacheWriter.class, RedisCacheConfiguration.class},
                    redis.getName(),
                    redis.getNativeCache(),
                    redis.getCacheConfiguration());
        }
        return versioned;
    }

    private Cache subclass(Class<?> type, Class<?>[] parameters, Object... arguments) {
        Enhancer enhancer = new Enhancer();
        enhancer.setSuperclass(type);
        enhancer.setCallback(this);
        return (Cache) enhancer.create(parameters, arguments);
    }

    /** Sends the methods of {@link Cache} to the versioned cache, and leaves all others to the imitated class. */
    @Override
    public @Nullable Object intercept(Object cache, Method method, Object[] arguments, MethodProxy inherited)
            throws Throwable {
        if (method.getName().equals("clear")) {
            // This includes RedisCache.clear(pattern), which thus clears everything. The application's pattern need not
            // match the keys under which the versions are stored.
            versioned.clear();
            return null;
        }
        Method cacheMethod = CACHE_METHODS.get(signatureOf(method));
        return cacheMethod == null
                ? inherited.invokeSuper(cache, arguments)
                : AopUtils.invokeJoinpointUsingReflection(versioned, cacheMethod, arguments);
    }

    private static List<Object> signatureOf(Method method) {
        return List.of(method.getName(), List.of(method.getParameterTypes()));
    }
}
