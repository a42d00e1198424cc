package io.assent.coordinator.saga;

import io.assent.coordinator.leader.SteadyClock;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaPhase;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.saga.Scope;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Cancels the sagas of one group whose deadline has passed, and deletes those whose retention has ended. It reads both
 * from the store's indexes, and keeps only its positions in the heap.
 */
final class SagaTimers {

    private static final int BATCH = 256;

    /** How far ahead one scan looks for the next deadline. The index has deleted rows beyond, which are slow to skip. */
    private static final long LOOKAHEAD_MILLIS = 60_000;

    private static final long EXPIRY_INTERVAL_MILLIS = 1_000;

    /** How often the retention clock is logged. A change of leader lengthens retention by up to this time. */
    private static final long CLOCK_INTERVAL_MILLIS = 60_000;

    private final SagaLog log;
    private final SteadyClock clock;
    private final Duration retention;
    private final Executor threads;

    /** No saga has an earlier deadline, apart from those that {@link #cancelOverdue} is processing. */
    private final AtomicLong earliest = new AtomicLong();

    private volatile long nextExpiry;

    /** All sagas that finished before this time of the retention clock have been deleted. */
    private long deletedBefore;

    SagaTimers(SagaLog log, SteadyClock clock, Duration retention, Executor threads) {
        this.log = log;
        this.clock = clock;
        this.retention = retention;
        this.threads = threads;
    }

    /** Notes a deadline that may have been applied. Any thread may call this method. */
    void schedule(long deadline) {
        earliest.accumulateAndGet(deadline, Math::min);
    }

    boolean isDue() {
        return Math.min(earliest.get(), nextExpiry) <= clock.millis();
    }

    /** Performs a bounded amount of the work that is due. Must be called periodically, by one thread at a time. */
    void run() {
        long now = clock.millis();
        if (earliest.get() <= now) {
            cancelOverdue(now);
        }
        if (now >= nextExpiry) {
            deleteExpired(now);
        }
    }

    private void cancelOverdue(long now) {
        long from = earliest.getAndSet(now + LOOKAHEAD_MILLIS);
        long next = from;
        try {
            List<SagaRows.Deadline> first =
                    log.rows().deadlines(log.incarnation(), from, now + LOOKAHEAD_MILLIS, BATCH);
            first.stream()
                    .filter(deadline -> deadline.at() <= now)
                    .map(deadline -> CompletableFuture.supplyAsync(
                            () -> log.update(deadline.id(), saga -> Optional.of(new SagaEvent.Tick())), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
            next = first.stream()
                    .mapToLong(SagaRows.Deadline::at)
                    .filter(deadline -> deadline > now)
                    .findFirst()
                    .orElseGet(() -> first.size() == BATCH ? first.getLast().at() : Scope.NO_DEADLINE);
        } finally {
            schedule(next);
        }
    }

    private void deleteExpired(long now) {
        List<SagaRows.Deadline> expired = List.of();
        long cutoff = log.retentionTime() - retention.toMillis();
        if (log.rows().count(SagaPhase.FINISHED) > 0) {
            log.persistRetentionTime(Math.min(CLOCK_INTERVAL_MILLIS, retention.toMillis() / 4));
            expired = log.rows().finished(deletedBefore, Math.max(0, cutoff), BATCH);
            log.delete(expired);
        }
        if (expired.size() == BATCH) {
            deletedBefore = expired.getLast().at();
        } else {
            // A saga's time precedes the applying of its record, so the next scan overlaps with this one.
            deletedBefore = Math.max(0, cutoff - LOOKAHEAD_MILLIS);
            nextExpiry = now + EXPIRY_INTERVAL_MILLIS;
        }
    }
}
