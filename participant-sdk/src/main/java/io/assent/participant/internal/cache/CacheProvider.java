package io.assent.participant.internal.cache;

import java.util.Optional;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;

/** What the SDK knows about the implementation of a cache. The defaults assume nothing beyond Spring's interface. */
interface CacheProvider {

    CacheProvider UNKNOWN = new CacheProvider() {};

    boolean HAS_REDIS = ClassUtils.isPresent(
            "org.springframework.data.redis.cache.RedisCache", CacheProvider.class.getClassLoader());

    static CacheProvider of(Cache cache) {
        return HAS_REDIS ? RedisProvider.of(cache) : UNKNOWN;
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

    /** Removes all entries. */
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
