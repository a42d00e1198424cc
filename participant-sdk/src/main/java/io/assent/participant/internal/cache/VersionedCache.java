package io.assent.participant.internal.cache;

import io.assent.participant.TransactionContext;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * A cache whose entries cannot outlive their invalidation (rule R9).
 *
 * <p>A companion cache holds a random version for each key. A reader obtains the version before it loads a value, and
 * stores the value under that version. An invalidation removes the version, so a value that was loaded before it is
 * unreachable, however late it is stored. Puts invalidate too, because they could overwrite a newer value.
 */
final class VersionedCache implements Cache {

    private static final int MAX_KEY_LENGTH = 10_000;

    private static final ClassValue<Boolean> HAS_TEXT = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return type.isArray() || ClassUtils.getMethod(type, "toString").getDeclaringClass() != Object.class;
        }
    };

    /** Decides when an invalidation takes effect. */
    interface Invalidations {

        /** Returns whether this thread may have uncommitted changes that the cache must not hide or receive. */
        boolean isInDistributedTransaction();

        /** Calls {@link VersionedCache#invalidateNow} after the distributed transaction has ended. */
        void record(@Nullable String key);
    }

    private final Cache values;
    private final Cache versions;
    private final Invalidations invalidations;

    VersionedCache(Cache values, Cache versions, Invalidations invalidations) {
        this.values = values;
        this.versions = versions;
        this.invalidations = invalidations;
    }

    /** Returns the two underlying caches. */
    Stream<Cache> parts() {
        return Stream.of(values, versions);
    }

    @Override
    public String getName() {
        return values.getName();
    }

    @Override
    public Object getNativeCache() {
        return values.getNativeCache();
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        Object versioned = readableKey(key);
        return versioned == null ? null : values.get(versioned);
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        Object versioned = readableKey(key);
        return versioned == null ? null : values.get(versioned, type);
    }

    @Override
    @SuppressWarnings("unchecked") // The caller knows the type, as with any cache.
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        if (mayFill()) {
            return values.get(versioned(key), loader);
        }
        ValueWrapper cached = get(key);
        try {
            return cached != null ? (T) cached.get() : loader.call();
        } catch (Exception e) {
            throw new ValueRetrievalException(key, loader, e);
        }
    }

    @Override
    public CompletableFuture<@Nullable ValueWrapper> retrieve(Object key) {
        return CompletableFuture.completedFuture(get(key));
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        return mayFill() ? values.retrieve(versioned(key), loader) : loader.get();
    }

    /** Returns the key under which the value is stored, or null if there is none or this thread must not read it. */
    private @Nullable Object readableKey(Object key) {
        String version = invalidations.isInDistributedTransaction() ? null : versions.get(text(key), String.class);
        return version == null ? null : new SimpleKey(version, key);
    }

    /** A transaction may read its own changes, or a snapshot that is older than the version. */
    private boolean mayFill() {
        return TransactionContext.current() == null && !TransactionSynchronizationManager.isActualTransactionActive();
    }

    private Object versioned(Object key) {
        String text = text(key);
        ValueWrapper version = versions.get(text);
        if (version == null) {
            String created = UUID.randomUUID().toString();
            version = Objects.requireNonNullElse(versions.putIfAbsent(text, created), () -> created);
        }
        return new SimpleKey(version.get(), key);
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        evict(key);
    }

    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        throw new UnsupportedOperationException("The cache \"" + getName() + "\" is in assent.cache.names, so it stores"
                + " only values that it has loaded itself. Use get(key, loader), or another cache.");
    }

    @Override
    public void evict(Object key) {
        invalidateAtCommit(text(key));
    }

    @Override
    public void clear() {
        invalidateAtCommit(null);
    }

    private void invalidateAtCommit(@Nullable String key) {
        if (invalidations.isInDistributedTransaction()) {
            invalidations.record(key);
            return;
        }
        // Another thread can load the old value again until a local transaction has committed.
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    invalidateNow(key);
                }
            });
        }
        invalidateNow(key);
    }

    /** Invalidates one key, or all keys if it is null. Unlike {@code evict} and {@code clear}, these calls block. */
    void invalidateNow(@Nullable String key) {
        if (key == null) {
            // The values become unreachable. Clearing them too would wait for loads in progress.
            versions.invalidate();
        } else {
            versions.evictIfPresent(key);
        }
    }

    /** Returns a text that is the same for equal keys on all instances. Different keys may share one. */
    private String text(Object key) {
        if (!HAS_TEXT.get(key.getClass())) {
            throw new IllegalArgumentException("A key of the cache \"" + getName() + "\" is a "
                    + key.getClass().getName()
                    + ", which has no toString method. Use a string, a number or a record as the key.");
        }
        String text = ObjectUtils.nullSafeToString(key);
        return text.length() > MAX_KEY_LENGTH ? text.substring(0, MAX_KEY_LENGTH) : text;
    }
}
