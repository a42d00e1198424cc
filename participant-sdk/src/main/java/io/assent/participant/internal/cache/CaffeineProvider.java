package io.assent.participant.internal.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Adapts a {@link VersionedCache} to a Caffeine cache that the application has not decorated.
 *
 * <p>A value is normally stored under its key and that key's version. But a cache with an {@code Expiry} passes each
 * key to the application's code, which expects its own. Such a cache keeps the plain keys, and this class removes a
 * key's entry whenever the key is read with a new version.
 */
final class CaffeineProvider implements CacheProvider {

    /** How many keys without an entry are remembered in any case, so that a small cache is not pruned all the time. */
    private static final int MAX_SPARE_KEYS = 1_000;

    /** For each cache with an {@code Expiry}, the version under which each key was last read. */
    private static final Cache<Object, Map<Object, String>> LAST_READ =
            Caffeine.newBuilder().weakKeys().build();

    private final Cache<Object, Object> caffeine;

    @SuppressWarnings("unchecked") // Spring stores any key and value.
    CaffeineProvider(Object nativeCache) {
        this.caffeine = (Cache<Object, Object>) nativeCache;
    }

    /** A key with its version. It prints as the key alone, for applications that select native keys by a pattern. */
    private record ValueKey(String version, Object key) {
        @Override
        public String toString() {
            return key.toString();
        }
    }

    /**
     * Uses the hash code for all but strings and numbers. Caffeine compares keys with {@code equals}, and equal keys
     * can print differently, as two sets do. An eviction with one would then miss the version of the other.
     */
    @Override
    public String textOf(Object key) {
        Object plain = key instanceof ValueKey stored ? stored.key() : key;
        return plain instanceof String || plain instanceof Number ? plain.toString() : "#" + plain.hashCode();
    }

    @Override
    public Object valueKey(String version, Object key) {
        boolean hasExpiry = caffeine.policy().expireVariably().isPresent();
        if (!hasExpiry) {
            return new ValueKey(version, key);
        }
        removeEntryOfOtherVersion(version, key);
        return key;
    }

    /** Caffeine's removal includes a load in progress, so any later entry was loaded after this version was created. */
    private void removeEntryOfOtherVersion(String version, Object key) {
        Map<Object, String> lastRead = LAST_READ.get(caffeine, unused -> new ConcurrentHashMap<>());
        if (!version.equals(lastRead.get(key))) {
            pruneIfLarge(lastRead);
            caffeine.invalidate(key);
            lastRead.put(key, version);
        }
    }

    /** Forgets the keys whose entries have left the cache, once they are the majority. */
    private void pruneIfLarge(Map<Object, String> lastRead) {
        if (lastRead.size() > 2 * caffeine.estimatedSize() + MAX_SPARE_KEYS) {
            lastRead.keySet().retainAll(caffeine.asMap().keySet());
        }
    }
}
