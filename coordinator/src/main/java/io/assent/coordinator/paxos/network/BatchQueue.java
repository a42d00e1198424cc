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

    private static final int MOST_UNDER_WAY = 4;
    private static final int MOST_WAITING = 4_096;
    private static final int MOST_IN_BATCH = 256;

    /** The maximum size of a batch's items. Below the receiver's limit, to leave room for the envelope. */
    private static final int MOST_BYTES = 480 * 1024;

    private final BiFunction<K, List<T>, CompletionStage<?>> sender;
    private final Predicate<T> unwanted;
    private final Deque<Waiting<K, T>> waiting = new ArrayDeque<>();
    private int underWay;

    private record Waiting<K, T>(K kind, T item, int bytes) {}

    private record Batch<K, T>(K kind, List<T> items) {}

    /**
     * Creates an empty queue.
     *
     * @param sender sends a batch; the request is in flight until the returned stage completes, normally or not
     * @param unwanted tests whether an item is no longer awaited and can be discarded
     */
    BatchQueue(BiFunction<K, List<T>, CompletionStage<?>> sender, Predicate<T> unwanted) {
        this.sender = sender;
        this.unwanted = unwanted;
    }

    /**
     * Queues an item and sends it as soon as a request slot is free.
     *
     * @param bytes the encoded size of the item
     * @return false if the queue is full and the item was rejected
     */
    boolean offer(K kind, T item, int bytes) {
        boolean taken = add(new Waiting<>(kind, item, bytes));
        send();
        return taken;
    }

    private synchronized boolean add(Waiting<K, T> one) {
        if (waiting.size() >= MOST_WAITING) {
            waiting.removeIf(each -> unwanted.test(each.item()));
        }
        return waiting.size() < MOST_WAITING && waiting.add(one);
    }

    private void send() {
        for (Batch<K, T> batch = next(); batch != null; batch = next()) {
            sender.apply(batch.kind(), batch.items()).whenComplete((answer, failure) -> {
                synchronized (this) {
                    underWay--;
                }
                send();
            });
        }
    }

    /** Takes the oldest item and as many of the same kind as fit. Returns null if nothing can be sent now. */
    private synchronized @Nullable Batch<K, T> next() {
        if (underWay >= MOST_UNDER_WAY) {
            return null;
        }
        waiting.removeIf(each -> unwanted.test(each.item()));
        Waiting<K, T> oldest = waiting.peek();
        if (oldest == null) {
            return null;
        }
        List<T> items = new ArrayList<>();
        int room = MOST_BYTES;
        for (var each = waiting.iterator(); each.hasNext() && items.size() < MOST_IN_BATCH; ) {
            Waiting<K, T> candidate = each.next();
            boolean fits = items.isEmpty() || candidate.bytes() <= room;
            if (candidate.kind().equals(oldest.kind()) && fits) {
                each.remove();
                items.add(candidate.item());
                room -= candidate.bytes();
            }
        }
        underWay++;
        return new Batch<>(oldest.kind(), items);
    }
}
