package io.assent.coordinator.rest.admission;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits request buffers to a quarter of the heap. A request waits for a permit before it allocates any.
 *
 * <p>The server cannot recognize a health probe without these buffers. A request that gets no permit in time is
 * therefore read in one of a few reserved slots, where {@link PermitFilter} rejects it unless it is a probe or a
 * similar short request.
 */
final class HeapPermits {

    /** The memory that the server holds for each request in progress. */
    private static final long REQUEST_BYTES = 128 * 1024;

    private static final int RESERVED_SLOTS = 32;

    /** The right of one request to allocate buffers. */
    enum Grant {
        PERMIT,
        RESERVED_SLOT
    }

    private final int total;
    private final Semaphore permits;
    private final Semaphore reservedSlots = new Semaphore(RESERVED_SLOTS, true);
    private final Duration permitWait;

    HeapPermits(long heapBytes, long minPermits, Duration permitWait) {
        this.total = (int) Math.max(minPermits, heapBytes / 4 / REQUEST_BYTES);
        this.permits = new Semaphore(total, true);
        this.permitWait = permitWait;
    }

    /** Waits a limited time for a permit, and then as long as necessary for a reserved slot. */
    Grant acquire() {
        try {
            if (permits.tryAcquire(permitWait.toNanos(), TimeUnit.NANOSECONDS)) {
                return Grant.PERMIT;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        reservedSlots.acquireUninterruptibly();
        return Grant.RESERVED_SLOT;
    }

    void release(Grant grant) {
        (grant == Grant.PERMIT ? permits : reservedSlots).release();
    }

    /** Returns the number of requests that hold a grant, and have therefore left the queue. */
    int granted() {
        return total - permits.availablePermits() + RESERVED_SLOTS - reservedSlots.availablePermits();
    }

    /** Returns whether the requests need the last quarter of the permits, which is kept for commits and operators. */
    boolean areShortFor(int requestsInProgress) {
        return requestsInProgress > total / 4 * 3;
    }
}
