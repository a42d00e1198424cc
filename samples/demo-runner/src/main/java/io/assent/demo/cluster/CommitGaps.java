package io.assent.demo.cluster;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** Tracks the longest time between two consecutive commits. Thread-safe. */
final class CommitGaps {

    private final LongSupplier nanoClock;
    private OptionalLong lastCommit = OptionalLong.empty();
    private long longest;

    CommitGaps(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    synchronized void recordCommit() {
        long now = nanoClock.getAsLong();
        longest = Math.max(longest, now - lastCommit.orElse(now));
        lastCommit = OptionalLong.of(now);
    }

    /** Returns the longest gap that has ended since the previous call. */
    synchronized Duration takeLongest() {
        Duration gap = Duration.ofNanos(longest);
        longest = 0;
        return gap;
    }
}
