package io.assent.participant.internal.http.coordinator;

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
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Queues the requests for one coordinator and decides when they form a batch. A <i>caller</i> is a thread that makes a
 * request and waits for its response, so it has at most one request queued. A <i>sender</i> is one of a few threads
 * that take the requests and send them.
 *
 * <p>A batch is sent once it holds the requests of half the callers, so that the coordinator processes one half while
 * the other accumulates. A sender <i>lingers</i> until then, but no longer than the coordinator took to confirm the
 * receipt of recent batches. That time is short for an idle coordinator and longer for a busy one, which benefits most
 * from batching.
 *
 * <p>Each sender has one batch in flight. A distant coordinator gets several senders. With only one, a request could
 * wait a whole round trip for the previous batch, while its own transaction holds locks. A nearby coordinator gets one
 * sender, whose larger batches cost less CPU time.
 */
final class BatchCollector {

    /** Up to this many concurrent requests are sent individually. */
    private static final int BATCHING_THRESHOLD = 4;

    static final int MAX_SENDERS = 4;

    /** One more sender is allowed for each multiple of this time that a round trip takes. */
    private static final long ROUND_TRIP_PER_SENDER_NANOS = Duration.ofMillis(1).toNanos();

    private static final long MAX_LINGER_NANOS = Duration.ofMillis(10).toNanos();

    /** Each new latency moves {@link #lingerNanos} by their difference divided by this number. */
    private static final int LINGER_SMOOTHING = 8;

    private final AtomicInteger callers = new AtomicInteger();

    /**
     * The peak number of concurrent callers since the last batch. It measures the load better than the current number,
     * because the callers that were just served will soon make their next requests.
     */
    private final AtomicInteger peak = new AtomicInteger();

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition filled = lock.newCondition();

    /** The queued enlist, commit and abort requests, whose transactions hold locks. */
    private final Queue<PendingRequest> urgent = new ArrayDeque<>();

    private final Queue<PendingRequest> begins = new ArrayDeque<>();
    private int senders;

    /**
     * Whether a sender is starting or lingering. It will take the queued requests, so a new request needs no further
     * sender.
     */
    private boolean collecting;

    /** The longest that a sender waits for a batch to fill: a moving average of the latency of recent batches. */
    private long lingerNanos;

    /** The shortest round trip so far, which measures the network and not the load, or zero before the first. */
    private final AtomicLong roundTripNanos = new AtomicLong();

    /**
     * A request that awaits its result. The response to a batch is a stream of JSON lines, with one final line for each
     * request.
     *
     * @param response the final line, or empty if the request must be resent individually
     * @param interim an earlier line that tells the caller to commit its own branch. It may never arrive
     */
    record PendingRequest(
            BatchRequest.Item item,
            CompletableFuture<Optional<BatchAnswer>> response,
            CompletableFuture<BatchAnswer> interim) {

        PendingRequest(BatchRequest.Item item, CompletableFuture<Optional<BatchAnswer>> response) {
            this(item, response, new CompletableFuture<>());
        }
    }

    /** Counts a caller until it {@linkplain #leave leaves}, and returns whether there are enough for batching. */
    boolean enter() {
        return peak.accumulateAndGet(callers.incrementAndGet(), Math::max) > BATCHING_THRESHOLD;
    }

    void leave() {
        callers.decrementAndGet();
    }

    /** Queues a request. Returns true if the caller must start a sender. */
    boolean add(PendingRequest request) {
        lock.lock();
        try {
            queueOf(request).add(request);
            if (isFilled()) {
                filled.signal();
            }
            if (collecting || senders >= allowedSenders()) {
                return false;
            }
            senders++;
            collecting = true;
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Removes the request of a caller that has given up, unless it has already been sent. */
    void withdraw(PendingRequest request) {
        lock.lock();
        try {
            queueOf(request).remove(request);
        } finally {
            lock.unlock();
        }
    }

    /** Removes and returns all queued requests. */
    List<PendingRequest> withdrawAll() {
        lock.lock();
        try {
            List<PendingRequest> all = new ArrayList<>(urgent);
            all.addAll(begins);
            urgent.clear();
            begins.clear();
            return all;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Waits briefly for the next batch to fill, and removes it from the queues, with begin requests last. If the result
     * is empty, the calling sender is no longer counted and must stop.
     */
    List<PendingRequest> next() {
        lock.lock();
        try {
            collecting = true;
            linger();
            collecting = false;
            List<PendingRequest> batch = new ArrayList<>();
            while (batch.size() < BatchRequest.MAX_SIZE && size() > 0) {
                batch.add(urgent.isEmpty() ? begins.remove() : urgent.remove());
            }
            if (batch.isEmpty()) {
                senders--;
            } else {
                peak.set(callers.get());
            }
            return batch;
        } finally {
            lock.unlock();
        }
    }

    /** Records how long a sender was busy with a batch. This adjusts the time for which senders linger. */
    void recordLatency(long nanos) {
        lock.lock();
        try {
            lingerNanos += (Math.min(nanos, MAX_LINGER_NANOS) - lingerNanos) / LINGER_SMOOTHING;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Records how long the coordinator took to confirm the receipt of a batch, including one that was not collected
     * here. The shortest such time determines the number of senders.
     */
    void recordRoundTrip(long nanos) {
        roundTripNanos.updateAndGet(shortest -> shortest == 0 ? nanos : Math.min(shortest, nanos));
    }

    private long allowedSenders() {
        return Math.min(MAX_SENDERS, 1 + roundTripNanos.get() / ROUND_TRIP_PER_SENDER_NANOS);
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
        return size() >= Math.min(BatchRequest.MAX_SIZE, peak.get() / 2);
    }

    private int size() {
        return urgent.size() + begins.size();
    }

    private Queue<PendingRequest> queueOf(PendingRequest request) {
        return request.item().begin() == null ? urgent : begins;
    }
}
