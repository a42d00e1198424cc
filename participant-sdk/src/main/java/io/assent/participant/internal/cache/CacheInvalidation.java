package io.assent.participant.internal.cache;

import io.assent.participant.action.ActionHandler;
import io.assent.participant.internal.value.CallerContext;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.dao.DataAccessException;

/**
 * The action handler that invalidates an entry of a {@link VersionedCache} once the distributed transaction that
 * evicted it has ended. It does so by removing the entry's version from {@link Versions}, which makes the value
 * unreachable.
 *
 * <p>An action is stored in the database, so the invalidation survives a crash and is retried while the cache is
 * unavailable. It runs on a background thread, possibly in another instance or release of the service.
 */
public record CacheInvalidation(ListableBeanFactory beans)
        implements ActionHandler<CacheInvalidation.Entry, @Nullable Void> {

    /** The bean name of this handler, which is stored with each action. */
    public static final String NAME = "assentCaches";

    /**
     * The argument of an action.
     *
     * @param manager the bean name of the cache manager
     * @param key the text of the key, or null for all entries
     * @param prefix the Redis key prefix of the versions in the release that recorded the action, or null if unknown
     */
    record Entry(
            String manager,
            String cache,
            @Nullable String key,
            @Nullable String prefix) {}

    /**
     * Checks, before an action is recorded, that it will reach the caller's entries. If the cache depends on a tenant
     * that the background thread lacks, the action would invalidate other entries, and the caller's would stay stale.
     *
     * @param versions the versions as the calling thread sees them
     */
    void requireReachable(Versions versions, Entry entry) {
        if (entry.key() == null && !versions.provider().canClear()) {
            throw new IllegalStateException(
                    "The cache \"" + versions.cache().getName() + "\" cannot be cleared, because no"
                            + " pattern matches its serialized keys. Serialize them with RedisSerializer.string().");
        }
        try {
            if (!versions.isSharedWith(test -> testOnBackgroundThread(entry, test))) {
                throw dependsOnThread(entry, null);
            }
        } catch (CompletionException e) {
            throw e.getCause() instanceof DataAccessException unavailable
                    ? unavailable
                    : dependsOnThread(entry, e.getCause());
        }
    }

    /**
     * Looks the cache up as {@link #confirm} would, on another thread that has only the values of the application's
     * {@code ActionContext} beans, and applies the test to the versions that it finds.
     */
    private boolean testOnBackgroundThread(Entry entry, Predicate<Versions> test) {
        AtomicBoolean passed = new AtomicBoolean();
        new CallerContext(beans).rehearse(() -> {
            VersionedCache other = TypedCache.unwrap(cacheOf(entry));
            passed.set(other != null && test.test(other.versions()));
        });
        return passed.get();
    }

    private static IllegalStateException dependsOnThread(Entry entry, @Nullable Throwable cause) {
        return new IllegalStateException(
                "The cache \"" + entry.cache()
                        + "\" depends on a value of the calling thread, such as the tenant, which its invalidation"
                        + " after the commit would lack. Declare an ActionContext bean for that value.",
                cause);
    }

    private @Nullable Cache cacheOf(Entry entry) {
        return beans.getBean(entry.manager(), CacheManager.class).getCache(entry.cache());
    }

    /** An invalidation has nothing to reserve. */
    @Override
    public @Nullable Void reserve(UUID id, Entry entry) {
        return null;
    }

    @Override
    public void confirm(UUID id, Entry entry, @Nullable Void result) {
        invalidate(entry);
    }

    /** Invalidates too, because the eviction may belong to a change that committed although the transaction aborted. */
    @Override
    public void cancel(UUID id, Entry entry) {
        invalidate(entry);
    }

    private void invalidate(Entry entry) {
        if (beans.containsBean(entry.manager())) {
            invalidate(cacheOf(entry), entry);
        } else { // Another release has given the manager another name.
            beans.getBeansOfType(CacheManager.class)
                    .values()
                    .forEach(manager -> invalidate(manager.getCache(entry.cache()), entry));
        }
    }

    private static void invalidate(@Nullable Cache cache, Entry entry) {
        VersionedCache versioned = TypedCache.unwrap(cache);
        if (versioned != null) {
            removeVersion(versioned.versions(), entry);
        } else if (cache != null) {
            // This release no longer has the cache in assent.cache.names, so the whole cache is cleared. Other releases
            // may still list it.
            cache.invalidate();
        }
    }

    private static void removeVersion(Versions versions, Entry entry) {
        // A decorator may hide an outage, during which the removal would be lost. The cache is therefore checked before
        // and after the removal, and a failed check makes the action retry.
        versions.requireAvailable();
        versions.remove(entry.key());
        // The release that recorded the action may keep its versions under another prefix.
        Optional.ofNullable(entry.prefix())
                .flatMap(versions.provider()::withPrefix)
                .ifPresent(ofOtherRelease -> new Versions(ofOtherRelease).remove(entry.key()));
        versions.requireAvailable();
    }
}
