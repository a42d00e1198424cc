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
 * What waits to go to one coordinator, at most one request for each calling thread, and when it is a batch. Many callers add;
 * one sender at a time takes.
 *
 * <p>A batch leaves when half of all callers are in it, so that one half is worked on while the other collects. It waits for
 * them no longer than batches take to arrive: little at an idle coordinator, more at a busy one, which gains most by it.
 */
final class BatchCollector {

    /** So many requests at a time are sent by themselves. */
    private static final int FEW = 4;

    /** No coordinator takes more in one batch. */
    private static final int MOST = 256;

    private static final long LONGEST_LINGER_NANOS = Duration.ofMillis(10).toNanos();

    private final AtomicInteger callers = new AtomicInteger();

    /** The most callers at once since the last batch: those who have just got their answers will be back. */
    private final AtomicInteger peak = new AtomicInteger();

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition filled = lock.newCondition();
    private final Queue<Waiting> endings = new ArrayDeque<>();
    private final Queue<Waiting> begins = new ArrayDeque<>();
    private boolean sending;

    /** The sender's alone. */
    private long lingerNanos;

    /** A request that waits for its answer; an empty one: it was not taken, and is to be sent alone. */
    record Waiting(BatchRequest.Item item, CompletableFuture<Optional<BatchAnswer>> answer) {}

    /** Counts a caller until it {@linkplain #leave leaves}, and tells whether there are enough for batches. */
    boolean enter() {
        return peak.accumulateAndGet(callers.incrementAndGet(), Math::max) > FEW;
    }

    void leave() {
        callers.decrementAndGet();
    }

    /** Adds a request; true when there is no sender, and the caller must start one. */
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

    /** Takes back the request of a caller that has given up, unless it has left. */
    void withdraw(Waiting waiting) {
        lock.lock();
        try {
            queueOf(waiting).remove(waiting);
        } finally {
            lock.unlock();
        }
    }

    /** The next batch, commits and aborts first, because they hold locks. After an empty one the sender must end. */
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

    /** Notes how long a batch took to arrive. */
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
