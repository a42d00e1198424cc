package io.assent.participant.internal.cache;

import io.assent.participant.action.ActionHandler;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;

/** The action that invalidates a cache entry after its transaction. It reserves nothing. */
public final class CacheInvalidation implements ActionHandler<CacheInvalidation.Entry, @Nullable Void> {

    /** The bean name of this handler, which is stored with each action. */
    public static final String NAME = "assentCaches";

    /**
     * The argument of an action.
     *
     * @param manager the bean name of the cache manager
     * @param key the text of the key, or null for all entries
     */
    record Entry(String manager, String cache, @Nullable String key) {}

    private final BeanFactory beans;

    /** Creates the handler for the cache managers among these beans. */
    public CacheInvalidation(BeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public @Nullable Void reserve(UUID id, Entry entry) {
        return null;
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
        Cache cache = beans.getBean(entry.manager(), CacheManager.class).getCache(entry.cache());
        if (cache instanceof VersionedCache versioned) {
            versioned.invalidateNow(entry.key());
        } else if (cache != null) {
            cache.invalidate(); // This instance no longer lists the cache, but others may.
        }
    }
}
