package io.assent.coordinator.rest.admission;

import io.assent.coordinator.rest.OverloadGuard;
import io.assent.coordinator.routing.Problem;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ProblemType;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.tomcat.ConfigurableTomcatWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.stereotype.Component;

/**
 * Rejects new transactions while this node is overloaded. Accepting every request would fill the heap with request
 * buffers, and the resulting garbage collection pauses would cost the node its leadership. Begin requests are rejected
 * first, because all others help to finish work that holds locks.
 *
 * <p>This class counts every request from the time it waits for a thread. {@link HeapPermits} decides whether the node
 * is short of heap memory, and {@link LoadShedder} whether it is short of CPU time.
 */
@Component
final class Admission implements OverloadGuard, WebServerFactoryCustomizer<ConfigurableTomcatWebServerFactory> {

    /** Shorter than the usual timeout of a health probe, which is one second or more. */
    private static final Duration PERMIT_WAIT = Duration.ofMillis(500);

    private final HeapPermits permits;
    private final LoadShedder shedder;
    private final LongSupplier nanos;
    private final AtomicInteger inProgress = new AtomicInteger();
    private final Counter rejections;

    @SuppressWarnings("ThreadLocalUsage") // A JVM can run several nodes, and the value is removed after each request.
    private final ThreadLocal<Ticket> tickets = new ThreadLocal<>();

    /**
     * The standing of the current thread's request.
     *
     * @param expendable whether the request belongs to the share that an overloaded node rejects
     */
    private record Ticket(HeapPermits.Grant grant, boolean expendable) {}

    @Autowired
    Admission(AdmissionProperties properties, MeterRegistry meters) {
        this(properties.requests(), Runtime.getRuntime().maxMemory(), PERMIT_WAIT, System::nanoTime, meters);
    }

    Admission(int softLimit, long heapBytes, Duration permitWait, LongSupplier nanos, MeterRegistry meters) {
        this.permits = new HeapPermits(heapBytes, 2L * softLimit, permitWait);
        this.shedder = new LoadShedder(softLimit, nanos);
        this.nanos = nanos;
        rejections = Counter.builder("assent.admission.refused")
                .description("Begin requests rejected because this node was short of processor time or heap")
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
        long queued = nanos.getAsLong() - arrived;
        shedder.recordQueueTime(queued);
        HeapPermits.Grant grant = permits.acquire();
        try {
            tickets.set(new Ticket(grant, LoadShedder.drawExpendable(queued)));
            request.run();
        } finally {
            tickets.remove();
            permits.release(grant);
            inProgress.decrementAndGet();
        }
    }

    /** Returns whether the current thread's request runs in a reserved slot, where it must not wait for anything. */
    boolean lacksPermit() {
        Ticket ticket = tickets.get();
        return ticket != null && ticket.grant() == HeapPermits.Grant.RESERVED_SLOT;
    }

    @Override
    public void admit() {
        Problem rejection = tryAdmit();
        if (rejection != null) {
            throw new RejectedRequestException(rejection);
        }
    }

    /** Returns {@code null} if a new transaction may begin. Otherwise, counts a rejection and returns its reason. */
    @Nullable
    Problem tryAdmit() {
        int requests = inProgress.get();
        boolean shortOfHeap = permits.areShortFor(requests);
        if (!shortOfHeap && !shedder.shouldReject(requests, permits.granted(), isExpendable())) {
            return null;
        }
        rejections.increment();
        shedder.recordRejection();
        return Problem.of(
                ProblemType.OVERLOADED,
                "This node is overloaded: " + requests + " requests are in progress and it is short of "
                        + (shortOfHeap ? "heap memory" : "CPU time")
                        + ". No transaction was started. Retry the same request after the Retry-After delay.");
    }

    private boolean isExpendable() {
        Ticket ticket = tickets.get();
        return ticket != null && ticket.expendable();
    }
}
