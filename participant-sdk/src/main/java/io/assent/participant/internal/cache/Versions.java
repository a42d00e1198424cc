package io.assent.participant.internal.cache;

import io.assent.participant.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * The cache {@code <name>-versions} of a {@link VersionedCache}. It maps each of the application's keys,
 * {@linkplain CacheProvider#textOf converted to text}, to a random version.
 *
 * <p>The provider knows the cache's {@linkplain CacheProvider#location location} only for a Redis cache that consists
 * of Spring's own classes. Any other cache may contain application code that delays or drops operations. This class
 * then verifies them, where necessary with a <em>probe</em>: a temporary entry under a random key.
 */
record Versions(Cache cache, CacheProvider provider) {

    private static final Duration EVICTION_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    /** How many probes a check tries, because a working cache can also evict or clear a probe before it is read. */
    private static final int PROBE_ATTEMPTS = 5;

    Versions(Cache cache) {
        this(cache, CacheProvider.of(cache));
    }

    /** Returns the version of a key, or null if it has none. */
    @Nullable
    String find(String text) {
        return cache.get(text, String.class);
    }

    /** Returns the version of a key, after creating one if it has none. */
    String obtain(String text) {
        String version = find(text);
        if (version != null) {
            return version;
        }
        String created = UUID.randomUUID().toString();
        Cache.ValueWrapper concurrent = cache.putIfAbsent(text, created);
        return concurrent == null ? created : String.valueOf(concurrent.get());
    }

    /**
     * Removes the version of one key, or all versions if {@code text} is null, and returns only when the removal has
     * taken effect. If the cache's location is unknown, the removal is verified, because a decorator that inherits
     * Spring's default methods may evict asynchronously and discard errors.
     */
    void remove(@Nullable String text) {
        if (provider.location().isPresent()) {
            removeUnverified(text);
        } else if (text != null) {
            evictAndVerify(text);
        } else {
            clearAndVerify();
        }
    }

    private void evictAndVerify(String text) {
        String version = find(text);
        removeUnverified(text);
        if (version != null) {
            awaitRemoval(text, version);
        }
    }

    /** Clears the cache, and waits until a probe has disappeared. Spring's interface cannot list the real entries. */
    private void clearAndVerify() {
        String probe = newProbe();
        String version = obtain(probe);
        removeUnverified(null);
        awaitRemoval(probe, version);
    }

    private void removeUnverified(@Nullable String text) {
        if (text == null) {
            provider.clear(cache);
        } else {
            cache.evictIfPresent(text);
        }
    }

    private void awaitRemoval(String text, String version) {
        Deadline until = Deadline.in(EVICTION_TIMEOUT);
        while (version.equals(find(text))) {
            if (until.isOver()) {
                throw new IllegalStateException("The cache \"" + cache.getName()
                        + "\" still has an entry that was evicted. Check its server, and that its decorators delegate"
                        + " evictIfPresent and invalidate.");
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    /** Fails if the cache does not retain an entry, in which case it may also have ignored a removal. */
    void requireAvailable() {
        if (provider.mayHideOutage() && IntStream.range(0, PROBE_ATTEMPTS).noneMatch(attempt -> retainsProbe())) {
            throw new IllegalStateException(
                    "The cache \"" + cache.getName() + "\" does not retain entries. Check its server.");
        }
    }

    private boolean retainsProbe() {
        String probe = newProbe();
        boolean retained = obtain(probe).equals(find(probe));
        cache.evictIfPresent(probe);
        return retained;
    }

    /**
     * Runs a test on another thread. That thread looks the cache up by its name, and may reach different entries than
     * this one, such as those of another tenant.
     */
    @FunctionalInterface
    interface OtherThread {

        /** Runs the test on that thread, with the versions that it gets, and returns the result. */
        boolean passes(Predicate<Versions> test);
    }

    /** Returns whether another thread reaches the same entries as this one. */
    boolean isSharedWith(OtherThread thread) {
        Optional<Object> location = provider.location();
        if (location.isPresent()) {
            return thread.passes(other -> location.equals(other.provider.location()));
        }
        return sharesProbesWith(thread);
    }

    /**
     * Returns whether the other thread finds a probe that this thread has stored. Also returns true if the cache
     * retains no probe even for this thread.
     */
    private boolean sharesProbesWith(OtherThread thread) {
        boolean storesEntries = false;
        for (int attempt = 0; attempt < PROBE_ATTEMPTS; attempt++) {
            String probe = newProbe();
            String version = obtain(probe);
            try {
                if (thread.passes(other -> version.equals(other.find(probe)))) {
                    return true;
                }
                storesEntries |= version.equals(find(probe));
            } finally {
                cache.evictIfPresent(probe);
            }
        }
        // The other thread has seen no probe. That is harmless only if the cache stores nothing, and so is never stale.
        return !storesEntries;
    }

    private static String newProbe() {
        return "assent-probe-" + UUID.randomUUID();
    }
}
