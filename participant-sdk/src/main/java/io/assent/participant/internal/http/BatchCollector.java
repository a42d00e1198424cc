package io.assent.participant.internal.http;

import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Queues the requests for one coordinator and decides when they form a batch. Each calling thread has at most one
 * request queued. Many callers may add requests, and one sender at a time takes them.
 *
 * <p>A batch is sent once it holds the requests of half the callers, so that one half is processed while the other
 * accumulates. The sender lingers no longer than recent batches took to arrive. That time is short for an idle
 * coordinator and longer for a busy one, which benefits most from batching.
 */
final class BatchCollector {

    /** Up to this many concurrent requests are sent individually. */
    private static final int FEW = 4;

    /** The maximum batch size that a coordinator accepts. */
    private static final int MOST = 256;

    private static final long LONGEST_LINGER_NANOS = Duration.ofMillis(10).toNanos();

    private final AtomicInteger callers = new AtomicInteger();

    /** The peak number of concurrent callers since the last batch. Callers that were just served will return. */
    private final AtomicInteger peak = new AtomicInteger();

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition filled = lock.newCondition();
    private final Queue<Waiting> endings = new ArrayDeque<>();
    private final Queue<Waiting> begins = new ArrayDeque<>();
    private boolean sending;

    /** Accessed only by the sender. */
    private long lingerNanos;

    /** A request that awaits its response. An empty response means that it must be resent individually. */
    record Waiting(BatchRequest.Item item, CompletableFuture<Optional<BatchAnswer>> answer) {}

    /** Counts a caller until it {@linkplain #leave leaves}, and returns whether there are enough for batching. */
    boolean enter() {
        return peak.accumulateAndGet(callers.incrementAndGet(), Math::max) > FEW;
    }

    void leave() {
        callers.decrementAndGet();
    }

    /** Queues a request. Returns true if no sender is running, in which case the caller must start one. */
    boolean add(Waiting waiting) {
        lock.lock();
        try {
            queueOf(waiting).add(waiting);
            if (isFilled()) {
                filled.signal();
            }
            boolean first = !sending;
            sending = true;
            return first;
        } finally {
            lock.unlock();
        }
    }

    /** Removes the request of a caller that has given up, unless it has already been sent. */
    void withdraw(Waiting waiting) {
        lock.lock();
        try {
            queueOf(waiting).remove(waiting);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the next batch, with commits and aborts first because they hold locks. The sender must stop after an
     * empty batch.
     */
    List<Waiting> next() {
        lock.lock();
        try {
            linger();
            List<Waiting> together = new ArrayList<>();
            while (together.size() < MOST && size() > 0) {
                together.add(endings.isEmpty() ? begins.remove() : endings.remove());
            }
            sending = !together.isEmpty();
            if (sending) {
                peak.set(callers.get());
            }
            return together;
        } finally {
            lock.unlock();
        }
    }

    /** Records how long a batch took to reach the coordinator. */
    void arrivedAfter(long nanos) {
        lingerNanos += (Math.min(nanos, LONGEST_LINGER_NANOS) - lingerNanos) / 8;
    }

    private void linger() {
        try {
            long left = lingerNanos;
            while (left > 0 && size() > 0 && !isFilled()) {
                left = filled.awaitNanos(left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isFilled() {
        return size() >= Math.min(MOST, peak.get() / 2);
    }

    private int size() {
        return endings.size() + begins.size();
    }

    private Queue<Waiting> queueOf(Waiting waiting) {
        return waiting.item().begin() == null ? endings : begins;
    }
}
