package io.assent.participant.internal.cache;

import com.github.benmanes.caffeine.cache.LoadingCache;
import java.util.List;
import org.springframework.cache.Cache;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.support.NoOpCache;
import org.springframework.util.ClassUtils;

/**
 * Checks the two caches behind a {@link VersionedCache}, one for its values and one for their versions, before their
 * first use. It rejects settings with which they would grow without a limit or miss an invalidation.
 */
final class CacheSettingsCheck {

    private static final boolean HAS_CAFFEINE =
            ClassUtils.isPresent("com.github.benmanes.caffeine.cache.Cache", CacheSettingsCheck.class.getClassLoader());

    private CacheSettingsCheck() {}

    /**
     * Fails if the settings are unusable.
     *
     * @param sdkActive false in a test that disables the SDK, where only a Caffeine {@code CacheLoader} is rejected
     */
    static void check(VersionedCache versioned, boolean sdkActive) {
        Versions versions = versioned.versions();
        if (sdkActive) {
            checkVersionStore(versioned);
            versions.provider().checkForVersions(versions.cache());
        }
        for (Cache cache : List.of(versioned.values(), versions.cache())) {
            if (HAS_CAFFEINE && Caffeine.hasLoader(cache)) {
                throw CacheErrors.unusable(
                        cache.getName(),
                        "it has a CacheLoader, which would receive the SDK's keys instead of the application's",
                        "Remove the loader and refreshAfterWrite, and load values with @Cacheable.");
            }
            if (sdkActive && isUnlimited(cache)) {
                throw CacheErrors.unusable(
                        cache.getName(),
                        "its entries never expire, so invalidated ones would accumulate",
                        "Set spring.cache.redis.time-to-live, or use Caffeine with maximumSize or expireAfterWrite in"
                                + " spring.cache.caffeine.spec.");
            }
        }
    }

    /**
     * Rejects a cache whose values are shared between instances while its versions are not, or whose values are stored
     * while its versions go to a {@link NoOpCache}. Any other pair of stores is accepted.
     */
    private static void checkVersionStore(VersionedCache cache) {
        Versions versions = cache.versions();
        boolean onlyValuesAreShared = CacheProvider.of(cache.values()).isShared()
                && !versions.provider().isShared();
        boolean onlyValuesAreStored = versions.cache() instanceof NoOpCache && !(cache.values() instanceof NoOpCache);
        if (onlyValuesAreShared || onlyValuesAreStored) {
            throw CacheErrors.unusable(
                    cache.getName(),
                    "its versions are in another store, so other instances would miss its invalidations",
                    "Declare the cache \"" + versions.cache().getName() + "\" in the same cache manager.");
        }
    }

    private static boolean isUnlimited(Cache cache) {
        return cache instanceof ConcurrentMapCache
                || CacheProvider.of(cache).isUnlimited()
                || (HAS_CAFFEINE && Caffeine.isUnlimited(cache));
    }

    /** Returns whether a Caffeine cache has an {@code Expiry}, and a decorator keeps the SDK from adapting to it. */
    @SuppressWarnings("ReferenceEquality")
    static boolean hasExpiryBehindDecorator(Cache cache) {
        return HAS_CAFFEINE && Caffeine.hasExpiry(cache) && CacheProvider.of(cache) == CacheProvider.UNKNOWN;
    }

    /** A separate class, which is loaded only if Caffeine is present. */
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
}
