package io.assent.participant.internal.cache;

import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/** What the SDK knows about the implementation of a cache. The defaults assume nothing beyond Spring's interface. */
interface CacheProvider {

    CacheProvider UNKNOWN = new CacheProvider() {};

    boolean HAS_REDIS = ClassUtils.isPresent(
            "org.springframework.data.redis.cache.RedisCache", CacheProvider.class.getClassLoader());

    static CacheProvider of(Cache cache) {
        if (cache.getClass().getName().startsWith("org.springframework.cache.")
                && cache.getNativeCache().getClass().getName().startsWith("com.github.benmanes.caffeine.")) {
            return new CaffeineProvider(cache.getNativeCache());
        }
        return HAS_REDIS ? RedisProvider.of(cache) : UNKNOWN;
    }

    /** Returns a text that is the same for keys that denote the same entry. */
    default String textOf(Object key) {
        return ObjectUtils.nullSafeToString(key);
    }

    /** Returns the text to which the cache converts a key, if it has a converter for it. */
    default Optional<String> convert(Object key) {
        return Optional.empty();
    }

    /** Returns the key under which a value is stored. */
    default Object valueKey(String version, Object key) {
        return new SimpleKey(version, key);
    }

    /**
     * Identifies where this thread's entries are stored. Is empty if application code is involved, which may store
     * them elsewhere or evict them asynchronously.
     */
    default Optional<Object> location() {
        return Optional.empty();
    }

    /** Returns the prefix of this thread's keys, if it is known. */
    default Optional<String> prefix() {
        return Optional.empty();
    }

    /** Returns the cache with another prefix on the same server, or nothing if that is this cache's own prefix. */
    default Optional<Cache> withPrefix(String prefix) {
        return Optional.empty();
    }

    /** Returns the stored value, after loading and storing it if necessary. */
    default <T> @Nullable T load(Cache cache, Object key, Callable<T> loader) {
        return cache.get(key, loader);
    }

    /** Returns whether application code could report an outage of the cache's server as a miss. */
    default boolean mayHideOutage() {
        return false;
    }

    /** Returns whether the entries are known to be on a server. */
    default boolean isShared() {
        return false;
    }

    /** Returns false if the cache is known to be unable to find all of its entries. */
    default boolean canClear() {
        return true;
    }

    default void clear(Cache cache) {
        cache.invalidate();
    }

    /** Returns whether entries are known never to expire. */
    default boolean isUnlimited() {
        return false;
    }

    /** Fails the startup if the cache is known to be unable to hold versions. */
    default void checkForVersions(Cache cache) {}
}
