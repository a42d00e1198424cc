package io.assent.participant.internal.http;

import io.assent.participant.LocalBranches;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/**
 * Rejects requests that would join a standing queue of initiators. Like CoDel, it tolerates a queue that drains.
 *
 * <p>The <em>queue</em> consists of the initiators that wait for a request thread or for a branch's connection. It is
 * <em>long</em> if fewer initiators have finished in the current and the previous second. Rejections begin when a long
 * queue has had at least {@value #BURST} members for a second. They then apply whenever the queue is long, which keeps
 * the waits short and the connections busy, until a second has passed without a rejection.
 *
 * <p>Only the first transaction of an HTTP request is rejected, because the response invites a retry of the whole
 * request. This class is thread-safe.
 */
public final class InitiatorAdmission {

    /** The number of concurrent callers that are served however long they have to wait. */
    static final int BURST = 200;

    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final String ADMITTED = InitiatorAdmission.class.getName() + ".admitted";

    private final Function<Duration, LocalBranches.Scope> threads;
    private final IntSupplier awaitingConnections;
    private final LongSupplier nanos;
    private final AtomicInteger awaitingThreads = new AtomicInteger();

    // Guarded by this.
    private long interval;
    private int finishedNow;
    private int finishedBefore;
    private boolean exceedsBurst;
    private long exceedsBurstSince;
    private long rejectingUntil;

    /**
     * Creates the admission.
     *
     * @param threads waits until an initiator may occupy its thread, as {@link TomcatThreads} does
     * @param awaitingConnections counts the initiators that wait for a branch's connection
     * @param nanos the monotonic clock
     */
    public InitiatorAdmission(
            Function<Duration, LocalBranches.Scope> threads, IntSupplier awaitingConnections, LongSupplier nanos) {
        this.threads = threads;
        this.awaitingConnections = awaitingConnections;
        this.nanos = nanos;
        this.rejectingUntil = nanos.getAsLong();
    }

    /** Implements {@link LocalBranches#admitInitiator}. */
    public LocalBranches.Scope admit(Duration timeout) {
        LocalBranches.Scope thread = awaitThread(timeout, admitRequest());
        return () -> {
            thread.close();
            countFinished();
        };
    }

    /** Rejects or admits this thread's HTTP request. Returns false if there is none, or it was admitted earlier. */
    private boolean admitRequest() {
        RequestAttributes request = RequestContextHolder.getRequestAttributes();
        try {
            if (request == null || request.getAttribute(ADMITTED, RequestAttributes.SCOPE_REQUEST) != null) {
                return false;
            }
            if (isOverloaded(awaitingThreads.get() + awaitingConnections.getAsInt())) {
                throw new OverloadedException("Requests arrive faster than their transactions finish, so this one was"
                        + " not begun. Retry later, add instances, or raise assent.participant.connections.");
            }
            request.setAttribute(ADMITTED, true, RequestAttributes.SCOPE_REQUEST);
            return true;
        } catch (IllegalStateException e) {
            return false; // The thread has inherited a request that has ended.
        }
    }

    private LocalBranches.Scope awaitThread(Duration timeout, boolean first) {
        awaitingThreads.incrementAndGet();
        try {
            return threads.apply(timeout);
        } catch (CannotCreateTransactionException e) {
            throw first && !Thread.currentThread().isInterrupted()
                    ? new OverloadedException(Objects.requireNonNull(e.getMessage()))
                    : e;
        } finally {
            awaitingThreads.decrementAndGet();
        }
    }

    private synchronized boolean isOverloaded(int queue) {
        long now = advance();
        boolean isLong = queue > finishedNow + finishedBefore;
        if (!exceedsBurst) {
            exceedsBurstSince = now;
        }
        exceedsBurst = isLong && queue >= BURST;
        boolean standing = exceedsBurst && now - exceedsBurstSince >= INTERVAL_NANOS;
        if (standing || (isLong && now - rejectingUntil < 0)) {
            rejectingUntil = now + INTERVAL_NANOS;
            return true;
        }
        return false;
    }

    private synchronized void countFinished() {
        advance();
        finishedNow++;
    }

    /** Moves the counts to the current interval, and returns the time. */
    private long advance() {
        long now = nanos.getAsLong();
        long current = Math.floorDiv(now, INTERVAL_NANOS);
        if (current != interval) {
            finishedBefore = current == interval + 1 ? finishedNow : 0;
            finishedNow = 0;
            interval = current;
        }
        return now;
    }
}
