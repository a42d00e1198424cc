package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.Watermark;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the {@link Watermark} of a group's Raft log, which is the index after the last synced entry. It is raised
 * after each fsync and before the entries are acknowledged, on leaders and followers alike.
 *
 * <p>Ratis has no callback for that moment. However, its log worker calls {@link #flush} before the fsync, waits for
 * the returned future after it, and only then acknowledges. The returned future therefore does its work when it is
 * waited for. The same holds for {@link #truncate}. Both futures first make the changes to the
 * {@link SegmentDirectory} durable, so that the watermark never covers a segment that a power failure can remove.
 */
final class LogWatermark implements StateMachine.DataApi {

    static final String FILE_NAME = "watermark";

    private @Nullable Watermark watermark;
    private volatile @Nullable SegmentDirectory segments;
    private volatile long nextIndex;
    private final AtomicInteger pendingTruncations = new AtomicInteger();
    /** The lowest index that a pending truncation removes. Entries from there on may still be queued for writing. */
    private long limit = Long.MAX_VALUE;

    /** Makes Ratis wait for the future of {@link #flush} after its fsync, instead of before it. */
    static void configure(RaftProperties settings) {
        RaftServerConfigKeys.Log.StateMachineData.setSync(settings, false);
    }

    /** Creates or opens the file in a group's directory. All entries below {@code next} must be on disk. */
    synchronized void open(Path directory, long next) throws IOException {
        watermark = new Watermark(
                FileChannel.open(directory.resolve(FILE_NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE));
        segments = new SegmentDirectory(directory.resolve("current"));
        reset(next);
        DurableFiles.forceDirectory(directory);
    }

    @Override
    public CompletableFuture<Void> flush(long lastIndex) {
        return new Deferred(() -> {
            segments().syncIfRolled();
            raise(lastIndex + 1);
        });
    }

    /**
     * Durably lowers the watermark before a follower discards entries that conflict with its leader's. Otherwise a
     * crash during the truncation would look like a loss of acknowledged entries.
     */
    @Override
    public synchronized CompletableFuture<Void> truncate(long firstIndex) {
        limit = Math.min(limit, firstIndex);
        pendingTruncations.incrementAndGet();
        try {
            reset(Math.min(nextIndex, limit));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        return new Deferred(() -> {
            segments().sync();
            onTruncated();
        });
    }

    private synchronized void onTruncated() {
        if (pendingTruncations.decrementAndGet() == 0) {
            limit = Long.MAX_VALUE;
        }
        notifyAll();
    }

    private synchronized void raise(long next) throws IOException {
        watermark().raise(Math.min(next, limit));
        nextIndex = Math.min(next, limit);
        notifyAll();
    }

    /** Returns whether all entries below an index are on disk, and no truncation is pending. Never waits for the disk. */
    boolean covers(long next) {
        return pendingTruncations.get() == 0 && nextIndex >= next;
    }

    /** Waits for the next sync or the timeout, unless the watermark already {@linkplain #covers covers} the index. */
    @SuppressWarnings("WaitNotInLoop") // The caller repeats its own checks.
    synchronized void await(long next, long timeoutMillis) {
        try {
            if (!covers(next)) {
                wait(timeoutMillis);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void reset(long next) throws IOException {
        nextIndex = next;
        watermark().reset(next);
    }

    private Watermark watermark() throws IOException {
        if (watermark == null) {
            throw new ClosedChannelException();
        }
        return watermark;
    }

    private SegmentDirectory segments() {
        return Objects.requireNonNull(segments, "The log has not been opened");
    }

    /** Syncs and closes the file. Later writes to the log fail instead of being acknowledged. */
    synchronized void close() throws IOException {
        Watermark open = watermark;
        watermark = null;
        if (open != null) {
            open.close();
        }
    }

    private interface Action {
        void run() throws IOException;
    }

    /**
     * A future that runs its action in {@link #get()}. It never completes in any other way, so if Ratis were to wait
     * differently, the log would stall rather than get a wrong watermark.
     */
    private static final class Deferred extends CompletableFuture<Void> {

        private final Action action;

        Deferred(Action action) {
            this.action = action;
        }

        @Override
        public Void get() throws InterruptedException, ExecutionException {
            try {
                action.run();
                complete(null);
            } catch (IOException e) {
                completeExceptionally(e);
            }
            return super.get();
        }
    }
}
