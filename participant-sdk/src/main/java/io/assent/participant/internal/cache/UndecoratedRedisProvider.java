package io.assent.participant.internal.cache;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.cache.BatchStrategies;
import org.springframework.data.redis.cache.FixedDurationTtlFunction;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.util.ByteUtils;

/**
 * The provider for a {@link RedisCache} that the application has not decorated. Unlike its superclass, it can therefore
 * rely on the cache's settings, and checks them.
 *
 * <p>This class also has its own implementations of {@link #load} and {@link #clear}, for the cases in which Spring's
 * do not suffice. It does not use them for an application's subclass of {@code RedisCache}, whose code they would
 * bypass.
 */
final class UndecoratedRedisProvider extends RedisProvider {

    private static final int SCAN_BATCH_SIZE = 1_000;

    /** The characters that have a special meaning in a Redis key pattern. */
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[\\]\\\\]");

    /**
     * The same cache as the methods' parameter {@code cache}, but without any {@code TransactionAwareCacheDecorator}.
     */
    private final RedisCache redis;

    UndecoratedRedisProvider(RedisCacheWriter writer, RedisCache redis) {
        super(writer, redis);
        this.redis = redis;
    }

    @Override
    public <T> @Nullable T load(Cache cache, Object key, Callable<T> loader) {
        return isSpringClass(redis) && hasTtlFunction() ? loadWithTtlFunction(key, loader) : cache.get(key, loader);
    }

    /** Returns whether the application computes the time to live of each entry, instead of setting a fixed one. */
    private boolean hasTtlFunction() {
        return !(settings().getTtlFunction() instanceof FixedDurationTtlFunction);
    }

    /**
     * Loads a value with a separate get and put, so that the application's function for the time to live receives the
     * application's key and the value. Spring's {@code get(key, loader)} would pass that function no value, and the
     * {@code valueKey}, which includes the version.
     */
    @SuppressWarnings("unchecked") // The caller knows the type, as with any cache.
    private <T> @Nullable T loadWithTtlFunction(Object valueKey, Callable<T> loader) {
        Object applicationKey = applicationKeyOf(valueKey);
        Cache view = viewWithTtlOf(applicationKey);
        Cache.ValueWrapper cached = view.get(valueKey);
        if (cached != null) {
            return (T) cached.get();
        }
        T value;
        try {
            value = loader.call();
        } catch (Exception e) {
            throw new Cache.ValueRetrievalException(applicationKey, loader, e);
        }
        view.put(valueKey, value);
        return value;
    }

    /** Returns a cache with the same entries, which always passes this key to the function for the time to live. */
    private Cache viewWithTtlOf(Object applicationKey) {
        RedisCacheConfiguration settings = settings();
        RedisCacheConfiguration withApplicationKey = settings.entryTtl(
                (versionedKey, stored) -> settings.getTtlFunction().getTimeToLive(applicationKey, stored));
        return new RedisCache(redis.getName(), writer(), withApplicationKey) {}; // The constructor is protected.
    }

    /**
     * Returns the connection factory and the key prefix, provided that the keys are plain text, and that the cache, its
     * writer and the factory are Spring's own classes.
     */
    @Override
    public Optional<Object> location() {
        if (!isSpringClass(redis) || !serializesKeysAsText()) {
            return Optional.empty();
        }
        return connectionFactory()
                .filter(RedisProvider::isSpringClass)
                .map(factory -> List.of(factory, ByteBuffer.wrap(serializeKey(prefixOf(redis)))));
    }

    private boolean serializesKeysAsText() {
        return settings().getKeySerializationPair().write("*").equals(StandardCharsets.UTF_8.encode("*"));
    }

    /**
     * Clears the cache through Spring, which by default uses the KEYS command. Where possible, this method uses SCAN
     * instead in two cases: if Spring's pattern would match the wrong keys, or if Spring's attempt fails, as it does on
     * the many servers that deny KEYS.
     */
    @Override
    public void clear(Cache cache) {
        boolean canScan = location().isPresent(); // A scan goes straight to the server, past any application code.
        if (!canScan) {
            cache.invalidate();
            return;
        }
        if (WILDCARD.matcher(prefixOf(redis)).find()) {
            clearByScan(); // Spring's pattern would take these characters of the prefix for wildcards.
            return;
        }
        try {
            cache.invalidate();
        } catch (DataAccessException e) {
            clearByScan(); // The server may have denied KEYS.
        }
    }

    private void clearByScan() {
        String escapedPrefix = WILDCARD.matcher(prefixOf(redis)).replaceAll("\\\\$0");
        byte[] pattern = serializeKey(escapedPrefix + "*");
        RedisConnectionFactory factory =
                (RedisConnectionFactory) connectionFactory().orElseThrow();
        try (RedisConnection connection = factory.getConnection()) {
            BatchStrategies.scan(SCAN_BATCH_SIZE).cleanCache(connection, redis.getName(), pattern);
        }
    }

    /**
     * Returns whether the serialized pattern {@code <prefix>*} can match a serialized key. That requires the pattern
     * and the key to have the same bytes before the asterisk. Their bytes differ earlier if the serializer writes the
     * length first, as Java serialization does.
     */
    @Override
    public boolean canClear() {
        byte[] pattern = serializeKey(prefixOf(redis) + "*");
        byte[] sampleKey = serializeKey(prefixOf(redis) + "key");
        int firstDifference = Arrays.mismatch(pattern, sampleKey);
        return firstDifference >= 0 && firstDifference < pattern.length && pattern[firstDifference] == '*';
    }

    @Override
    public boolean isUnlimited() {
        return settings().getTtlFunction() instanceof FixedDurationTtlFunction fixed
                && !fixed.duration().isPositive();
    }

    @Override
    public void checkForVersions(Cache cache) {
        if (!settings().usePrefix()) {
            throw CacheErrors.unusable(
                    cache.getName(),
                    "it has no key prefix, so it would overwrite and delete other keys",
                    "Give it a configuration with a key prefix.");
        }
        if (!storesStrings(settings().getValueSerializationPair())) {
            throw CacheErrors.unusable(
                    cache.getName(),
                    "its serializer cannot store strings",
                    "Give it a configuration of its own with withCacheConfiguration, which serializes values with"
                            + " RedisSerializer.string() and has a time to live.");
        }
        super.checkForVersions(cache);
    }

    private static boolean storesStrings(SerializationPair<Object> serializer) {
        String version = UUID.randomUUID().toString();
        try {
            return version.equals(serializer.read(serializer.write(version)));
        } catch (RuntimeException e) {
            return false;
        }
    }

    private byte[] serializeKey(String key) {
        return ByteUtils.getBytes(settings().getKeySerializationPair().write(key));
    }

    private RedisCacheConfiguration settings() {
        return redis.getCacheConfiguration();
    }
}
