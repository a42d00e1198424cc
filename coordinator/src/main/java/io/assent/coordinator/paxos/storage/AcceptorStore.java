package io.assent.coordinator.paxos.storage;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.Acceptor;
import io.assent.protocol.paxoscommit.AcceptorRecord;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Paxos acceptor that persists its state before it replies.
 *
 * <p>A single writer thread processes the requests of all callers in order. It writes the records of the queued
 * requests as one frame, syncs once, and only then completes the futures. No reply is therefore sent before its own
 * record and all earlier records are on disk.
 *
 * <p>The store is fail-stop. If a write or an fsync fails, or disk space runs low, all pending and future requests fail
 * and the failure handler is called once. The process should then exit; a new process recovers from the disk.
 *
 * <p>The acceptor's horizon is the floor of its group. Learned transactions below it are removed from memory
 * immediately. Disk space is reclaimed by deleting the oldest segment once all its transactions are below the horizon.
 * Any state in it that is still needed is appended again first.
 */
public final class AcceptorStore implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(AcceptorStore.class);
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int MAX_BATCH_REQUESTS = 1024;
    private static final int MAX_COPIED_RECORDS = 512;
    private static final int SPACE_CHECK_INTERVAL_BYTES = 1024 * 1024;
    private static final long STOP_TIMEOUT_SECONDS = 30;

    private final AcceptorStoreSettings settings;
    private final StorageFiles files;
    private final StorageDirectory directory;
    private final Acceptor acceptor;
    private final SegmentLog log;
    private final BiConsumer<String, Throwable> onFailure;
    private final BlockingQueue<QueuedRequest> queue;
    private final Thread writer;

    /** The highest transaction id in each segment, by segment and group incarnation. Confined to the writer thread. */
    private final Map<Integer, Map<Long, TransactionId>> highestIdsBySegment = new TreeMap<>();

    private @Nullable Long horizonIncarnation;
    private long uncheckedBytes;
    private volatile int transactions;
    private volatile @Nullable TransactionId newestTransaction;
    private volatile boolean closing;
    /** The exception with which requests fail once the writer has stopped, or null while it is running. */
    private volatile @Nullable RuntimeException stopCause;

    private record QueuedRequest(
            AcceptorId addressed, AcceptorRequest request, CompletableFuture<AcceptorReply> future) {}

    private record PendingReply(CompletableFuture<AcceptorReply> future, AcceptorReply reply) {}

    private AcceptorStore(
            AcceptorStoreSettings settings,
            StorageFiles files,
            StorageDirectory directory,
            BiConsumer<String, Throwable> onFailure) {
        this.settings = settings;
        this.files = files;
        this.directory = directory;
        this.onFailure = onFailure;
        this.acceptor = new Acceptor(directory.self(), settings.group());
        this.queue = new ArrayBlockingQueue<>(settings.queueCapacity());
        this.log = SegmentLog.open(directory, files, (segment, record) -> {
            acceptor.apply(record);
            indexRecord(segment, record);
        });
        this.transactions = acceptor.size();
        this.writer = Thread.ofPlatform()
                .name("acceptor-" + settings.group())
                .daemon()
                .unstarted(this::run);
    }

    /**
     * Opens or creates the storage and starts serving requests.
     *
     * @param known this replica's acceptor id according to the ACCEPTORS records in the group's log, or null if there
     *     is none. If given, storage that is missing, wiped or has a different id is rejected (Q1)
     * @param onFailure called once, on the writer thread, with a message and the cause if the acceptor fails
     * @throws StartupRefusedException if the storage must not be used; its action describes the remedy
     */
    public static AcceptorStore open(
            AcceptorStoreSettings settings, @Nullable AcceptorId known, BiConsumer<String, Throwable> onFailure) {
        return open(settings, new StorageFiles(), known, RANDOM::nextLong, onFailure);
    }

    static AcceptorStore open(
            AcceptorStoreSettings settings,
            StorageFiles files,
            @Nullable AcceptorId known,
            LongSupplier incarnations,
            BiConsumer<String, Throwable> onFailure) {
        StorageDirectory directory = StorageDirectory.open(settings, files, known, incarnations);
        AcceptorStore store;
        try {
            checkFreeSpace(settings, files);
            store = new AcceptorStore(settings, files, directory, onFailure);
        } catch (IOException e) {
            directory.close();
            throw new StartupRefusedException(
                    "The acceptor's directory " + settings.directory() + " cannot be used: " + e.getMessage() + ".",
                    "Free space on its disk.",
                    e);
        } catch (RuntimeException e) {
            directory.close();
            throw e;
        }
        store.writer.start();
        return store;
    }

    private static void checkFreeSpace(AcceptorStoreSettings settings, StorageFiles files) throws IOException {
        long free = files.freeBytes(settings.directory());
        if (free < settings.minFreeBytes()) {
            throw new IOException(
                    "only " + free + " bytes are free, but at least " + settings.minFreeBytes() + " are needed");
        }
    }

    /** Returns whether the storage already exists, so that opening it would not create a new one. */
    public static boolean exists(AcceptorStoreSettings settings) {
        return StorageDirectory.isInitialized(settings.directory());
    }

    /**
     * Verifies the storage against the acceptor id currently recorded in the group's log.
     *
     * @param known this replica's recorded acceptor id, or null if there is none
     * @throws StartupRefusedException if the ids differ (Q1), in which case the storage must no longer be used
     */
    public void check(@Nullable AcceptorId known) {
        directory.check(known);
    }

    /** Returns the number of transactions held as of the last write. May be called on any thread. */
    public int transactions() {
        return transactions;
    }

    /** Returns the highest id in the stored records, or null if there is none. May be called on any thread. */
    public @Nullable TransactionId newestTransaction() {
        return newestTransaction;
    }

    /** Returns the acceptor's id, by which the group's log and PREPARE messages must refer to it. */
    public AcceptorId self() {
        return acceptor.self();
    }

    /**
     * Submits a request without blocking. May be called on any thread.
     *
     * @param addressed the acceptor that the sender intends to reach
     * @return a future that completes once the state behind the reply is on disk. Callbacks run on the writer thread
     *     and must not block. Fails with {@link RejectedExecutionException} if the queue is full or the store is
     *     closed, in which case the request had no effect, or with {@link AcceptorFailedException} if the acceptor has
     *     failed, in which case it may have been persisted
     */
    public CompletableFuture<AcceptorReply> submit(AcceptorId addressed, AcceptorRequest request) {
        CompletableFuture<AcceptorReply> future = new CompletableFuture<>();
        if (closing) {
            future.completeExceptionally(closedException());
        } else if (!queue.offer(new QueuedRequest(addressed, request, future))) {
            future.completeExceptionally(new RejectedExecutionException(
                    "The acceptor's queue is full (" + settings.queueCapacity() + " requests)"));
        }
        failQueuedIfStopped();
        return future;
    }

    private static RejectedExecutionException closedException() {
        return new RejectedExecutionException("The acceptor is closed");
    }

    /** Submits a request on behalf of the local replica. */
    public CompletableFuture<AcceptorReply> submit(AcceptorRequest request) {
        return submit(self(), request);
    }

    private void run() {
        List<QueuedRequest> batch = new ArrayList<>();
        try {
            while (!closing || !queue.isEmpty()) {
                QueuedRequest first = queue.poll(100, TimeUnit.MILLISECONDS);
                if (first != null) {
                    batch.add(first);
                    queue.drainTo(batch, MAX_BATCH_REQUESTS - 1);
                    processBatch(batch);
                    batch.clear();
                    compact();
                }
            }
            stopCause = closedException();
            failQueuedIfStopped();
        } catch (IOException | RuntimeException | Error e) {
            fail(batch, e);
        } catch (InterruptedException e) {
            fail(batch, e);
            Thread.currentThread().interrupt();
        }
    }

    /** Processes a batch of requests, persists their records as one frame, and then completes their futures. */
    private void processBatch(List<QueuedRequest> batch) throws IOException {
        List<AcceptorRecord> records = new ArrayList<>();
        List<PendingReply> replies = new ArrayList<>(batch.size());
        for (QueuedRequest each : batch) {
            Acceptor.Step step = acceptor.on(each.addressed(), each.request());
            AcceptorRecord record = step.record();
            if (record != null) {
                acceptor.apply(record);
                records.add(record);
            }
            replies.add(new PendingReply(each.future(), step.reply()));
        }
        if (!records.isEmpty()) {
            append(records);
            transactions = acceptor.size();
        }
        replies.forEach(pendingReply -> pendingReply.future().complete(pendingReply.reply()));
    }

    private void append(List<AcceptorRecord> records) throws IOException {
        long before = log.size();
        log.append(records);
        records.forEach(record -> indexRecord(log.newest(), record));
        uncheckedBytes += log.size() - before;
        if (uncheckedBytes >= SPACE_CHECK_INTERVAL_BYTES) {
            uncheckedBytes = 0;
            checkFreeSpace(settings, files);
        }
    }

    private void indexRecord(int segment, AcceptorRecord record) {
        switch (record) {
            case AcceptorRecord.OfTransaction r -> {
                TransactionId id = r.transaction();
                highestIdsBySegment
                        .computeIfAbsent(segment, it -> new TreeMap<>())
                        .merge(id.incarnation(), id, AcceptorStore::higher);
                newestTransaction = higher(newestTransaction, id);
            }
            case AcceptorRecord.HorizonPassed r -> horizonIncarnation = r.incarnation();
            case AcceptorRecord.SealSet _ -> {}
            case AcceptorRecord.RoundsUsed _ -> {}
        }
    }

    private static TransactionId higher(@Nullable TransactionId one, TransactionId other) {
        return one != null && one.compareTo(other) >= 0 ? one : other;
    }

    /**
     * Rolls the newest segment if it is full, and deletes old segments that the horizon has passed. While requests are
     * waiting, it deletes only one, because the first floor after an upgrade can release a whole day of segments.
     */
    private void compact() throws IOException {
        if (log.size() >= settings.segmentBytes()) {
            checkFreeSpace(settings, files);
            log.roll(acceptor.groupRecords());
        }
        while (log.oldest() < log.newest() && isBelowHorizon(log.oldest())) {
            if (mayHoldLiveState(log.oldest())) {
                copyLiveState(log.readOldest());
            }
            highestIdsBySegment.remove(log.oldest());
            log.deleteOldest();
            if (!queue.isEmpty()) {
                return;
            }
        }
    }

    /** Returns whether a segment must be read before it is deleted. Reading it delays all requests. */
    private boolean mayHoldLiveState(int segment) {
        return highestIdsBySegment.getOrDefault(segment, Map.of()).values().stream()
                .anyMatch(last -> !acceptor.isForgotten(last) || acceptor.holdsAnyUpTo(last));
    }

    /**
     * Returns whether the horizon has passed a segment. Only the incarnation whose horizon last advanced is considered.
     * State of other incarnations does not keep a segment alive, because it is copied forward.
     */
    private boolean isBelowHorizon(int segment) {
        Long incarnation = horizonIncarnation;
        if (incarnation == null) {
            return false;
        }
        TransactionId last = highestIdsBySegment.getOrDefault(segment, Map.of()).get(incarnation);
        return last == null || acceptor.isForgotten(last);
    }

    private void copyLiveState(List<AcceptorRecord> records) throws IOException {
        Set<TransactionId> ids = new LinkedHashSet<>();
        for (AcceptorRecord record : records) {
            if (record instanceof AcceptorRecord.OfTransaction r) {
                ids.add(r.transaction());
            }
        }
        List<AcceptorRecord> kept = new ArrayList<>();
        for (TransactionId id : ids) {
            AcceptorRecord.OfTransaction state = acceptor.kept(id);
            if (state != null) {
                kept.add(state);
            }
            if (kept.size() == MAX_COPIED_RECORDS) {
                append(kept);
                kept.clear();
            }
        }
        if (!kept.isEmpty()) {
            append(kept);
        }
    }

    private void fail(List<QueuedRequest> batch, Throwable cause) {
        String reason = "The acceptor of group " + settings.group() + " stopped because its records in "
                + settings.directory() + " cannot be persisted (" + cause
                + "). Requests without a response may or may not be on disk. Free space on the disk or repair it,"
                + " then restart the node.";
        AcceptorFailedException failed = new AcceptorFailedException(reason, cause);
        stopCause = failed;
        LOG.error(reason, cause);
        batch.forEach(each -> each.future().completeExceptionally(failed));
        failQueuedIfStopped();
        onFailure.accept(reason, cause);
    }

    private void failQueuedIfStopped() {
        RuntimeException cause = stopCause;
        if (cause != null) {
            List<QueuedRequest> remaining = new ArrayList<>();
            queue.drainTo(remaining);
            remaining.forEach(each -> each.future().completeExceptionally(cause));
        }
    }

    /** Serves the queued requests and then releases the directory. Idempotent. */
    @Override
    public void close() {
        closing = true;
        try {
            writer.join(TimeUnit.SECONDS.toMillis(STOP_TIMEOUT_SECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        try {
            log.close();
        } catch (IOException e) {
            LOG.warn("Failed to close the acceptor's log: group={}", settings.group(), e);
        } finally {
            directory.close();
        }
    }
}
