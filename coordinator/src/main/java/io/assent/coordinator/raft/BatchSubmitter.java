package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Log.BatchId;
import io.assent.coordinator.leader.Worker;
import io.assent.protocol.state.LogRecord;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.ratis.protocol.RaftClientReply;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Submits the batches of one group to Ratis on a dedicated thread, because Ratis blocks the caller when its queue is
 * full.
 *
 * <p>Each batch is submitted at most once. It is then reported as applied, as rejected, or as having an unknown result.
 */
final class BatchSubmitter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BatchSubmitter.class);
    private static final long POLL_MILLIS = 500;

    private final String name;
    private final LogEntry.Origin origin;
    private final Engine engine;
    private final BiConsumer<BatchId, PendingBatch.Verdict> verdictListener;
    private final int capacity;
    private final BlockingQueue<PendingBatch> queue;
    private final Map<Long, PendingBatch> pending = new ConcurrentHashMap<>();
    private final AtomicLong batchNumbers = new AtomicLong();
    private final Thread thread;
    private volatile boolean closed;

    /** The number of the batch that the thread is submitting, or 0. */
    private volatile long submitting;

    /** The connection to Ratis through which entries are submitted. */
    interface Engine {
        /** Submits an entry. May block, but not until the commit. The reply is used only to detect failures. */
        CompletableFuture<RaftClientReply> submit(long number, byte[] entry) throws IOException;

        /** Returns whether batches are currently accepted. */
        boolean isOpen();
    }

    /** Creates a submitter that reports abandoned batches to {@code verdictListener}. */
    BatchSubmitter(
            String name,
            LogEntry.Origin origin,
            int capacity,
            Engine engine,
            BiConsumer<BatchId, PendingBatch.Verdict> verdictListener) {
        this.name = name;
        this.origin = origin;
        this.capacity = capacity;
        this.engine = engine;
        this.verdictListener = verdictListener;
        this.queue = new ArrayBlockingQueue<>(capacity);
        this.thread =
                Thread.ofPlatform().name("assent-log-submit-" + name).daemon().unstarted(this::run);
    }

    /** Starts the thread. {@code crashHandler} is notified if it dies, since nothing would be written after that. */
    void start(Thread.UncaughtExceptionHandler crashHandler) {
        thread.setUncaughtExceptionHandler(crashHandler);
        thread.start();
    }

    /** Queues a batch, or rejects it immediately if the submitter is closed or full or the log is not accepting. */
    void append(BatchId id, long term, List<LogRecord> records) {
        PendingBatch batch = new PendingBatch(batchNumbers.incrementAndGet(), id, term, records, System.nanoTime());
        if (closed || pending.size() >= capacity || !engine.isOpen()) {
            verdictListener.accept(id, PendingBatch.Verdict.REJECTED);
            return;
        }
        pending.put(batch.number(), batch);
        if (!queue.offer(batch) || closed) {
            abandon(batch);
        }
    }

    /** Returns the pending batch with the given number, or null. */
    @Nullable
    PendingBatch findPending(long number) {
        return pending.get(number);
    }

    /** Returns the number of pending batches. */
    int size() {
        return pending.size();
    }

    /** Returns the number of batches that have arrived, including the rejected ones. */
    long count() {
        return batchNumbers.get();
    }

    Worker worker() {
        long number = submitting;
        return new Worker("log submitter", number, number != 0);
    }

    /** Settles and returns the batch of an applied entry, or returns null if this process is not waiting for it. */
    @Nullable
    PendingBatch completeApplied(LogEntry entry) {
        PendingBatch batch = entry.origin().equals(origin) ? pending.remove(entry.batch()) : null;
        return batch != null && batch.markApplied() ? batch : null;
    }

    /** Abandons the batches that have been pending for longer than the given time. */
    void abandonOlderThan(long nanos) {
        long now = System.nanoTime();
        for (PendingBatch batch : pending.values()) {
            if (now - batch.createdAtNanos() > nanos) {
                abandon(batch);
            }
        }
    }

    /** Stops accepting batches and abandons all pending ones. */
    @Override
    public void close() {
        closed = true;
        pending.values().forEach(this::abandon);
    }

    private void abandon(PendingBatch batch) {
        pending.remove(batch.number());
        PendingBatch.Verdict verdict = batch.abandon();
        if (verdict != null) {
            verdictListener.accept(batch.id(), verdict);
        }
    }

    private void run() {
        try {
            while (!closed) {
                PendingBatch batch = queue.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
                if (batch != null && batch.markSubmitted()) {
                    submitting = batch.number();
                    submit(batch);
                    submitting = 0;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void submit(PendingBatch batch) {
        var _ = RatisCall.failureOf(() -> engine.submit(batch.number(), encode(batch)))
                .thenAccept(failure -> failure.ifPresent(cause -> {
                    LOG.debug("A batch was not applied locally: log={} batch={}", name, batch.number(), cause);
                    abandon(batch);
                }));
    }

    private byte[] encode(PendingBatch batch) throws IOException {
        byte[] entry = new LogEntry(origin, batch.number(), batch.term(), batch.records()).toByteArray();
        // A Ratis leader steps down if an entry exceeds its buffer.
        if (entry.length > Log.MAX_ENTRY_BYTES) {
            LOG.error(
                    "Rejected a batch that is too large: log={} records={} bytes={} limit={}",
                    name,
                    batch.records().size(),
                    entry.length,
                    Log.MAX_ENTRY_BYTES);
            throw new IOException("The entry is too large");
        }
        return entry;
    }
}
