package io.assent.participant.internal.cache;

import io.assent.participant.StartupRefusedException;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheResolver;

/**
 * Checks the caches in {@code assent.cache.names} at startup. Each must exist, its settings must pass the
 * {@link CacheSettingsCheck}, and the methods that use it must pass the {@link CacheAnnotationCheck}. This class also
 * installs a {@link CheckedCacheResolver} in Spring's cache interceptors, for caches that are resolved at run time.
 */
public final class CacheChecks implements SmartInitializingSingleton {

    private static final Logger LOG = LoggerFactory.getLogger(CacheChecks.class);

    private final Set<String> names;
    private final ListableBeanFactory beans;

    public CacheChecks(Set<String> names, ListableBeanFactory beans) {
        this.names = Set.copyOf(names);
        this.beans = beans;
    }

    @Override
    public void afterSingletonsInstantiated() {
        names.forEach(this::requireCache);
        beans.getBeansOfType(CacheAspectSupport.class).values().forEach(this::installCheckedResolver);
        new CacheAnnotationCheck(names).checkBeans(beans);
    }

    /** Asks every manager, even after one has the cache, so that the settings of each are checked. */
    private void requireCache(String name) {
        boolean found = false;
        for (CacheManager manager : beans.getBeansOfType(CacheManager.class).values()) {
            found |= mayProvide(manager, name);
        }
        if (!found) {
            throw CacheErrors.unusable(
                    name,
                    "no cache manager has it",
                    "Add @EnableCaching and spring-boot-starter-cache, and check the names in assent.cache.names.");
        }
    }

    /**
     * Returns whether the manager has the cache, or cannot tell yet, as when it needs the tenant of a request.
     * Obtaining the cache makes the {@link CachePostProcessor} check its settings.
     */
    private static boolean mayProvide(CacheManager manager, String name) {
        try {
            VersionedCache cache = TypedCache.unwrap(manager.getCache(name));
            if (cache != null && CacheSettingsCheck.hasExpiryBehindDecorator(cache.values())) {
                LOG.warn(
                        "The Expiry of a decorated cache receives the SDK's keys. Remove the decorator, or let the"
                                + " Expiry depend only on the value: cache={}",
                        name);
            }
            return cache != null;
        } catch (RuntimeException e) {
            // CachePostProcessor wraps the exception with which it rejects the settings of a cache.
            if (e.getCause() instanceof StartupRefusedException rejectedSettings) {
                throw rejectedSettings;
            }
            LOG.info(
                    "A cache is unavailable at startup, and is checked on first use: cache={} cause={}",
                    name,
                    e.toString());
            return true;
        }
    }

    /**
     * Wraps the resolver of Spring's cache interceptor in a {@link CheckedCacheResolver}. The
     * {@link CachePostProcessor} reaches only resolvers that are beans. The default resolver is not a bean, and the
     * resolver of a {@code CachingConfigurer} may not be one either.
     */
    private void installCheckedResolver(CacheAspectSupport interceptor) {
        interceptor.afterSingletonsInstantiated(); // Creates the default resolver, unless that has happened.
        CacheResolver configured = interceptor.getCacheResolver();
        if (configured != null && !CheckedCacheResolver.isChecked(configured)) {
            interceptor.setCacheResolver(new CheckedCacheResolver(configured, names));
        }
    }
}
