package io.assent.participant.internal.cache;

import io.lettuce.core.ReadFrom;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.core.convert.ConversionException;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.cache.BatchStrategies;
import org.springframework.data.redis.cache.FixedDurationTtlFunction;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.util.ByteUtils;

/**
 * Adapts a {@link VersionedCache} to a cache of Spring Data Redis. This class is loaded only if that library is
 * present.
 *
 * <p>The application may have decorated the cache. The SDK then only reads the key format from the cache behind the
 * decorators, and never bypasses them.
 *
 * @param undecorated the cache, or null if the application has decorated it
 * @param underlying the cache itself or the one behind its decorators, or null if that cannot be found
 */
record RedisProvider(
        RedisCacheWriter writer,
        @Nullable RedisCache undecorated,
        @Nullable RedisCache underlying) implements CacheProvider {

    private static final int SCAN_BATCH_SIZE = 1_000;
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[\\]\\\\]");

    /**
     * The one text for all keys whose converter is hidden. Any two of them may denote the same entry, so they share a
     * version, and an eviction of one invalidates all.
     */
    private static final String ANY_KEY = "assent-any-key";

    static CacheProvider of(Cache cache) {
        Cache target = cache instanceof TransactionAwareCacheDecorator decorator ? decorator.getTargetCache() : cache;
        if (!(target.getNativeCache() instanceof RedisCacheWriter writer)) {
            return UNKNOWN;
        }
        // A TypedCache is a RedisCache too, but it acts as a decorator.
        RedisCache undecorated = target instanceof RedisCache redis && TypedCache.unwrap(target) == null ? redis : null;
        RedisCache underlying = Decorators.layersOf(target)
                .filter(RedisCache.class::isInstance)
                .map(RedisCache.class::cast)
                .findFirst()
                .orElse(null);
        return new RedisProvider(writer, undecorated, underlying);
    }

    @Override
    public Optional<String> prefix() {
        return Optional.ofNullable(underlying).map(RedisProvider::prefixOf).filter(prefix -> !prefix.isEmpty());
    }

    @Override
    public Optional<Cache> withPrefix(String prefix) {
        return Optional.ofNullable(underlying)
                .filter(cache -> !prefixOf(cache).equals(prefix))
                .map(cache -> new RedisCacheManager(
                                writer, cache.getCacheConfiguration().computePrefixWith(name -> prefix))
                        .getCache(cache.getName()));
    }

    @Override
    public Optional<String> convert(Object key) {
        if (underlying == null) {
            boolean hasStandardText = key instanceof String || key instanceof Number || key instanceof UUID;
            return hasStandardText ? Optional.empty() : Optional.of(ANY_KEY);
        }
        try {
            return Optional.of(underlying.getCacheConfiguration())
                    .map(RedisCacheConfiguration::getConversionService)
                    .filter(service -> service.canConvert(key.getClass(), String.class))
                    .map(service -> service.convert(key, String.class));
        } catch (ConversionException e) {
            return Optional.empty(); // An element of a collection has no converter.
        }
    }

    /**
     * Returns a list, because Spring applies the application's key converters to the elements of a list, but not to
     * those of a {@code SimpleKey}. The key comes first, so that a pattern for its beginning still matches.
     */
    @Override
    public Object valueKey(String version, Object key) {
        return List.of(key, version);
    }

    @Override
    public <T> @Nullable T load(Cache cache, Object key, Callable<T> loader) {
        RedisCache redis = undecorated;
        return redis != null && isSpringClass(redis) && hasTtlFunction(redis)
                ? loadWithTtlFunction(redis, key, loader)
                : cache.get(key, loader);
    }

    private static boolean hasTtlFunction(RedisCache cache) {
        return !(cache.getCacheConfiguration().getTtlFunction() instanceof FixedDurationTtlFunction);
    }

    /**
     * Loads a value so that the application's function for the time to live receives the application's key and the
     * value. {@code get(key, loader)} would pass it the versioned key and no value, so this uses a get and a put.
     */
    @SuppressWarnings("unchecked") // The caller knows the type, as with any cache.
    private <T> @Nullable T loadWithTtlFunction(RedisCache redis, Object key, Callable<T> loader) {
        RedisCacheConfiguration settings = redis.getCacheConfiguration();
        Object applicationKey = Objects.requireNonNull(((List<?>) key).getFirst()); // See valueKey.
        RedisCacheConfiguration withApplicationKey = settings.entryTtl(
                (versionedKey, stored) -> settings.getTtlFunction().getTimeToLive(applicationKey, stored));
        Cache view = new RedisCache(redis.getName(), writer, withApplicationKey) {}; // The constructor is protected.
        Cache.ValueWrapper cached = view.get(key);
        if (cached != null) {
            return (T) cached.get();
        }
        T value;
        try {
            value = loader.call();
        } catch (Exception e) {
            throw new Cache.ValueRetrievalException(applicationKey, loader, e);
        }
        view.put(key, value);
        return value;
    }

    @Override
    public boolean isShared() {
        return true;
    }

    @Override
    public boolean mayHideOutage() {
        return location().isEmpty();
    }

    /** Returns the connection factory and the key prefix, provided that only Spring's own classes are involved. */
    @Override
    public Optional<Object> location() {
        RedisCache cache = undecorated;
        if (cache == null || !isSpringClass(cache) || !serializesKeysAsText(cache)) {
            return Optional.empty();
        }
        return connectionFactory()
                .filter(RedisProvider::isSpringClass)
                .map(factory -> List.of(factory, ByteBuffer.wrap(serialize(cache, prefixOf(cache)))));
    }

    private static String prefixOf(RedisCache cache) {
        RedisCacheConfiguration settings = cache.getCacheConfiguration();
        return settings.usePrefix() ? settings.getKeyPrefixFor(cache.getName()) : "";
    }

    private static byte[] serialize(RedisCache cache, String key) {
        return ByteUtils.getBytes(
                cache.getCacheConfiguration().getKeySerializationPair().write(key));
    }

    private static boolean serializesKeysAsText(RedisCache cache) {
        return cache.getCacheConfiguration()
                .getKeySerializationPair()
                .write("*")
                .equals(StandardCharsets.UTF_8.encode("*"));
    }

    /** Reads the factory from a field of Spring's writer, which does not expose it. Empty for any other writer. */
    private Optional<Object> connectionFactory() {
        return Optional.of(writer)
                .filter(RedisProvider::isSpringClass)
                .map(DirectFieldAccessor::new)
                .filter(fields -> fields.isReadableProperty("connectionFactory"))
                .map(fields -> fields.getPropertyValue("connectionFactory"));
    }

    /** Returns whether an object is Spring's own, and not a subclass or proxy that could behave differently. */
    private static boolean isSpringClass(Object part) {
        return part.getClass().getName().startsWith("org.springframework.data.redis.") && !AopUtils.isAopProxy(part);
    }

    /** Falls back to SCAN, because many servers deny the KEYS command that Spring uses by default. */
    @Override
    public void clear(Cache cache) {
        RedisCache redis = undecorated;
        if (redis == null || location().isEmpty()) {
            cache.invalidate();
        } else if (WILDCARD.matcher(prefixOf(redis)).find()) {
            clearByScan(redis); // Spring's pattern would take these characters of the prefix for wildcards.
        } else {
            try {
                cache.invalidate();
            } catch (DataAccessException e) {
                clearByScan(redis);
            }
        }
    }

    private void clearByScan(RedisCache cache) {
        String escapedPrefix = WILDCARD.matcher(prefixOf(cache)).replaceAll("\\\\$0");
        byte[] pattern = serialize(cache, escapedPrefix + "*");
        RedisConnectionFactory factory =
                (RedisConnectionFactory) connectionFactory().orElseThrow();
        try (RedisConnection connection = factory.getConnection()) {
            BatchStrategies.scan(SCAN_BATCH_SIZE).cleanCache(connection, cache.getName(), pattern);
        }
    }

    /**
     * Returns whether the serialized pattern {@code <prefix>*} can match a serialized key: the two must be equal up to
     * the asterisk. They are not if the serializer writes the length first, as Java serialization does.
     */
    @Override
    public boolean canClear() {
        RedisCache cache = undecorated;
        if (cache == null) {
            return true;
        }
        byte[] pattern = serialize(cache, prefixOf(cache) + "*");
        int firstDifference = Arrays.mismatch(pattern, serialize(cache, prefixOf(cache) + "key"));
        return firstDifference >= 0 && firstDifference < pattern.length && pattern[firstDifference] == '*';
    }

    @Override
    public boolean isUnlimited() {
        return settings()
                .filter(settings -> settings.getTtlFunction() instanceof FixedDurationTtlFunction fixed
                        && !fixed.duration().isPositive())
                .isPresent();
    }

    @Override
    public void checkForVersions(Cache cache) {
        if (settings().filter(settings -> !settings.usePrefix()).isPresent()) {
            throw CacheErrors.unusable(
                    cache.getName(),
                    "it has no key prefix, so it would overwrite and delete other keys",
                    "Give it a configuration with a key prefix.");
        }
        if (settings()
                .filter(settings -> !storesStrings(settings.getValueSerializationPair()))
                .isPresent()) {
            throw CacheErrors.unusable(
                    cache.getName(),
                    "its serializer cannot store strings",
                    "Give it a configuration of its own with withCacheConfiguration, which serializes values with"
                            + " RedisSerializer.string() and has a time to live.");
        }
        if (connectionFactory().orElse(null) instanceof LettuceConnectionFactory lettuce
                && Lettuce.readsFromReplicas(lettuce)) {
            throw CacheErrors.unusable(
                    cache.getName(),
                    "it reads from replicas, which can lag behind an invalidation",
                    "Give its cache manager a connection factory with ReadFrom.UPSTREAM.");
        }
    }

    private static boolean storesStrings(SerializationPair<Object> serializer) {
        String version = UUID.randomUUID().toString();
        try {
            return version.equals(serializer.read(serializer.write(version)));
        } catch (RuntimeException e) {
            return false;
        }
    }

    private Optional<RedisCacheConfiguration> settings() {
        return Optional.ofNullable(undecorated).map(RedisCache::getCacheConfiguration);
    }

    /** A separate class, which is loaded only if Lettuce is present. */
    private static final class Lettuce {

        static boolean readsFromReplicas(LettuceConnectionFactory factory) {
            ReadFrom source = factory.getClientConfiguration().getReadFrom().orElse(ReadFrom.UPSTREAM);
            return Stream.of(ReadFrom.UPSTREAM, ReadFrom.UPSTREAM_PREFERRED)
                    .noneMatch(primary -> primary.getClass().isInstance(source));
        }
    }
}
