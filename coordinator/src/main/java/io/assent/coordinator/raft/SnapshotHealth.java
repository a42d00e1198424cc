package io.assent.coordinator.raft;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks whether a group's latest snapshot has failed or is damaged, and when the next attempt may start. */
final class SnapshotHealth {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotHealth.class);

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final int group;
    private volatile @Nullable String failure;

    /** The {@link System#nanoTime} before which no automatic snapshot is attempted. */
    private volatile long retryAt = System.nanoTime();

    SnapshotHealth(int group) {
        this.group = group;
    }

    /** Returns why the group needs a new snapshot, or empty if the latest one is intact. */
    Optional<String> failure() {
        return Optional.ofNullable(failure);
    }

    void recordSuccess() {
        failure = null;
    }

    void recordFailure(Exception cause) {
        failure = cause.toString();
    }

    /** Records and logs damage to the snapshot of a group that has no other replica. */
    void recordDamage(IOException cause) {
        if (failure == null) {
            LOG.error(
                    "The only replica's snapshot is damaged. If this recurs, restore a backup: group={} cause={}",
                    group,
                    cause.getMessage());
        }
        failure = cause.toString();
    }

    void checkForDeletedFile(SnapshotStore snapshots) {
        if (failure == null) {
            snapshots.findDeletedFile().ifPresent(file -> {
                LOG.error("A file of the latest snapshot was deleted. A new snapshot will replace it: file={}", file);
                failure = "the file " + file + " was deleted";
            });
        }
    }

    void delayNextAttempt() {
        retryAt = System.nanoTime() + RETRY_NANOS;
    }

    boolean mayAttempt() {
        return System.nanoTime() - retryAt >= 0;
    }
}
