package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Log.BatchId;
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
 * Hands the batches of one group to the engine, on one thread, because the engine makes its caller wait when its queue
 * is full. A batch is handed over once and never again: what became of it is told by the applied entry, or it is
 * refused, or its fate is unknown.
 */
final class Submitter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Submitter.class);
    private static final long POLL_MILLIS = 500;

    private final String name;
    private final LogEntry.Origin origin;
    private final Engine engine;
    private final BiConsumer<BatchId, PendingBatch.Verdict> verdicts;
    private final int capacity;
    private final BlockingQueue<PendingBatch> queue;
    private final Map<Long, PendingBatch> pending = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final Thread thread;
    private volatile boolean closed;

    /** How a request reaches the engine. */
    interface Engine {
        /** Submits an entry; the answer tells failures only. May make the caller wait, but not for a commit. */
        CompletableFuture<RaftClientReply> submit(long number, byte[] entry) throws IOException;

        /** Whether batches may be submitted now. */
        boolean isOpen();
    }

    /** Hands batches to this engine; {@code verdicts} is told of those that were given up. */
    Submitter(
            String name,
            LogEntry.Origin origin,
            int capacity,
            Engine engine,
            BiConsumer<BatchId, PendingBatch.Verdict> verdicts) {
        this.name = name;
        this.origin = origin;
        this.capacity = capacity;
        this.engine = engine;
        this.verdicts = verdicts;
        this.queue = new ArrayBlockingQueue<>(capacity);
        this.thread =
                Thread.ofPlatform().name("assent-log-submit-" + name).daemon().unstarted(this::run);
    }

    /** Begins to hand over; {@code crashes} is told when its thread dies, after which nothing would be written. */
    void start(Thread.UncaughtExceptionHandler crashes) {
        thread.setUncaughtExceptionHandler(crashes);
        thread.start();
    }

    /** Takes a batch, or refuses it at once. */
    void append(BatchId id, long term, List<LogRecord> records) {
        PendingBatch batch = new PendingBatch(numbers.incrementAndGet(), id, term, records, System.nanoTime());
        if (closed || pending.size() >= capacity || !engine.isOpen()) {
            verdicts.accept(id, PendingBatch.Verdict.REFUSED);
            return;
        }
        pending.put(batch.number(), batch);
        if (!queue.offer(batch) || closed) {
            giveUp(batch);
        }
    }

    /** The batch with this number that is under way, or null. */
    @Nullable
    PendingBatch underWay(long number) {
        return pending.get(number);
    }

    /** How many batches are under way. */
    int size() {
        return pending.size();
    }

    /** The batch that this applied entry carries, if this process waits for it: it is settled now. */
    @Nullable
    PendingBatch settle(LogEntry entry) {
        PendingBatch batch = entry.origin().equals(origin) ? pending.remove(entry.batch()) : null;
        return batch != null && batch.apply() ? batch : null;
    }

    /** Gives up what has been under way for longer than this. */
    void giveUpOlderThan(long nanos) {
        long now = System.nanoTime();
        for (PendingBatch batch : pending.values()) {
            if (now - batch.since() > nanos) {
                giveUp(batch);
            }
        }
    }

    /** Takes no more, and gives up everything that is under way. */
    @Override
    public void close() {
        closed = true;
        pending.values().forEach(this::giveUp);
    }

    private void giveUp(PendingBatch batch) {
        pending.remove(batch.number());
        PendingBatch.Verdict verdict = batch.giveUp();
        if (verdict != null) {
            verdicts.accept(batch.id(), verdict);
        }
    }

    private void run() {
        try {
            while (!closed) {
                PendingBatch batch = queue.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
                if (batch != null && batch.submit()) {
                    submit(batch);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void submit(PendingBatch batch) {
        var unused = EngineCall.failureOf(() -> engine.submit(batch.number(), entryOf(batch)))
                .thenAccept(failure -> failure.ifPresent(cause -> {
                    LOG.debug("log={} batch={} was not applied here", name, batch.number(), cause);
                    giveUp(batch);
                }));
    }

    private byte[] entryOf(PendingBatch batch) throws IOException {
        byte[] entry = new LogEntry(origin, batch.number(), batch.term(), batch.records()).toByteArray();
        // The engine's leader would step down over an entry that is larger than its buffer.
        if (entry.length > Log.MAX_ENTRY_BYTES) {
            LOG.error(
                    "log={} refused a batch of {} records: {} bytes are more than {}",
                    name,
                    batch.records().size(),
                    entry.length,
                    Log.MAX_ENTRY_BYTES);
            throw new IOException("The entry is too large");
        }
        return entry;
    }
}
