package io.assent.coordinator.history;

import io.assent.coordinator.history.HistoryProperties.Selection;
import io.assent.coordinator.leader.Archive;
import io.assent.coordinator.leader.ArchiveReader;
import io.assent.coordinator.leader.HeapShare;
import io.assent.coordinator.leader.ListedTransaction;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.leader.TransactionSize;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/**
 * Keeps finished transactions on local disk so that they can be queried after the leader has evicted them.
 *
 * <p>The history is a best-effort projection, not the source of truth. A background thread writes it, so transaction
 * processing never waits for it, even if the file is unusable. Transactions that cannot be written are dropped and
 * counted.
 */
@Component
public final class History implements Archive, ArchiveReader, DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(History.class);

    /** The queue capacity. The last {@link #RESERVED_CAPACITY} slots are not available to ordinary commits. */
    private static final int CAPACITY = 8_192;

    private static final int RESERVED_CAPACITY = CAPACITY / 4;
    private static final int MAX_BATCH_SIZE = 1_024;

    /** The estimated size at which a batch ends. Writing or reading one takes several times as much heap. */
    private static final int MAX_BATCH_BYTES = 1536 * 1024;

    /** Limits the cost of a service's read among the batches of release 0.0.10, which can span several groups. */
    static final int MAX_BATCHES_PER_READ = 16;

    private static final long BATCH_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long PRUNE_NANOS = Duration.ofMinutes(1).toNanos();

    private final HistoryProperties properties;
    private final SteadyClock clock;
    private final Timeouts timeouts;
    private final HistoryStore store;
    private final CrashMarks marks;
    private final ArrayBlockingQueue<Pending> queue = new ArrayBlockingQueue<>(CAPACITY);
    private final AtomicLong queuedBytes = new AtomicLong();
    private final long maxQueuedBytes = HeapShare.HISTORY.bytes();
    private final Counter droppedCommits;
    private final Counter droppedAborts;
    private final Thread writer;
    private final AtomicBoolean idle = new AtomicBoolean();
    private volatile boolean closed;
    private boolean failing;

    private record Pending(Transaction transaction, Supplier<Timeline> timeline, int bytes) {
        FinishedTransaction finished() {
            return new FinishedTransaction(transaction, timeline.get());
        }
    }

    /** The time limits of {@link History#look} and {@link History#destroy}. */
    record Timeouts(Duration scan, Duration flush) {}

    @Autowired
    History(HistoryProperties properties, NodeProperties node, SteadyClock clock, MeterRegistry meters) {
        this(properties, node, clock, meters, new Timeouts(Duration.ofSeconds(1), Duration.ofSeconds(3)));
    }

    History(
            HistoryProperties properties,
            NodeProperties node,
            SteadyClock clock,
            MeterRegistry meters,
            Timeouts timeouts) {
        this.properties = properties;
        this.clock = clock;
        this.timeouts = timeouts;
        store = new HistoryStore(node.dataDir(), properties.minFree().toBytes());
        marks = new CrashMarks(
                node.dataDir(),
                clock.millis(),
                clock.millis() - properties.retention().toMillis());
        droppedCommits = counter(meters, "committed");
        droppedAborts = counter(meters, "aborted");
        writer = Thread.ofPlatform().name("assent-history").daemon().unstarted(this::run);
        writer.start(); // Even if recording is disabled, existing entries must still be pruned.
    }

    private static Counter counter(MeterRegistry meters, String outcome) {
        return Counter.builder("assent.history.dropped")
                .description("Finished transactions that could not be written to the history")
                .tag("outcome", outcome)
                .register(meters);
    }

    // Writing

    @Override
    public void add(Transaction transaction, Supplier<Timeline> timeline) {
        boolean notable = FinishedTransaction.isNotable(transaction);
        if (properties.record() == Selection.NONE || (properties.record() == Selection.NOTABLE && !notable)) {
            return;
        }
        // The share of the heap counts like the slots, whichever leaves less.
        int remaining =
                (int) Math.min(queue.remainingCapacity(), CAPACITY - CAPACITY * queuedBytes.get() / maxQueuedBytes);
        boolean shed = !notable && transaction.outcome() == Outcome.COMMITTED && remaining <= RESERVED_CAPACITY;
        Pending pending = new Pending(transaction, timeline, TransactionSize.of(transaction));
        if (shed || remaining <= 0 || !queue.offer(pending)) {
            countDropped(transaction);
        } else {
            queuedBytes.addAndGet(pending.bytes());
        }
        if (idle.getAndSet(false) || remaining < CAPACITY / 2) {
            LockSupport.unpark(writer);
        }
    }

    private void countDropped(Transaction transaction) {
        (transaction.outcome() == Outcome.COMMITTED ? droppedCommits : droppedAborts).increment();
    }

    private void run() {
        long lastPrunedAt = System.nanoTime();
        while (!closed || !queue.isEmpty()) {
            if (System.nanoTime() - lastPrunedAt >= PRUNE_NANOS) {
                lastPrunedAt = System.nanoTime();
                tryStore(() -> store.prune(
                        clock.millis() - properties.retention().toMillis(),
                        properties.maxSize().toBytes()));
            }
            // Set before the check, so that an entry is either seen here or followed by a wake-up.
            idle.set(true);
            if (queue.isEmpty()) {
                LockSupport.parkNanos(this, PRUNE_NANOS);
            } else {
                idle.set(false);
                tryStore(marks::open);
                if (queue.size() < MAX_BATCH_SIZE && queuedBytes.get() < MAX_BATCH_BYTES && !closed) {
                    LockSupport.parkNanos(this, BATCH_NANOS); // Let the batch fill; larger batches cost less.
                }
                writeBatch();
            }
        }
        tryStore(marks::close);
    }

    private void writeBatch() {
        List<Pending> batch = new ArrayList<>();
        long bytes = 0;
        while (batch.size() < MAX_BATCH_SIZE && bytes < MAX_BATCH_BYTES && !queue.isEmpty()) {
            Pending next = queue.remove(); // No other thread takes any.
            batch.add(next);
            bytes += next.bytes();
        }
        queuedBytes.addAndGet(-bytes);
        // The IDs of a batch with several groups would span those of most other batches, which a search by ID reads.
        batch.stream()
                .collect(Collectors.groupingBy(
                        pending -> pending.transaction().id().group()))
                .values()
                .forEach(this::write);
    }

    private void write(List<Pending> batch) {
        boolean written =
                tryStore(() -> store.write(batch.stream().map(Pending::finished).toList(), clock.millis()));
        if (written) {
            failing = false;
        } else {
            batch.forEach(pending -> countDropped(pending.transaction()));
        }
    }

    private interface Operation {
        void run() throws IOException;
    }

    /** Runs a store operation and returns whether it succeeded. Warns only once until a batch is written again. */
    private boolean tryStore(Operation operation) {
        try {
            operation.run();
            return true;
        } catch (IOException | RuntimeException e) {
            if (!failing) {
                LOG.warn("Failed to write the transaction history. Transaction processing is not affected.", e);
            }
            failing = true;
            store.close();
            return false;
        }
    }

    // Reading

    /** Returns the stored entry of a transaction that finished on this node, if any. */
    Optional<FinishedTransaction> find(TransactionId id) {
        return read(() -> store.find(id), Optional.empty());
    }

    /** Returns the times at which this node has restarted after a crash as a leader, newest first. */
    public List<Long> restartsAfterCrashes() {
        return marks.restarts();
    }

    @Override
    public Optional<Transaction> findTransaction(TransactionId id) {
        return read(() -> store.find(id, MAX_BATCHES_PER_READ), Optional.<FinishedTransaction>empty())
                .map(FinishedTransaction::reported);
    }

    /**
     * Scans the stored transactions, roughly newest first, for about one second at most. Filtering is per batch, so the
     * reader may also receive transactions outside the time range.
     *
     * @param from the earliest begin time of interest
     * @param to the latest begin time of interest
     * @param wanted tests whether transactions that began at or before a given time are still of interest
     * @return false if the scan timed out or the history could not be read
     */
    public boolean look(long from, long to, LongPredicate wanted, Consumer<ListedTransaction> reader) {
        long end = System.nanoTime() + timeouts.scan().toNanos();
        return scan(from, to, wanted, () -> System.nanoTime() - end > 0, reader);
    }

    /**
     * Reads the newest batches until they amount to a number of transactions, however long that takes.
     *
     * @return false if the history could not be read
     */
    boolean readNewest(int count, Consumer<ListedTransaction> reader) {
        AtomicLong left = new AtomicLong(count);
        return scan(
                Long.MIN_VALUE,
                Long.MAX_VALUE,
                _ -> left.get() > 0,
                () -> false,
                reader.andThen(_ -> left.decrementAndGet()));
    }

    private boolean scan(
            long from, long to, LongPredicate wanted, BooleanSupplier timedOut, Consumer<ListedTransaction> reader) {
        return read(
                () -> {
                    HistoryStore.BatchHeader last = null;
                    for (List<HistoryStore.BatchHeader> headers = store.headers(null, from, to);
                            !headers.isEmpty();
                            headers = store.headers(last, from, to)) {
                        for (HistoryStore.BatchHeader header : headers) {
                            if (!wanted.test(header.lastBeganAt())) {
                                return true;
                            }
                            if (timedOut.getAsBoolean()) {
                                return false;
                            }
                            store.read(header.number())
                                    .reversed()
                                    .forEach(finished ->
                                            reader.accept(latest(finished).toListed()));
                            last = header;
                        }
                    }
                    return true;
                },
                false);
    }

    /** Returns the latest entry of a transaction. Resolving a heuristic outcome adds a second entry. */
    private FinishedTransaction latest(FinishedTransaction finished) {
        Transaction transaction = finished.transaction();
        return transaction.heuristics().isEmpty()
                ? finished
                : store.find(transaction.id()).orElse(finished);
    }

    private static <T> T read(Supplier<T> query, T fallback) {
        try {
            return query.get();
        } catch (RejectedRequestException e) {
            throw e; // The reader has no room for what it was given.
        } catch (RuntimeException e) {
            LOG.debug("Failed to read the transaction history", e);
            return fallback;
        }
    }

    /** Flushes the queued transactions, waiting up to three seconds, and closes the file. */
    @Override
    public void destroy() throws InterruptedException {
        closed = true;
        LockSupport.unpark(writer);
        writer.join(timeouts.flush().toMillis());
        store.close();
    }
}
