package io.assent.participant.internal.cache;

import io.assent.participant.TransactionContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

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

    /**
     * The results of the loads inside this thread's outermost one. They bypass the caches, because invalidations are
     * applied in any order, so the outer value could otherwise be rebuilt from an outdated inner one.
     */
    private static final ThreadLocal<@Nullable Map<Object, @Nullable Object>> NESTED_LOADS = new ThreadLocal<>();

    /** Decides when an invalidation takes effect. */
    interface Invalidations {

        /** Returns whether this thread may have uncommitted changes that the cache must not hide or receive. */
        boolean isInDistributedTransaction();

        /** Removes a version, or all if the key is null, after the distributed transaction has ended. */
        void record(Versions versions, @Nullable String key);

        /** Returns an executor that later runs a task for the present tenant. */
        Executor carry();
    }

    private final Cache values;
    private final Versions versions;
    private final CacheProvider provider;
    private final Invalidations invalidations;

    VersionedCache(Cache values, Cache versions, Invalidations invalidations) {
        this.values = values;
        this.versions = new Versions(versions);
        this.provider = CacheProvider.of(values);
        this.invalidations = invalidations;
    }

    Cache values() {
        return values;
    }

    Versions versions() {
        return versions;
    }

    @Override
    public String getName() {
        return values.getName();
    }

    @Override
    public Object getNativeCache() {
        requireNativeAccess();
        return values.getNativeCache();
    }

    void requireNativeAccess() {
        if (invalidations.isInDistributedTransaction()) {
            throw new IllegalTransactionStateException("The native cache of \"" + getName() + "\" is unavailable in a"
                    + " distributed transaction, because an eviction there would not wait for the commit. Evict"
                    + " each key through the Cache, or use allEntries = true.");
        }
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
        Map<Object, @Nullable Object> nested = NESTED_LOADS.get();
        if (mayFill() && nested == null) {
            return load(versioned(key), loader);
        }
        ValueWrapper cached = get(key);
        try {
            if (nested != null && mayFill()) {
                Object versioned = List.of(versionOf(key), key);
                if (!nested.containsKey(versioned)) {
                    nested.put(versioned, loader.call());
                }
                return (T) nested.get(versioned);
            }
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
        if (!mayFill() || NESTED_LOADS.get() != null) {
            return loader.get();
        }
        AtomicReference<@Nullable CompletableFuture<T>> started = new AtomicReference<>();
        return values.retrieve(versioned(key), () -> {
                    CompletableFuture<T> loading = loader.get();
                    started.set(loading);
                    return loading;
                })
                .exceptionallyCompose(failure -> {
                    CompletableFuture<T> loaded = started.get();
                    boolean loadedNull =
                            loaded != null && loaded.state() == Future.State.SUCCESS && loaded.resultNow() == null;
                    return loadedNull ? Objects.requireNonNull(loaded) : CompletableFuture.failedFuture(failure);
                });
    }

    /**
     * Returns a null that the cache rejects, because a method with {@code sync = true} cannot use {@code unless}.
     */
    private <T> @Nullable T load(Object versioned, Callable<T> loader) {
        AtomicBoolean loadedNull = new AtomicBoolean();
        try {
            return provider.load(values, versioned, () -> {
                NESTED_LOADS.set(new HashMap<>());
                try {
                    T value = loader.call();
                    loadedNull.set(value == null);
                    return value;
                } finally {
                    NESTED_LOADS.remove();
                }
            });
        } catch (IllegalArgumentException | ValueRetrievalException e) {
            if (loadedNull.get()) {
                return null;
            }
            throw e;
        }
    }

    /** Returns the key under which the value is stored, or null if there is none or this thread must not read it. */
    private @Nullable Object readableKey(Object key) {
        if (invalidations.isInDistributedTransaction() || NESTED_LOADS.get() != null) {
            return null;
        }
        StringBuilder all = new StringBuilder();
        for (String text : texts(key)) {
            String version = versions.find(text);
            if (version == null) {
                return null;
            }
            all.append(version);
        }
        return provider.valueKey(all.toString(), key);
    }

    /** A transaction may read its own changes, or a snapshot that is older than the version. */
    private boolean mayFill() {
        return TransactionContext.current() == null && !TransactionSynchronizationManager.isActualTransactionActive();
    }

    private Object versioned(Object key) {
        return provider.valueKey(versionOf(key), key);
    }

    private String versionOf(Object key) {
        return texts(key).stream().map(versions::obtain).collect(Collectors.joining());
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
        texts(key).forEach(this::invalidateAtCommit);
    }

    @Override
    public void clear() {
        // The values become unreachable. Clearing them too would wait for loads in progress.
        invalidateAtCommit(null);
    }

    private void invalidateAtCommit(@Nullable String key) {
        if (invalidations.isInDistributedTransaction()) {
            invalidations.record(versions, key);
            return;
        }
        // Another thread can load the old value again until a local transaction has committed.
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isSynchronizationActive()) {
            Executor forTenant = invalidations.carry();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    forTenant.execute(() -> versions.remove(key));
                }
            });
        }
        versions.remove(key);
    }

    /**
     * Returns the texts whose versions a key depends on. Different keys may share one. The converter's text is the one
     * by which the cache tells keys apart, and instances with an earlier SDK know only that of {@code toString}.
     */
    private List<String> texts(Object key) {
        Stream<String> own =
                HAS_TEXT.get(key.getClass()) ? Stream.of(versions.provider().textOf(key)) : Stream.empty();
        List<String> texts = Stream.concat(own, provider.convert(key).stream())
                .map(text -> text.substring(0, Math.min(text.length(), MAX_KEY_LENGTH)))
                .distinct()
                .toList();
        if (texts.isEmpty()) {
            throw new IllegalArgumentException("A key of the cache \"" + getName() + "\" is a "
                    + key.getClass().getName()
                    + ", which has no toString method. Use a string, a number or a record as the key.");
        }
        return texts;
    }
}
