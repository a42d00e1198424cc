package io.assent.participant.internal.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Adapts a {@link VersionedCache} to a Caffeine cache that the application has not decorated.
 *
 * <p>A value is normally stored under a {@link ValueKey}, which combines the application's key with that key's version.
 * But Caffeine passes each key to the application's {@code Expiry}, which expects a plain key. A cache with an
 * {@code Expiry} therefore keeps the plain keys, and this class removes a key's entry whenever the key is read with a
 * new version.
 */
final class CaffeineProvider implements CacheProvider {

    /**
     * How many keys without a cache entry {@link #LAST_READ} may always keep for one cache, so that the keys of a small
     * cache are not pruned all the time.
     */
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
     * Returns the text under which the key's version is stored. It is the hash code unless the key is a string or a
     * number, because equal keys can print differently, as two sets can. Caffeine treats such keys as one, but an
     * eviction with one text would miss the version that is stored under the other.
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

    /**
     * Removes the key's entry unless the key was last read with this version. Caffeine also removes a value that is
     * still being loaded, so any later entry was loaded after this version was created.
     */
    private void removeEntryOfOtherVersion(String version, Object key) {
        Map<Object, String> lastRead = LAST_READ.get(caffeine, _ -> new ConcurrentHashMap<>());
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
