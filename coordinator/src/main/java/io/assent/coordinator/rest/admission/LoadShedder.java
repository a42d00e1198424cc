package io.assent.coordinator.rest.admission;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/**
 * Selects the begin requests to reject while the node is short of CPU time.
 *
 * <p>Many concurrent requests are not an overload by themselves, since a commit that waits for a slow participant uses
 * no CPU. The node is short of CPU time only if requests also queue for a thread.
 *
 * <p>Transactions share log entries and messages, so each costs more if few run together. The node therefore has a
 * floor: it rejects nothing while it works on no more than a quarter of the soft limit, however long the queue is.
 * A higher floor would lengthen the queue, in which rejections and health probes wait too.
 */
final class LoadShedder {

    /** The mean queue length that indicates a standing queue. A burst that drains stays below it. */
    private static final double STANDING_QUEUE = 16;

    /** The time in the queue at which the share of rejected begin requests reaches 100%. */
    private static final long MAX_QUEUE_NANOS = Duration.ofMillis(50).toNanos();

    private final int softLimit;
    private final LongSupplier nanos;

    /** The seconds that requests have waited for a thread, which equal the mean queue length (Little's law). */
    private final RecentSum meanQueue = new RecentSum();

    /** The callers that were rejected during the last second, and so are still waiting to retry. */
    private final RecentSum rejectedCallers = new RecentSum();

    LoadShedder(int softLimit, LongSupplier nanos) {
        this.softLimit = softLimit;
        this.nanos = nanos;
    }

    /** Marks a random share of the requests as expendable. The share grows with their time in the queue. */
    static boolean drawExpendable(long queuedNanos) {
        return queuedNanos > ThreadLocalRandom.current().nextLong(MAX_QUEUE_NANOS);
    }

    void recordQueueTime(long queuedNanos) {
        meanQueue.add(toSeconds(queuedNanos));
    }

    void recordRejection() {
        rejectedCallers.add(1);
    }

    /** Returns whether to reject a begin request, which may be {@linkplain #drawExpendable expendable}. */
    boolean shouldReject(int requestsInProgress, int requestsStarted, boolean expendable) {
        if (requestsStarted <= softLimit / 4) {
            return false;
        }
        if (requestsInProgress > softLimit) {
            return hasStandingQueue();
        }
        // The node may be within the limit only because rejected callers are waiting to retry. Rejecting a share of
        // the requests meanwhile keeps the queue short, and so makes rejections fast.
        return expendable && requestsInProgress + rejectedCallers.get() > softLimit && hasStandingQueue();
    }

    private boolean hasStandingQueue() {
        return meanQueue.get() > STANDING_QUEUE;
    }

    private static double toSeconds(long nanos) {
        return nanos / 1e9;
    }

    private record Sample(double sum, long at) {}

    /** Approximates the sum of the amounts added during the last second, by exponential decay. */
    private final class RecentSum {

        private final AtomicReference<Sample> last = new AtomicReference<>(new Sample(0, 0));

        void add(double amount) {
            last.updateAndGet(sample -> {
                long now = nanos.getAsLong();
                return new Sample(decayed(sample, now) + amount, now);
            });
        }

        double get() {
            return decayed(last.get(), nanos.getAsLong());
        }

        private static double decayed(Sample sample, long now) {
            return sample.sum() == 0 ? 0 : sample.sum() * Math.exp(toSeconds(sample.at() - now));
        }
    }
}
