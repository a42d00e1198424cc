package io.assent.coordinator.rest.admission;

import io.assent.coordinator.leader.HeapRoom;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Accounts for the heap that the HTTP server holds. Requests and connections each have a share, and together they must
 * also fit beside the node's live data, so they get less while open transactions fill the heap.
 *
 * <p>A request waits for a <em>permit</em>, which stands for the server's buffers, before it allocates any. It then
 * reserves whatever else it holds, such as its body. Each {@link Use} may fill a different part of the share, so the
 * work that can be postponed is rejected first.
 *
 * <p>The server cannot recognize a health probe without its buffers. A request that gets no permit in time is therefore
 * read in one of a few reserved slots, where {@link PermitFilter} rejects it unless it is a probe or a similar short
 * request.
 */
final class HeapBudget {

    /** The memory that a request in progress holds in the server, and in the client that forwards it. */
    static final int REQUEST_BYTES = 128 * 1024;

    private static final int RESERVED_SLOTS = 32;

    /** The part of the requests' share that is available however full the heap is, as a divisor. */
    private static final int GUARANTEED = 16;

    /** The number of bytes for which one permit of the semaphore stands. */
    private static final int UNIT = 1024;

    /** The right of one request to allocate buffers. */
    enum Grant {
        PERMIT,
        RESERVED_SLOT
    }

    /** A use of memory, with the part of the requests' share that it may fill. */
    enum Use {
        NEW_TRANSACTION(12),
        LARGE_REQUEST(14),
        /** A request that waits for participants, which may need other requests to get through. */
        WAITING_REQUEST(15),
        SHORT_REQUEST(16);

        private final int sixteenths;

        Use(int sixteenths) {
            this.sixteenths = sixteenths;
        }
    }

    private final int units;
    private final long connectionShare;
    private final HeapRoom room;
    private final Duration permitWait;
    private final Semaphore free;
    private final Semaphore reservedSlots = new Semaphore(RESERVED_SLOTS, true);
    private final AtomicInteger granted = new AtomicInteger();
    private volatile LongSupplier connectionBytes = () -> 0;

    HeapBudget(long requestShare, long connectionShare, HeapRoom room, Duration permitWait) {
        this.units = (int) Math.min(Integer.MAX_VALUE, requestShare / UNIT);
        this.connectionShare = connectionShare;
        this.room = room;
        this.permitWait = permitWait;
        this.free = new Semaphore(units, true);
    }

    /** Waits a limited time for a permit, and then as long as necessary for a reserved slot. */
    Grant acquire() {
        Grant grant = awaitPermit() ? Grant.PERMIT : Grant.RESERVED_SLOT;
        if (grant == Grant.RESERVED_SLOT) {
            reservedSlots.acquireUninterruptibly();
        }
        granted.incrementAndGet();
        return grant;
    }

    private boolean awaitPermit() {
        try {
            return free.tryAcquire(unitsOf(REQUEST_BYTES), permitWait.toNanos(), TimeUnit.NANOSECONDS)
                    && keep(REQUEST_BYTES, Use.SHORT_REQUEST);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    void release(Grant grant) {
        granted.decrementAndGet();
        if (grant == Grant.PERMIT) {
            release(REQUEST_BYTES);
        } else {
            reservedSlots.release();
        }
    }

    /** Returns the size of the reservation that holds the given number of bytes. */
    static long roundUp(long bytes) {
        return Math.ceilDiv(bytes, UNIT) * UNIT;
    }

    /** Reserves memory if it is available now. A request that waited for it would keep its permit from the others. */
    boolean tryReserve(long bytes, Use use) {
        return free.tryAcquire(unitsOf(bytes)) && keep(bytes, use);
    }

    private boolean keep(long bytes, Use use) {
        if (allows(reserved(), use)) {
            return true;
        }
        release(bytes);
        return false;
    }

    void release(long bytes) {
        free.release(unitsOf(bytes));
    }

    private static int unitsOf(long bytes) {
        return Math.toIntExact(Math.ceilDiv(bytes, UNIT));
    }

    /** Returns the number of bytes that all requests have reserved, including their permits. */
    long reserved() {
        return (long) UNIT * (units - free.availablePermits());
    }

    /** Returns the most that the requests may hold for a use, if the heap has room. */
    long limit(Use use) {
        return (long) UNIT * units / 16 * use.sixteenths;
    }

    /** Returns whether the requests may hold the given total for a use. */
    boolean allows(long total, Use use) {
        return total <= limit(use) / GUARANTEED
                || (total <= limit(use) && room.fits(total / use.sixteenths * 16 + connectionBytes.getAsLong()));
    }

    /** Returns the number of requests that hold a grant, and have therefore left the queue. */
    int granted() {
        return granted.get();
    }

    long connectionShare() {
        return connectionShare;
    }

    /** Sets the source of the memory that the open connections hold. */
    void countConnections(LongSupplier bytes) {
        connectionBytes = bytes;
    }

    /** Returns whether the server may accept a connection. It always may accept enough to reach the reserved slots. */
    boolean allowsConnection(long open) {
        return open < granted() + RESERVED_SLOTS || (connectionBytes.getAsLong() < connectionShare && fitsInHeap());
    }

    /** Returns whether the current requests and connections fit beside the live data. */
    boolean fitsInHeap() {
        return room.fits(reserved() + connectionBytes.getAsLong());
    }
}
