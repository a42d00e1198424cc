package io.assent.coordinator.rest;

import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.protocol.api.ProblemType;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.tomcat.ConfigurableTomcatWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.stereotype.Component;

/**
 * Refuses new transactions while this node has more requests than it gets done. Taking all would fill the heap with their
 * buffers, and the collector's pauses would cost the node its leadership. Only begin is refused: whatever else comes ends work
 * that holds locks.
 *
 * <p>Many requests alone are no overload, since commits that wait for a slow participant take no processor. It is one when
 * they also queue for a thread, or when the places run out: the buffers of all requests may take a quarter of the heap, and
 * a request that finds no place waits for one without buffers.
 */
@Component
final class Admission implements WebServerFactoryCustomizer<ConfigurableTomcatWebServerFactory> {

    /** What the server holds for a request in progress. */
    private static final long REQUEST_BYTES = 128 * 1024;

    /** The mean length from which a queue stands; a burst that is worked off stays below it. */
    private static final double STANDING_QUEUE = 16;

    /** The time over which that mean is taken. */
    private static final double MEAN_NANOS = 1e9;

    private final int whenBusy;
    private final int atAll;
    private final Semaphore places;
    private final LongSupplier nanos;
    private final AtomicInteger inProgress = new AtomicInteger();
    private final Counter refused;

    private final AtomicReference<MeanQueue> queue;

    /** The time that requests waited, over the time that passed, is the mean length of their queue (Little's law). */
    private record MeanQueue(double length, long at) {
        MeanQueue after(long waitedNanos, long now) {
            return new MeanQueue(length * Math.exp((at - now) / MEAN_NANOS) + waitedNanos / MEAN_NANOS, now);
        }
    }

    @Autowired
    Admission(AdmissionProperties properties, MeterRegistry meters) {
        this(properties.requests(), Runtime.getRuntime().maxMemory(), System::nanoTime, meters);
    }

    Admission(int whenBusy, long heapBytes, LongSupplier nanos, MeterRegistry meters) {
        this.whenBusy = whenBusy;
        int all = (int) Math.max(2L * whenBusy, heapBytes / 4 / REQUEST_BYTES);
        this.places = new Semaphore(all, true);
        this.atAll = all / 4 * 3; // The rest is for commits, probes and operators.
        this.nanos = nanos;
        queue = new AtomicReference<>(new MeanQueue(0, nanos.getAsLong()));
        refused = Counter.builder("assent.admission.refused")
                .description("Begins that were refused because this node had too many requests")
                .register(meters);
        Gauge.builder("assent.admission.requests", inProgress, AtomicInteger::get)
                .description("Requests that this node works on, or that wait for a thread")
                .register(meters);
    }

    /** Runs after Boot has set the executor of virtual threads; without these the server's own pool is the bound. */
    @Override
    public void customize(ConfigurableTomcatWebServerFactory factory) {
        factory.addProtocolHandlerCustomizers(handler -> {
            Executor threads = handler.getExecutor();
            if (threads != null) {
                handler.setExecutor(watching(threads));
            }
        });
    }

    /** Runs requests on these threads, and counts each from before it has one. */
    Executor watching(Executor threads) {
        return request -> {
            long arrived = nanos.getAsLong();
            inProgress.incrementAndGet();
            try {
                threads.execute(() -> run(request, arrived));
            } catch (RejectedExecutionException e) {
                inProgress.decrementAndGet();
                throw e;
            }
        };
    }

    private void run(Runnable request, long arrived) {
        meanQueue(nanos.getAsLong() - arrived);
        places.acquireUninterruptibly();
        try {
            request.run();
        } finally {
            places.release();
            inProgress.decrementAndGet();
        }
    }

    private double meanQueue(long waitedNanos) {
        return queue.updateAndGet(mean -> mean.after(waitedNanos, nanos.getAsLong()))
                .length();
    }

    /**
     * Lets a transaction begin.
     *
     * @throws RefusedRequestException when the node is overloaded
     */
    void admit() {
        int requests = inProgress.get();
        if (requests > whenBusy && (requests > atAll || meanQueue(0) > STANDING_QUEUE)) {
            refused.increment();
            throw RefusedRequestException.of(
                    ProblemType.OVERLOADED,
                    "This node has " + requests + " requests in progress and no "
                            + (requests > atAll ? "heap" : "processor time")
                            + " for more, so nothing was begun. Repeat the same request after Retry-After.");
        }
    }
}
