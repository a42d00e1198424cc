package io.assent.participant.internal.cache;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/** A Caffeine cache without a decorator of the application. */
final class CaffeineProvider implements CacheProvider {

    /** The results of the loads inside this thread's outermost one, during which Caffeine forbids writes. */
    private static final ThreadLocal<@Nullable Map<Entry, @Nullable Object>> NESTED = new ThreadLocal<>();

    private record Entry(Cache cache, Object key) {}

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

    @Override
    public Object valueKey(String version, Object key) {
        return new ValueKey(version, key);
    }

    @Override
    public <T> @Nullable T load(Cache cache, Object key, Callable<T> loader) {
        Map<Entry, @Nullable Object> enclosing = NESTED.get();
        if (enclosing != null) {
            return loadNested(new Entry(cache, key), loader, enclosing);
        }
        Map<Entry, @Nullable Object> nested = new HashMap<>();
        NESTED.set(nested);
        try {
            return cache.get(key, loader);
        } finally {
            NESTED.remove();
            nested.forEach((entry, value) -> {
                if (value != null) {
                    entry.cache().put(entry.key(), value);
                }
            });
        }
    }

    @SuppressWarnings("unchecked") // The caller knows the type, as with any cache.
    private static <T> @Nullable T loadNested(Entry entry, Callable<T> loader, Map<Entry, @Nullable Object> loaded) {
        Cache.ValueWrapper cached = entry.cache().get(entry.key());
        if (cached != null) {
            return (T) cached.get();
        }
        try {
            if (!loaded.containsKey(entry)) {
                loaded.put(entry, loader.call());
            }
            return (T) loaded.get(entry);
        } catch (Exception e) {
            throw new Cache.ValueRetrievalException(entry.key(), loader, e);
        }
    }
}
