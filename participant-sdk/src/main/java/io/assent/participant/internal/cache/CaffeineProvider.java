package io.assent.participant.internal.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.aop.support.AopUtils;

/** A Caffeine cache without a decorator of the application. */
final class CaffeineProvider implements CacheProvider {

    private static final int MAX_SPARE_KEYS = 1_000;

    /** For each cache with an {@code Expiry}, the version under which each key was last read. */
    private static final Cache<Object, Map<Object, String>> LAST_READ =
            Caffeine.newBuilder().weakKeys().build();

    private final Cache<Object, Object> caffeine;

    @SuppressWarnings("unchecked") // Spring stores any key and value.
    CaffeineProvider(Object nativeCache) {
        this.caffeine = (Cache<Object, Object>) nativeCache;
    }

    /** Has the text of the application's key, so that code can still select the native cache's keys by a pattern. */
    private record ValueKey(String version, Object key) {
        @Override
        public String toString() {
            return key.toString();
        }
    }

    /** Caffeine compares keys with {@code equals}, and equal keys can have different texts, as sets do. */
    @Override
    public String textOf(Object key) {
        Object own = key instanceof ValueKey stored ? stored.key() : key;
        return own instanceof String || own instanceof Number ? own.toString() : "#" + own.hashCode();
    }

    /**
     * An {@code Expiry} must receive the application's key, so the first reader of a version removes the entry instead.
     * That removal includes a load in progress, so any later entry was loaded after the version had been created.
     */
    @Override
    public Object valueKey(String version, Object key) {
        if (caffeine.policy().expireVariably().isEmpty()) {
            return new ValueKey(version, key);
        }
        Map<Object, String> lastRead = LAST_READ.get(caffeine, unused -> new ConcurrentHashMap<>());
        if (!version.equals(lastRead.get(key))) {
            if (lastRead.size() > 2 * caffeine.estimatedSize() + MAX_SPARE_KEYS) {
                lastRead.keySet().retainAll(caffeine.asMap().keySet());
            }
            caffeine.invalidate(key);
            lastRead.put(key, version);
        }
        return key;
    }

    /** Returns a view of the native cache that invalidates through the listed cache. */
    static Object guard(Object nativeCache, VersionedCache listed) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            switch (method.getName()) {
                case "invalidate" -> listed.evict(arguments[0]);
                case "invalidateAll" -> {
                    if (arguments == null) {
                        listed.clear();
                    } else {
                        ((Iterable<?>) arguments[0]).forEach(listed::evict);
                    }
                }
                case "stats", "estimatedSize", "toString", "hashCode", "equals" -> {}
                default -> listed.requireNativeAccess();
            }
            return AopUtils.invokeJoinpointUsingReflection(nativeCache, method, arguments);
        };
        return Proxy.newProxyInstance(Cache.class.getClassLoader(), new Class<?>[] {Cache.class}, handler);
    }
}
