package io.assent.participant.internal.cache;

import io.assent.participant.TransactionContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
 * The cache that the application uses for a name in {@code assent.cache.names}. Unlike an ordinary cache, it does not
 * let a slow reader store an old value after that value has been invalidated (rule R9).
 *
 * <p>A second cache, {@link Versions}, holds a random version for each key. A reader obtains the version before it
 * loads a value, and stores the value under the key and that version. An invalidation removes the version, so a value
 * that was loaded earlier is unreachable, however late it is stored. {@link #put} only invalidates, because storing its
 * value could overwrite a newer one.
 *
 * <p>What a caller may do depends on its transaction:
 *
 * <ul>
 *   <li>Without a transaction, it reads and fills the cache, and invalidates at once.
 *   <li>In a local transaction, it reads but does not fill. It invalidates at once, and again at the end.
 *   <li>In a distributed transaction, it bypasses the cache. Its invalidations take effect after the outcome.
 * </ul>
 */
final class VersionedCache implements Cache {

    private static final int MAX_KEY_LENGTH = 10_000;

    private static final ClassValue<Boolean> HAS_USABLE_TO_STRING = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return type.isArray() || ClassUtils.getMethod(type, "toString").getDeclaringClass() != Object.class;
        }
    };

    /**
     * The results of the cached methods that this thread's current loader has called. Unbound outside a loader.
     *
     * <p>Those nested calls bypass the caches, because a transaction's invalidations are applied in any order. The
     * loader could otherwise rebuild an invalidated value from a cached value whose invalidation is still pending.
     */
    private static final ScopedValue<Map<Object, @Nullable Object>> NESTED_LOADS = ScopedValue.newInstance();

    /** Connects the cache to the caller's distributed transaction and tenant. */
    interface Invalidations {

        /**
         * Returns whether this thread's changes may belong to a distributed transaction. The thread then bypasses the
         * cache, which must neither store those uncommitted changes nor return older values in their place.
         */
        boolean isInDistributedTransaction();

        /** Removes the version of a key, or all versions if it is null, after the distributed transaction has ended. */
        void removeAfterOutcome(Versions versions, @Nullable String keyText);

        /** Returns an executor that later runs a task with the tenant that this thread has now. */
        Executor captureTenant();
    }

    private final Cache values;
    private final Versions versions;
    private final CacheProvider valuesProvider;
    private final Invalidations invalidations;

    VersionedCache(Cache values, Cache versions, Invalidations invalidations) {
        this.values = values;
        this.versions = new Versions(versions);
        this.valuesProvider = CacheProvider.of(values);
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

    /** Fails if this thread must not use the native cache. */
    void requireNativeAccess() {
        if (invalidations.isInDistributedTransaction()) {
            throw new IllegalTransactionStateException("The native cache of \"" + getName() + "\" is unavailable in a"
                    + " distributed transaction, because an eviction there would not wait for the commit. Evict"
                    + " each key through the Cache, or use allEntries = true.");
        }
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        Object valueKey = findValueKey(key);
        return valueKey == null ? null : values.get(valueKey);
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        Object valueKey = findValueKey(key);
        return valueKey == null ? null : values.get(valueKey, type);
    }

    @Override
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        if (!mayFill()) {
            return getWithoutFilling(key, loader);
        }
        return isInsideLoader() ? getNested(key, loader, NESTED_LOADS.get()) : getOrFill(key, loader);
    }

    /**
     * Returns whether this thread may store values, which requires that it has no transaction. A value that is loaded
     * in a transaction could contain uncommitted changes, or come from a snapshot that is older than the key's version.
     */
    private boolean mayFill() {
        return TransactionContext.current() == null && !TransactionSynchronizationManager.isActualTransactionActive();
    }

    private static boolean isInsideLoader() {
        return NESTED_LOADS.isBound();
    }

    @SuppressWarnings("unchecked") // The caller knows the type, as with any cache.
    private <T> @Nullable T getWithoutFilling(Object key, Callable<T> loader) {
        ValueWrapper cached = get(key);
        try {
            return cached != null ? (T) cached.get() : loader.call();
        } catch (Exception e) {
            throw new ValueRetrievalException(key, loader, e);
        }
    }

    /** Returns the stored value, or else runs the loader as the outermost one of this thread and stores its result. */
    private <T> @Nullable T getOrFill(Object key, Callable<T> loader) {
        Object valueKey = obtainValueKey(key);
        AtomicBoolean loadedNull = new AtomicBoolean();
        try {
            return valuesProvider.load(values, valueKey, () -> {
                T value = ScopedValue.where(NESTED_LOADS, new HashMap<>()).call(loader::call);
                loadedNull.set(value == null);
                return value;
            });
        } catch (IllegalArgumentException | ValueRetrievalException e) {
            // A cache that does not allow null values throws when the loader returns null. The application cannot
            // prevent that with @Cacheable(unless = ...), which Spring does not support with sync = true. The null is
            // therefore returned without being cached.
            if (loadedNull.get()) {
                return null;
            }
            throw e;
        }
    }

    /**
     * Loads a value for a cached method that an outer loader has called. The result is reused only until the outer
     * loader returns, and only while the key keeps its version, so an invalidation in between causes another load.
     */
    @SuppressWarnings("unchecked") // The caller knows the type, as with any cache.
    private <T> @Nullable T getNested(Object key, Callable<T> loader, Map<Object, @Nullable Object> results) {
        try {
            Object versionAndKey = List.of(obtainVersion(key), key);
            if (!results.containsKey(versionAndKey)) {
                results.put(versionAndKey, loader.call());
            }
            return (T) results.get(versionAndKey);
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
        if (!mayFill() || isInsideLoader()) {
            return loader.get();
        }
        AtomicReference<@Nullable CompletableFuture<T>> started = new AtomicReference<>();
        CompletableFuture<T> stored = values.retrieve(obtainValueKey(key), () -> {
            CompletableFuture<T> loading = loader.get();
            started.set(loading);
            return loading;
        });
        return stored.exceptionallyCompose(failure -> nullOrFailure(started.get(), failure));
    }

    /**
     * Handles a failed retrieval. As in {@link #getOrFill}, the caller receives a null that the cache has refused to
     * store.
     *
     * @param load the loader's result, or null if the cache has failed before it called the loader
     */
    private static <T> CompletableFuture<T> nullOrFailure(@Nullable CompletableFuture<T> load, Throwable failure) {
        return load != null && hasReturnedNull(load) ? load : CompletableFuture.failedFuture(failure);
    }

    private static boolean hasReturnedNull(CompletableFuture<?> load) {
        return load.state() == Future.State.SUCCESS && load.resultNow() == null;
    }

    /** Returns the key of the stored value, or null if the key has no version or this thread must not read it. */
    private @Nullable Object findValueKey(Object key) {
        if (invalidations.isInDistributedTransaction() || isInsideLoader()) {
            return null;
        }
        StringBuilder combined = new StringBuilder();
        for (String text : textsOf(key)) {
            String version = versions.find(text);
            if (version == null) {
                return null;
            }
            combined.append(version);
        }
        return valuesProvider.valueKey(combined.toString(), key);
    }

    /** Returns the key under which the value is stored, after creating its version if there is none. */
    private Object obtainValueKey(Object key) {
        return valuesProvider.valueKey(obtainVersion(key), key);
    }

    /** Returns the concatenated versions of a key's {@linkplain #textsOf texts}, after creating the missing ones. */
    private String obtainVersion(Object key) {
        return textsOf(key).stream().map(versions::obtain).collect(Collectors.joining());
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
        textsOf(key).forEach(this::removeVersion);
    }

    @Override
    public void clear() {
        // The values become unreachable. Clearing them too would wait for loads in progress.
        removeVersion(/* keyText= */ null);
    }

    /** Removes the version of a key, or all versions if it is null, at the time that the transaction requires. */
    private void removeVersion(@Nullable String keyText) {
        if (invalidations.isInDistributedTransaction()) {
            invalidations.removeAfterOutcome(versions, keyText);
            return;
        }
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isSynchronizationActive()) {
            removeAgainAfterLocalTransaction(keyText);
        }
        versions.remove(keyText);
    }

    /** Until a local transaction has committed, another thread can read the old value and cache it again. */
    private void removeAgainAfterLocalTransaction(@Nullable String keyText) {
        Executor forTenant = invalidations.captureTenant();
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                forTenant.execute(() -> versions.remove(keyText));
            }
        });
    }

    /**
     * Returns the one or two texts under which a key's versions are stored. The key's value is reachable only while all
     * of those versions exist. Keys that share a text merely invalidate each other.
     *
     * <p>There are two texts if the cache has a key converter whose text differs from the {@code toString} text. The
     * converter's text decides which keys denote the same entry. The {@code toString} text is needed too, because
     * instances with an earlier SDK evict only by that text.
     */
    private List<String> textsOf(Object key) {
        Stream<String> printed = HAS_USABLE_TO_STRING.get(key.getClass())
                ? Stream.of(versions.provider().textOf(key))
                : Stream.empty();
        Stream<String> converted = valuesProvider.convert(key).stream();
        List<String> texts = Stream.concat(printed, converted)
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
