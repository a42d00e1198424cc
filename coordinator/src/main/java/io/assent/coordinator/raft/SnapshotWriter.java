package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Backups;
import io.assent.coordinator.store.BufferedFacts;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.FileSystemUtils;

/**
 * Flushes the write buffer of a group and takes its snapshots on a background thread, so that commits continue
 * meanwhile. The same thread deletes expired facts and runs the {@link SnapshotCleaner}.
 *
 * <p>A snapshot is due when half of the buffer is used, after the configured number of entries, and at the configured
 * interval. A snapshot in a single file, from cluster version 0, is replaced after the next entry.
 */
final class SnapshotWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotWriter.class);

    private static final long RECLAIM_PAUSE_MILLIS = 20;
    private static final long CLEANUP_INTERVAL_MILLIS = 5_000;

    /** How long a replaced store stays open for the requests that are still reading it. */
    private static final long RETIREMENT_SECONDS = 10;

    private final Source source;
    private final SnapshotStore snapshots;
    private final StoreSettings settings;
    private final ScheduledThreadPoolExecutor thread;
    private final SnapshotCleaner cleaner;
    private final SnapshotHealth health;
    private final Set<GroupStore> retired = ConcurrentHashMap.newKeySet();
    private volatile GroupStore store;

    /** The last run that the applying thread has requested. */
    private volatile Future<?> requested = CompletableFuture.completedFuture(true);

    /** Whether expired facts are being deleted. Confined to the background thread. */
    private boolean reclaiming;

    /** The state machine whose snapshots are taken. */
    interface Source extends SnapshotCleaner.PurgeableLog {

        /** Captures the store between two entries, or returns null if the state must not be persisted. */
        GroupStore.@Nullable Capture capture(GroupStore store);

        /** Returns the index of the last applied entry. */
        long appliedIndex();

        /** Called if facts cannot be written, after which the buffer can no longer be emptied. */
        void onStoreFailed(Throwable cause);

        /** Called if a file of the snapshot that is being sent or backed up is missing or damaged. */
        void onSnapshotDamaged(IOException cause);
    }

    SnapshotWriter(GroupStore store, Source source, SnapshotStore snapshots, StoreSettings settings) {
        this.store = store;
        this.source = source;
        this.snapshots = snapshots;
        this.settings = settings;
        cleaner = new SnapshotCleaner(snapshots, source, settings.snapshot().retained());
        health = new SnapshotHealth(store.state().group());
        thread = new ScheduledThreadPoolExecutor(
                1,
                Thread.ofPlatform()
                        .name("assent-snapshot-" + store.state().group())
                        .daemon()
                        .factory(),
                new ThreadPoolExecutor.DiscardPolicy());
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        repeat(this::maintain, CLEANUP_INTERVAL_MILLIS);
        if (settings.snapshot().interval().isPositive()) {
            repeat(
                    this::runInBackground,
                    Math.max(1, settings.snapshot().interval().toMillis()));
        }
    }

    private void repeat(Runnable task, long millis) {
        var _ = thread.scheduleWithFixedDelay(task, millis, millis, TimeUnit.MILLISECONDS);
    }

    GroupStore store() {
        return store;
    }

    /** Switches to the store of an installed snapshot, after any running snapshot of the old one has ended. */
    synchronized void replace(Loader loader) throws IOException {
        GroupStore old = store;
        store = loader.load();
        health.recordSuccess();
        retired.add(old);
        var _ = thread.schedule(
                () -> {
                    old.close();
                    retired.remove(old);
                },
                RETIREMENT_SECONDS,
                TimeUnit.SECONDS);
    }

    interface Loader {
        GroupStore load() throws IOException;
    }

    /** Starts the work that is due after an entry, and waits for it if the buffer is full. Runs on the applying thread. */
    void afterEntry() {
        BufferedFacts buffer = store.buffer();
        if (requested.isDone() && (buffer.currentBytes() >= settings.bufferBytes() / 2 || isSnapshotDue())) {
            requested = thread.submit(this::runInBackground);
        }
        while (buffer.totalBytes() >= settings.bufferBytes() && !requested.isDone() && !thread.isShutdown()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    /** Returns whether half of the buffer is used and waits for a run that has not ended. */
    boolean isBacklogged() {
        return !requested.isDone() && store.buffer().totalBytes() >= settings.bufferBytes() / 2;
    }

    private boolean isSnapshotDue() {
        Snapshot latest = snapshots.getLatestSnapshot();
        long entries = source.appliedIndex() - (latest == null ? RaftLog.INVALID_LOG_INDEX : latest.getIndex());
        boolean converts = latest != null && latest.checkpoint() == null;
        return (entries >= settings.snapshot().threshold() || converts) && health.mayAttempt();
    }

    private void runInBackground() {
        try {
            takeNow();
        } catch (IOException | RuntimeException e) {
            health.delayNextAttempt();
            if (!thread.isShutdown()) {
                LOG.error(
                        "Failed to take a snapshot, will retry later: group={}",
                        store.state().group(),
                        e);
            }
        }
        cleanUp();
        if (!reclaiming) {
            reclaim();
        }
    }

    /** Starts a snapshot ahead of its time. */
    void requestCheckpoint() {
        thread.execute(this::runInBackground);
    }

    /** Takes a snapshot and opens it as a backup, before a newer one can replace it. */
    synchronized Backups.Backup backUp(long index) throws IOException {
        takeNow();
        Snapshot snapshot = snapshots.getLatestSnapshot();
        if (snapshot == null || snapshot.getIndex() < index) {
            throw new IOException(
                    "Failed to take a snapshot of group " + store.state().group());
        }
        return BackupFile.open(snapshot, source::onSnapshotDamaged);
    }

    /** Takes a snapshot on the calling thread, unless the latest one includes every applied entry. */
    synchronized void takeNow() throws IOException {
        Snapshot latest = snapshots.getLatestSnapshot();
        if (source.appliedIndex() <= (latest == null ? RaftLog.INVALID_LOG_INDEX : latest.getIndex())) {
            return;
        }
        long start = System.nanoTime();
        GroupStore.Capture capture = flush();
        if (capture != null) {
            try {
                Snapshot snapshot = snapshots.publish(store.write(capture, snapshots.stagingDirectory()));
                health.recordSuccess();
                LOG.debug(
                        "Took a snapshot: group={} position={} bytes={} millis={}",
                        store.state().group(),
                        capture.position(),
                        snapshot.size(),
                        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
            } catch (IOException | RuntimeException e) {
                health.recordFailure(e);
                throw e;
            } finally {
                FileSystemUtils.deleteRecursively(snapshots.stagingDirectory());
            }
        }
    }

    private GroupStore.@Nullable Capture flush() {
        try {
            GroupStore.Capture capture = source.capture(store);
            if (capture != null) {
                store.flush();
            }
            return capture;
        } catch (RuntimeException | Error e) {
            source.onStoreFailed(e);
            throw e;
        }
    }

    private void reclaim() {
        synchronized (this) {
            reclaiming = store.reclaim();
        }
        if (reclaiming) {
            var _ = thread.schedule(this::reclaim, RECLAIM_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Returns why the latest attempt to write a snapshot failed, if it did. */
    Optional<String> failure() {
        return health.failure();
    }

    /** Reports the latest snapshot as failed until a new one has been written. */
    void replaceDamaged(IOException cause) {
        health.recordDamage(cause);
    }

    private void maintain() {
        try {
            snapshots.verifyTransfer(System.nanoTime());
        } catch (IOException e) {
            source.onSnapshotDamaged(e);
        }
        health.checkForDeletedFile(snapshots);
        if (health.failure().isPresent() && health.mayAttempt()) {
            runInBackground();
        } else {
            cleanUp();
        }
    }

    private void cleanUp() {
        try {
            cleaner.run();
        } catch (IOException | RuntimeException e) {
            if (!thread.isShutdown()) {
                LOG.warn(
                        "Failed to delete old snapshots and log entries, will retry later: group={}",
                        store.state().group(),
                        e);
            }
        }
    }

    /** Waits for a running snapshot, and closes the store. */
    @Override
    public void close() {
        thread.shutdown();
        synchronized (this) {
            retired.forEach(GroupStore::close);
            store.close();
        }
        thread.close();
    }
}
