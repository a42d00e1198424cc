package io.assent.coordinator.paxos.network;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Batches the items for one receiver and limits the number of requests in flight.
 *
 * <p>An item is sent immediately if a request slot is free. Otherwise it joins a later request with other items of the
 * same kind. Batches therefore form only under load, and never through a deliberate delay.
 *
 * @param <K> the kind of item; all items in a batch have the same kind
 * @param <T> the item type
 */
final class BatchQueue<K, T> {

    private static final int MAX_IN_FLIGHT = 4;
    private static final int MAX_WAITING = 4_096;
    private static final int MAX_BATCH_ITEMS = 256;

    /** The maximum size of a batch's items. Below the receiver's limit, to leave room for the envelope. */
    private static final int MAX_BATCH_BYTES = 480 * 1024;

    private final BiFunction<K, List<T>, CompletionStage<?>> sender;
    private final Predicate<T> discardable;
    private final Deque<QueuedItem<K, T>> waiting = new ArrayDeque<>();
    private int inFlight;

    private record QueuedItem<K, T>(K kind, T item, int bytes) {}

    private record Batch<K, T>(K kind, List<T> items) {}

    /**
     * Creates an empty queue.
     *
     * @param sender sends a batch; the request is in flight until the returned stage completes, normally or not
     * @param discardable tests whether an item is no longer awaited and can be discarded
     */
    BatchQueue(BiFunction<K, List<T>, CompletionStage<?>> sender, Predicate<T> discardable) {
        this.sender = sender;
        this.discardable = discardable;
    }

    /**
     * Queues an item and sends it as soon as a request slot is free.
     *
     * @param bytes the encoded size of the item
     * @return false if the queue is full and the item was rejected
     */
    boolean offer(K kind, T item, int bytes) {
        boolean accepted = add(new QueuedItem<>(kind, item, bytes));
        send();
        return accepted;
    }

    private synchronized boolean add(QueuedItem<K, T> entry) {
        if (waiting.size() >= MAX_WAITING) {
            waiting.removeIf(each -> discardable.test(each.item()));
        }
        return waiting.size() < MAX_WAITING && waiting.add(entry);
    }

    private void send() {
        for (Batch<K, T> batch = pollBatch(); batch != null; batch = pollBatch()) {
            sender.apply(batch.kind(), batch.items()).whenComplete((response, failure) -> {
                synchronized (this) {
                    inFlight--;
                }
                send();
            });
        }
    }

    /** Takes the oldest item and as many of the same kind as fit. Returns null if nothing can be sent now. */
    private synchronized @Nullable Batch<K, T> pollBatch() {
        if (inFlight >= MAX_IN_FLIGHT) {
            return null;
        }
        waiting.removeIf(each -> discardable.test(each.item()));
        QueuedItem<K, T> oldest = waiting.peek();
        if (oldest == null) {
            return null;
        }
        List<T> items = new ArrayList<>();
        int remainingBytes = MAX_BATCH_BYTES;
        for (var each = waiting.iterator(); each.hasNext() && items.size() < MAX_BATCH_ITEMS; ) {
            QueuedItem<K, T> candidate = each.next();
            boolean fits = items.isEmpty() || candidate.bytes() <= remainingBytes;
            if (candidate.kind().equals(oldest.kind()) && fits) {
                each.remove();
                items.add(candidate.item());
                remainingBytes -= candidate.bytes();
            }
        }
        inFlight++;
        return new Batch<>(oldest.kind(), items);
    }
}
