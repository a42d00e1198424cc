package io.assent.participant.internal.cache;

import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.cache.metrics.CacheMeterBinderProvider;
import org.springframework.boot.cache.metrics.CacheMetricsRegistrar;
import org.springframework.cache.Cache;

/**
 * Gives a listed cache the metrics that Spring Boot would publish for the cache behind it.
 *
 * @param providers the providers to delegate to, which may include this one
 */
public record VersionedCacheMetrics(ObjectProvider<CacheMeterBinderProvider<?>> providers)
        implements CacheMeterBinderProvider<Cache> {

    @Override
    public @Nullable MeterBinder getMeterBinder(Cache cache, Iterable<Tag> tags) {
        VersionedCache versioned = TypedCache.unwrap(cache);
        if (versioned == null) {
            return null;
        }
        return registry -> new CacheMetricsRegistrar(
                        registry, providers.stream().toList())
                .bindCacheToRegistry(versioned.values(), Tags.of(tags).stream().toArray(Tag[]::new));
    }
}
