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
 * Rejects new transactions while this node is overloaded. Accepting every request would fill the heap with request
 * buffers, and the resulting garbage collection pauses would cost the node its leadership. Only begin requests are
 * rejected, because all others help to finish work that holds locks.
 *
 * <p>Many concurrent requests are not an overload by themselves, since a commit that waits for a slow participant uses
 * no CPU. The node is overloaded when requests also queue for a thread, or when permits run low. The permits limit
 * request buffers to a quarter of the heap, and a request waits for a permit before it allocates any.
 */
@Component
final class Admission implements WebServerFactoryCustomizer<ConfigurableTomcatWebServerFactory> {

    /** The memory that the server holds for each request in progress. */
    private static final long REQUEST_BYTES = 128 * 1024;

    /** The mean queue length that indicates a standing queue. A burst that drains stays below it. */
    private static final double STANDING_QUEUE = 16;

    /** The time constant of the moving average of the queue length. */
    private static final double MEAN_NANOS = 1e9;

    private final int softLimit;
    private final int hardLimit;
    private final Semaphore permits;
    private final LongSupplier nanos;
    private final AtomicInteger inProgress = new AtomicInteger();
    private final Counter rejections;

    private final AtomicReference<MeanQueue> queue;

    /** The mean queue length, computed as total waiting time divided by elapsed time (Little's law). */
    private record MeanQueue(double length, long at) {
        MeanQueue after(long waitedNanos, long now) {
            return new MeanQueue(length * Math.exp((at - now) / MEAN_NANOS) + waitedNanos / MEAN_NANOS, now);
        }
    }

    @Autowired
    Admission(AdmissionProperties properties, MeterRegistry meters) {
        this(properties.requests(), Runtime.getRuntime().maxMemory(), System::nanoTime, meters);
    }

    Admission(int softLimit, long heapBytes, LongSupplier nanos, MeterRegistry meters) {
        this.softLimit = softLimit;
        int totalPermits = (int) Math.max(2L * softLimit, heapBytes / 4 / REQUEST_BYTES);
        this.permits = new Semaphore(totalPermits, true);
        this.hardLimit = totalPermits / 4 * 3; // The rest is reserved for commits, probes and operators.
        this.nanos = nanos;
        queue = new AtomicReference<>(new MeanQueue(0, nanos.getAsLong()));
        rejections = Counter.builder("assent.admission.refused")
                .description("Begin requests rejected because this node was overloaded")
                .register(meters);
        Gauge.builder("assent.admission.requests", inProgress, AtomicInteger::get)
                .description("HTTP requests in progress or waiting for a thread")
                .register(meters);
    }

    /**
     * Wraps the virtual thread executor, which Spring Boot has already set. Without virtual threads, the server's own
     * pool limits concurrency.
     */
    @Override
    public void customize(ConfigurableTomcatWebServerFactory factory) {
        factory.addProtocolHandlerCustomizers(handler -> {
            Executor threads = handler.getExecutor();
            if (threads != null) {
                handler.setExecutor(instrument(threads));
            }
        });
    }

    /** Returns an executor that delegates to the given one and counts each request from the time it is submitted. */
    Executor instrument(Executor threads) {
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
        permits.acquireUninterruptibly();
        try {
            request.run();
        } finally {
            permits.release();
            inProgress.decrementAndGet();
        }
    }

    private double meanQueue(long waitedNanos) {
        return queue.updateAndGet(mean -> mean.after(waitedNanos, nanos.getAsLong()))
                .length();
    }

    /**
     * Checks that a new transaction may begin.
     *
     * @throws RefusedRequestException if the node is overloaded
     */
    void admit() {
        int requests = inProgress.get();
        if (requests > softLimit && (requests > hardLimit || meanQueue(0) > STANDING_QUEUE)) {
            rejections.increment();
            throw RefusedRequestException.of(
                    ProblemType.OVERLOADED,
                    "This node is overloaded: " + requests + " requests are in progress and it is short of "
                            + (requests > hardLimit ? "heap memory" : "CPU time")
                            + ". No transaction was started. Retry the same request after the Retry-After delay.");
        }
    }
}
