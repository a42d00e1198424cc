package io.assent.participant.internal.cache;

import java.util.Optional;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/** What the SDK knows about the implementation of a cache. The defaults assume nothing beyond Spring's interface. */
interface CacheProvider {

    CacheProvider UNKNOWN = new CacheProvider() {};

    /** Caffeine compares keys with {@code equals}, and equal keys can have different texts, as sets do. */
    CacheProvider CAFFEINE = new CacheProvider() {
        @Override
        public String textOf(Object key) {
            return key instanceof String || key instanceof Number ? key.toString() : "#" + key.hashCode();
        }
    };

    boolean HAS_REDIS = ClassUtils.isPresent(
            "org.springframework.data.redis.cache.RedisCache", CacheProvider.class.getClassLoader());

    static CacheProvider of(Cache cache) {
        if (cache.getClass().getName().startsWith("org.springframework.cache.")
                && cache.getNativeCache().getClass().getName().startsWith("com.github.benmanes.caffeine.")) {
            return CAFFEINE;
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
