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

/** The action that invalidates a cache entry after its transaction. It reserves nothing. */
public record CacheInvalidation(ListableBeanFactory beans)
        implements ActionHandler<CacheInvalidation.Entry, @Nullable Void> {

    /** The bean name of this handler, which is stored with each action. */
    public static final String NAME = "assentCaches";

    /**
     * The argument of an action.
     *
     * @param manager the bean name of the cache manager
     * @param key the text of the key, or null for all entries
     * @param prefix the key prefix of the versions in the evicting release, or null if it is unknown
     */
    record Entry(
            String manager,
            String cache,
            @Nullable String key,
            @Nullable String prefix) {}

    /** Checks that the invalidation will reach the caller's entries, although it runs on another thread. */
    void requireReachable(Versions own, Entry entry) {
        if (entry.key() == null && !own.provider().canClear()) {
            throw new IllegalStateException("The cache \"" + own.cache().getName() + "\" cannot be cleared, because no"
                    + " pattern matches its serialized keys. Serialize them with RedisSerializer.string().");
        }
        try {
            if (!own.isSharedWith(test -> holdsOnOtherThread(entry, test))) {
                throw dependsOnThread(entry, null);
            }
        } catch (CompletionException e) {
            throw e.getCause() instanceof DataAccessException unavailable
                    ? unavailable
                    : dependsOnThread(entry, e.getCause());
        }
    }

    @Override
    public @Nullable Void reserve(UUID id, Entry entry) {
        return null;
    }

    private boolean holdsOnOtherThread(Entry entry, Predicate<Versions> test) {
        AtomicBoolean holds = new AtomicBoolean();
        new CallerContext(beans).rehearse(() -> {
            VersionedCache other = TypedCache.unwrap(cacheOf(entry));
            holds.set(other != null && test.test(other.versions()));
        });
        return holds.get();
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

    @Override
    public void confirm(UUID id, Entry entry, @Nullable Void result) {
        invalidate(entry);
    }

    /** The eviction may belong to a change that was independent of the aborted transaction. */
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
            versioned.versions().requireAvailable();
            versioned.versions().remove(entry.key());
            Optional.ofNullable(entry.prefix())
                    .flatMap(versioned.versions().provider()::withPrefix)
                    .ifPresent(ofOtherRelease -> new Versions(ofOtherRelease).remove(entry.key()));
            versioned.versions().requireAvailable();
        } else if (cache != null) {
            cache.invalidate(); // This instance no longer lists the cache, but others may.
        }
    }
}
