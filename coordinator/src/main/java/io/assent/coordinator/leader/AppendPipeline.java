package io.assent.coordinator.leader;

import io.assent.protocol.Member;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Batches a leader's records into log entries and tracks the batches in flight. Every entry costs each replica a write
 * and a message, regardless of how many records it contains.
 *
 * <p>A record that a caller is waiting for is appended immediately, up to a limit of batches in flight. Any other
 * record joins the next batch, or is appended after a linger time.
 *
 * <p>The changes of sagas' rows are small and numerous, so they are collected. They wait for the batches in flight, and
 * for a delay that grows with the number of changes in the previous batch. A single caller is therefore not delayed.
 * Nobody waits for the change of a {@linkplain TransactionNote note}, which joins the record that follows it.
 *
 * <p>Confined to the group's event loop.
 */
final class AppendPipeline {

    private static final AtomicLong BATCH_IDS = new AtomicLong();
    private static final int MAX_IN_FLIGHT = 8;
    private static final int MAX_RECORDS = 128;
    private static final int MAX_BYTES = Log.MAX_ENTRY_BYTES - 8 * 1024;

    /** The time for which a record without a waiting caller is held back, so that other records can join it. */
    private static final long LINGER_MILLIS = 20;

    /** The maximum time after the previous batch for which changes of rows are collected while none is in flight. */
    private static final long MAX_ROWS_DELAY_MILLIS = 10;

    private static final long UNSET = -1;
    private static final long REJECTED_BACKOFF_MILLIS = 10;
    private static final long UNKNOWN_BACKOFF_MILLIS = 200;

    private final Log log;
    private final long term;
    private final Deque<LogRecord> pending = new ArrayDeque<>();
    private final Map<Log.BatchId, Batch> inFlight = new HashMap<>();
    private List<CompletableFuture<LeaderResponse>> barriers = new ArrayList<>();

    /** The responses to changes of rows. The writer submits each record instance only once. */
    private final IdentityHashMap<LogRecord, CompletableFuture<LeaderResponse>> writes = new IdentityHashMap<>();

    private long pausedUntil;
    private long lastFlush;

    /** Whether a caller is waiting for one of the pending records. */
    private boolean awaited;

    /** The number of pending changes of rows that a caller awaits. */
    private int pendingRows;

    /** The number of such changes in the previous batch. */
    private int previousRows;

    /** The start of the linger time of the pending records, or {@link #UNSET} until the next flush sets it. */
    private long pendingSince;

    /** A batch in flight, with the read barriers that complete when it is applied. */
    record Batch(List<LogRecord> records, List<CompletableFuture<LeaderResponse>> barriers) {}

    AppendPipeline(Log log, long term) {
        this.log = log;
        this.term = term;
    }

    void add(LogRecord record) {
        if (pending.isEmpty()) {
            pendingSince = UNSET;
        }
        pending.add(record);
        if (isAwaitedWrite(record)) {
            pendingRows++;
        } else if (!isNote(record)) {
            awaited |= !(record instanceof LogRecord.OfTransaction transactionRecord && transactionRecord.mayWait());
        }
    }

    private boolean isAwaitedWrite(LogRecord record) {
        return record instanceof LogRecord.RowsChanged && writes.containsKey(record);
    }

    private boolean isNote(LogRecord record) {
        return record instanceof LogRecord.RowsChanged && !writes.containsKey(record);
    }

    /** Adds a record, and the response that {@link #completeWrite} completes once it has been applied. */
    void add(LogRecord.RowsChanged record, CompletableFuture<LeaderResponse> response) {
        writes.put(record, response);
        add(record);
    }

    void completeWrite(LogRecord record, Notification.Applied applied) {
        CompletableFuture<LeaderResponse> response =
                record instanceof LogRecord.RowsChanged ? writes.remove(record) : null;
        if (response != null) {
            response.complete(new LeaderResponse.Barrier(applied.index(), applied.term()));
        }
    }

    /** Marks the pending records as awaited, so that they are appended without lingering. */
    void markAwaited() {
        awaited = true;
    }

    /** Registers a read barrier, which completes when an entry appended after this call has been applied. */
    void addBarrier(CompletableFuture<LeaderResponse> barrier) {
        barriers.add(barrier);
    }

    /** Returns the time at which the last batch was submitted to the log. */
    long lastFlush() {
        return lastFlush;
    }

    /** Returns whether no records or barriers are pending and no batch is in flight. */
    boolean isIdle() {
        return pending.isEmpty() && barriers.isEmpty() && inFlight.isEmpty();
    }

    int pendingCount() {
        return pending.size();
    }

    /**
     * Returns the milliseconds until {@link #flush} can submit the next batch, or {@link Long#MAX_VALUE} if nothing is
     * pending or a batch in flight must finish first.
     */
    long millisUntilFlush(long now) {
        boolean waiting = !pending.isEmpty() || !barriers.isEmpty();
        return waiting && inFlight.size() < MAX_IN_FLIGHT ? Math.max(1, nextFlushAt() - now) : Long.MAX_VALUE;
    }

