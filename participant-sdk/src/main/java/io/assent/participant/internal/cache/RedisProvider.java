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
 * A cache of Spring Data Redis. This class is loaded only if that library is present.
 *
 * @param redis the cache itself, or null if a decorator of the application hides it
 * @param decorated the cache itself or the one behind its decorators, or null if that cannot be found
 */
record RedisProvider(
        RedisCacheWriter writer,
        @Nullable RedisCache redis,
        @Nullable RedisCache decorated) implements CacheProvider {

    private static final int SCAN_BATCH_SIZE = 1_000;
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[\\]\\\\]");

    /** The text of all keys whose converter is unknown. Any two of them may denote the same entry. */
    private static final String ANY_KEY = "assent-any-key";

    static CacheProvider of(Cache cache) {
        Cache target = cache instanceof TransactionAwareCacheDecorator decorator ? decorator.getTargetCache() : cache;
        if (!(target.getNativeCache() instanceof RedisCacheWriter writer)) {
            return UNKNOWN;
        }
        return new RedisProvider(
                writer,
                target instanceof RedisCache redis && TypedCache.unwrap(target) == null ? redis : null,
                Decorators.layersOf(target)
                        .filter(RedisCache.class::isInstance)
                        .map(RedisCache.class::cast)
                        .findFirst()
                        .orElse(null));
    }

    @Override
    public Optional<String> prefix() {
        return Optional.ofNullable(decorated).map(RedisProvider::prefixOf).filter(prefix -> !prefix.isEmpty());
    }

    @Override
    public Optional<Cache> withPrefix(String prefix) {
        return Optional.ofNullable(decorated)
                .filter(cache -> !prefixOf(cache).equals(prefix))
                .map(cache -> new RedisCacheManager(
                                writer, cache.getCacheConfiguration().computePrefixWith(name -> prefix))
                        .getCache(cache.getName()));
    }

    @Override
    public Optional<String> convert(Object key) {
        if (decorated == null) {
            boolean plain = key instanceof String || key instanceof Number || key instanceof UUID;
            return plain ? Optional.empty() : Optional.of(ANY_KEY);
        }
        try {
            return Optional.of(decorated.getCacheConfiguration())
                    .map(RedisCacheConfiguration::getConversionService)
                    .filter(service -> service.canConvert(key.getClass(), String.class))
                    .map(service -> service.convert(key, String.class));
        } catch (ConversionException e) {
            return Optional.empty(); // An element of a collection has no converter.
        }
    }

    /**
     * Redis applies the key converters to the elements of a list, but not to those of a {@code SimpleKey}. The key
     * comes first, so that a pattern for its prefix still matches.
     */
    @Override
    public Object valueKey(String version, Object key) {
        return List.of(key, version);
    }

    /** A function for the time to live must see the application's key, and the value, which only a put passes. */
    @Override
    @SuppressWarnings("unchecked") // The caller knows the type, as with any cache.
    public <T> @Nullable T load(Cache cache, Object key, Callable<T> loader) {
        RedisCache plain = redis;
        if (plain == null
                || !isSprings(plain)
                || plain.getCacheConfiguration().getTtlFunction() instanceof FixedDurationTtlFunction) {
            return cache.get(key, loader);
        }
        RedisCacheConfiguration settings = plain.getCacheConfiguration();
        Object own = Objects.requireNonNull(((List<?>) key).getFirst());
        Cache view = new RedisCache(
                plain.getName(),
                writer,
                settings.entryTtl((ignored, value) -> settings.getTtlFunction().getTimeToLive(own, value))) {};
        Cache.ValueWrapper cached = view.get(key);
        if (cached != null) {
            return (T) cached.get();
        }
        T value;
        try {
            value = loader.call();
        } catch (Exception e) {
            throw new Cache.ValueRetrievalException(own, loader, e);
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

    @Override
    public Optional<Object> location() {
        RedisCache cache = redis;
        return cache == null || !isSprings(cache) || !hasPlainKeys(cache)
                ? Optional.empty()
                : connections()
                        .filter(RedisProvider::isSprings)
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

    private static boolean hasPlainKeys(RedisCache cache) {
        return cache.getCacheConfiguration()
                .getKeySerializationPair()
                .write("*")
                .equals(StandardCharsets.UTF_8.encode("*"));
    }

    /** Spring's writer does not expose its connection factory. */
    private Optional<Object> connections() {
        return Optional.of(writer)
                .filter(RedisProvider::isSprings)
                .map(DirectFieldAccessor::new)
                .filter(fields -> fields.isReadableProperty("connectionFactory"))
                .map(fields -> fields.getPropertyValue("connectionFactory"));
    }

    private static boolean isSprings(Object part) {
        return part.getClass().getName().startsWith("org.springframework.data.redis.") && !AopUtils.isAopProxy(part);
    }

    /** Falls back to SCAN, because many servers deny the KEYS command that Spring uses by default. */
    @Override
    public void clear(Cache cache) {
        RedisCache plain = redis;
        if (plain == null || location().isEmpty()) {
            cache.invalidate();
        } else if (WILDCARD.matcher(prefixOf(plain)).find()) {
            clearByScan(plain); // Spring does not escape the prefix.
        } else {
            try {
                cache.invalidate();
            } catch (DataAccessException e) {
                clearByScan(plain);
            }
        }
    }

    private void clearByScan(RedisCache cache) {
        byte[] pattern = serialize(cache, WILDCARD.matcher(prefixOf(cache)).replaceAll("\\\\$0") + "*");
        RedisConnectionFactory factory = (RedisConnectionFactory) connections().orElseThrow();
        try (RedisConnection connection = factory.getConnection()) {
            BatchStrategies.scan(SCAN_BATCH_SIZE).cleanCache(connection, cache.getName(), pattern);
        }
    }

    @Override
    public boolean canClear() {
        RedisCache cache = redis;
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
            throw CacheChecks.unusable(
                    cache.getName(),
                    "it has no key prefix, so it would overwrite and delete other keys",
                    "Give it a configuration with a key prefix.");
        }
        if (settings()
                .filter(settings -> !storesStrings(settings.getValueSerializationPair()))
                .isPresent()) {
            throw CacheChecks.unusable(
                    cache.getName(),
                    "its serializer cannot store strings",
                    "Give it a configuration of its own with withCacheConfiguration, which serializes values with"
                            + " RedisSerializer.string() and has a time to live.");
        }
        if (connections().orElse(null) instanceof LettuceConnectionFactory lettuce
                && Lettuce.readsFromReplicas(lettuce)) {
            throw CacheChecks.unusable(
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
        return Optional.ofNullable(redis).map(RedisCache::getCacheConfiguration);
    }

    /** A separate class, which is loaded only if the library is present. */
    private static final class Lettuce {

        static boolean readsFromReplicas(LettuceConnectionFactory factory) {
            ReadFrom source = factory.getClientConfiguration().getReadFrom().orElse(ReadFrom.UPSTREAM);
            return Stream.of(ReadFrom.UPSTREAM, ReadFrom.UPSTREAM_PREFERRED)
                    .noneMatch(primary -> primary.getClass().isInstance(source));
        }
    }
}
