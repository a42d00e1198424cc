package io.assent.participant.internal.cache;

import io.assent.participant.Deadline;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/** The companion of a {@link VersionedCache}, which holds a random version for the text of each key. */
record Versions(Cache cache, CacheProvider provider) {

    private static final Duration EVICTION_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    /** A probe can be evicted or cleared before it is read. */
    private static final int PROBE_ATTEMPTS = 5;

    Versions(Cache cache) {
        this(cache, CacheProvider.of(cache));
    }

    @Nullable
    String find(String text) {
        return cache.get(text, String.class);
    }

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
     * Removes one version, or all if the text is null. The result is verified, because Spring's default methods make a
     * decorator evict asynchronously and discard errors.
     */
    void remove(@Nullable String text) {
        Runnable removal = text == null ? () -> provider.clear(cache) : () -> cache.evictIfPresent(text);
        if (provider.location().isPresent()) {
            removal.run();
            return;
        }
        String witness = Objects.requireNonNullElseGet(text, Versions::newProbe);
        String before = text == null ? obtain(witness) : find(witness);
        removal.run();
        Deadline until = Deadline.in(EVICTION_TIMEOUT);
        while (before != null && before.equals(find(witness))) {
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
     * Returns whether another thread reaches the same entries as this one.
     *
     * @param onOtherThread tests the instance that the other thread obtains
     */
    boolean isSharedWith(Predicate<Predicate<Versions>> onOtherThread) {
        Optional<Object> location = provider.location();
        if (location.isPresent()) {
            return onOtherThread.test(other -> location.equals(other.provider.location()));
        }
        boolean retains = false;
        for (int attempt = 0; attempt < PROBE_ATTEMPTS; attempt++) {
            String probe = newProbe();
            String version = obtain(probe);
            try {
                if (onOtherThread.test(other -> version.equals(other.find(probe)))) {
                    return true;
                }
                retains |= version.equals(find(probe));
            } finally {
                cache.evictIfPresent(probe);
            }
        }
        return !retains; // A cache that stores nothing cannot become stale.
    }

    private static String newProbe() {
        return "assent-probe-" + UUID.randomUUID();
    }
}