    /** Returns the time at which the pending records should be submitted. */
    private long nextFlushAt() {
        boolean urgent = awaited || !barriers.isEmpty();
        long readyAt;
        if (urgent || pending.size() >= MAX_RECORDS) {
            readyAt = 0;
        } else if (pendingRows > 0 && inFlight.isEmpty()) {
            readyAt = lastFlush + Math.clamp(previousRows - 1L, 0, MAX_ROWS_DELAY_MILLIS);
        } else {
            readyAt = pendingSince + LINGER_MILLIS;
        }
        return Math.max(readyAt, pausedUntil);
    }

    void flush(long now) {
        if (pendingSince == UNSET) {
            pendingSince = now;
        }
        while (inFlight.size() < MAX_IN_FLIGHT && (!pending.isEmpty() || !barriers.isEmpty()) && now >= nextFlushAt()) {
            submitBatch(now);
        }
    }

    private void submitBatch(long now) {
        List<LogRecord> records = new ArrayList<>();
        int bytes = 0;
        previousRows = 0;
        while (!pending.isEmpty()
                && (records.size() < MAX_RECORDS || isNote(records.getLast()))
                && (records.isEmpty() || bytes + sizeOf(pending.peek()) <= MAX_BYTES)) {
            LogRecord record = pending.remove();
            bytes += sizeOf(record);
            records.add(record);
            previousRows += isAwaitedWrite(record) ? 1 : 0;
        }
        pendingRows -= previousRows;
        Log.BatchId id = new Log.BatchId(BATCH_IDS.incrementAndGet());
        inFlight.put(id, new Batch(records, barriers));
        barriers = new ArrayList<>();
        lastFlush = now;
        pendingSince = now;
        // Changes of rows that did not fit follow without a further collection.
        awaited = (awaited || pendingRows > 0) && !pending.isEmpty();
        log.append(id, term, records);
    }

    /** Removes and returns a batch whose result has arrived, or returns null if this leader did not submit it. */
    @Nullable
    Batch finish(Log.BatchId id) {
        return inFlight.remove(id);
    }

    /**
     * Requeues a batch that was rejected or whose result is unknown, and pauses before the retry. Retrying is safe
     * because records are idempotent (G3).
     */
    void requeue(Batch batch, boolean unknown, long now) {
        for (int i = batch.records().size() - 1; i >= 0; i--) {
            pending.addFirst(batch.records().get(i));
            pendingRows += isAwaitedWrite(batch.records().get(i)) ? 1 : 0;
        }
        barriers.addAll(batch.barriers());
        awaited = true;
        pausedUntil = now + (unknown ? UNKNOWN_BACKOFF_MILLIS : REJECTED_BACKOFF_MILLIS);
    }

    /** Completes all pending and in-flight read barriers and writes with {@code LEADER_CHANGED}. */
    void abandon() {
        barriers.addAll(writes.values());
        inFlight.values().forEach(batch -> barriers.addAll(batch.barriers()));
        barriers.forEach(barrier -> barrier.complete(LeaderResponse.Plain.LEADER_CHANGED));
    }

    /** Returns an upper bound on the encoded size of a record, counting three bytes per character of a string. */
    static int sizeOf(LogRecord record) {
        return switch (record) {
            case LogRecord.Enrolled r ->
                128
                        + 3 * (length(r.key()) + length(r.digest()))
                        + sizeOf(r.members() == null ? List.of() : r.members());
            case LogRecord.Enlisted r -> 64 + sizeOf(r.members());
            case LogRecord.Decided r -> 64 + sizeOf(r.members());
            case LogRecord.Learned r -> 64 + sizeOf(r.members());
            case LogRecord.OnePhase r -> 64 + sizeOf(List.of(r.member()));
            case LogRecord.Acknowledged r -> 64 + 70 * r.participants().size();
            case LogRecord.HeuristicResolved r -> 128 + 3 * (length(r.participant()) + length(r.operator()));
            case LogRecord.Founded r -> 128 + 4 * r.slots().size();
            case LogRecord.Aborted r -> 64;
            case LogRecord.Adopted r -> 64;
            case LogRecord.OnePhaseResult r -> 64;
            case LogRecord.HeuristicReported r -> 128 + 3 * length(r.participant());
            case LogRecord.Forgotten r -> 64;
            case LogRecord.Acceptors r -> 64 + 128 * r.acceptors().size();
            case LogRecord.Holders r -> 64 + 80 * r.replicas().size();
            case LogRecord.Version r -> 64;
            case LogRecord.Settled r -> 64;
            case LogRecord.RowsChanged r -> r.size();
            case LogRecord.OfCluster r -> MAX_BYTES;
        };
    }

    private static int sizeOf(List<Member> members) {
        int size = 0;
        for (Member m : members) {
            size += 32
                    + 3
                            * (length(m.participant())
                                    + length(m.endpoint())
                                    + length(m.fallbackEndpoint())
                                    + length(m.token()));
        }
        return size;
    }

    private static int length(@Nullable String text) {
        return text == null ? 0 : text.length();
    }
}
