package io.assent.coordinator.rest.admission;

import io.assent.coordinator.leader.HeapRoom;
import io.assent.coordinator.leader.HeapShare;
import io.assent.coordinator.rest.OverloadGuard;
import io.assent.coordinator.rest.admission.HeapBudget.Use;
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
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.stereotype.Component;

/**
 * Rejects new transactions while this node is overloaded. Accepting every request would fill the heap with request
 * buffers, and the resulting garbage collection pauses would cost the node its leadership. Begin requests are rejected
 * first, because all others help to finish work that holds locks.
 *
 * <p>This class counts every request from the time it waits for a thread. {@link HeapBudget} decides whether the node
 * is short of heap memory, and {@link LoadShedder} whether it is short of CPU time.
 */
@Component
final class Admission implements OverloadGuard, WebServerFactoryCustomizer<TomcatServletWebServerFactory> {

    /** Shorter than the usual timeout of a health probe, which is one second or more. */
    private static final Duration PERMIT_WAIT = Duration.ofMillis(500);

    /** The reservation above which a request must leave room for smaller ones. */
    private static final long LARGE_BYTES = 1024 * 1024;

    private static final long MB = 1024 * 1024;

    static final Problem NO_MEMORY = Problem.of(
            ProblemType.OVERLOADED,
            "This node is overloaded: it has no heap memory for further requests. The request had no effect. Retry the"
                    + " same request after the Retry-After delay.");

    private static final Problem NO_GROWTH = Problem.of(
            ProblemType.OVERLOADED,
            "This node is short of heap memory, and accepts no further branches, commits or reports until open transactions"
                    + " have finished. The request had no effect. Retry the same request after the Retry-After delay.");

    private final HeapBudget budget;
    private final HeapRoom room;
    private final LoadShedder shedder;
    private final LongSupplier nanos;
    private final AtomicInteger inProgress = new AtomicInteger();
    private final Counter rejections;

    @SuppressWarnings("ThreadLocalUsage") // A JVM can run several nodes, and the value is removed after each request.
    private final ThreadLocal<Ticket> tickets = new ThreadLocal<>();

    /** The standing of the current thread's request. */
    private static final class Ticket {
        final HeapBudget.Grant grant;

        /** Whether the request belongs to the share that an overloaded node rejects. */
        final boolean expendable;

        /** The bytes that the request has reserved in addition to its permit. */
        long reserved;

        Ticket(HeapBudget.Grant grant, boolean expendable) {
            this.grant = grant;
            this.expendable = expendable;
        }
    }

    @Autowired
    Admission(AdmissionProperties properties, HeapRoom room, MeterRegistry meters) {
        this(
                properties.requests(),
                new HeapBudget(HeapShare.REQUESTS.bytes(), HeapShare.CONNECTIONS.bytes(), room, PERMIT_WAIT),
                room,
                System::nanoTime,
                meters);
    }

    Admission(int softLimit, HeapBudget budget, HeapRoom room, LongSupplier nanos, MeterRegistry meters) {
        this.budget = budget;
        this.room = room;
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
    public void customize(TomcatServletWebServerFactory factory) {
        factory.setProtocol(BudgetedProtocol.class.getName());
        factory.addProtocolHandlerCustomizers(handler -> {
            if (handler instanceof BudgetedProtocol protocol) {
                protocol.setAdmission(this);
            }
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
        HeapBudget.Grant grant = budget.acquire();
        try {
            tickets.set(new Ticket(grant, LoadShedder.drawExpendable(queued)));
            request.run();
        } finally {
            tickets.remove();
            budget.release(grant);
            inProgress.decrementAndGet();
        }
    }

    /** Returns whether the current thread's request runs in a reserved slot, where it must not wait for anything. */
    boolean lacksPermit() {
        Ticket ticket = tickets.get();
        return ticket != null && ticket.grant == HeapBudget.Grant.RESERVED_SLOT;
    }

    HeapBudget budget() {
        return budget;
    }

    /** Returns whether a request that may wait for participants leaves enough room for those that it waits for. */
    boolean mayWait() {
        return budget.allows(budget.reserved(), Use.WAITING_REQUEST);
    }

    @Override
    public void reserve(long bytes) {
        Ticket ticket = tickets.get();
        if (ticket == null || bytes == 0) {
            return;
        }
        long total = ticket.reserved + HeapBudget.roundUp(bytes);
        long limit = budget.limit(Use.LARGE_REQUEST) - HeapBudget.REQUEST_BYTES;
        if (total > limit) {
            throw RejectedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The request needs more than the " + limit / MB + " MB of heap that this node has for one request."
                            + " Send a smaller body, request fewer results, or increase the heap of every node.");
        }
        if (!budget.tryReserve(bytes, total > LARGE_BYTES ? Use.LARGE_REQUEST : Use.SHORT_REQUEST)) {
            throw new RejectedRequestException(NO_MEMORY);
        }
        ticket.reserved = total;
    }

    /** Releases what the current thread's request has reserved. Its connection may pass the permit to the next one. */
    void releaseReserved() {
        Ticket ticket = tickets.get();
        if (ticket != null && ticket.reserved > 0) {
            budget.release(ticket.reserved);
            ticket.reserved = 0;
        }
    }

    @Override
    public void admit(Growth growth) {
        if (!room.isAtMost(growth.percent())) {
            throw new RejectedRequestException(NO_GROWTH);
        }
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
        room.detectShortage(); // The leader rejects then, unless the request repeats an earlier one.
        int requests = inProgress.get();
        boolean shortOfHeap = isShortOfHeap(requests);
        if (!shortOfHeap && !shedder.shouldReject(requests, budget.granted(), isExpendable())) {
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

    /**
     * Counts the requests that wait for a permit too. The request's own body does not count, or a large batch could
     * never begin a transaction.
     */
    private boolean isShortOfHeap(int requests) {
        Ticket ticket = tickets.get();
        long queued = Math.max(0L, requests - budget.granted()) * HeapBudget.REQUEST_BYTES;
        long demand = budget.reserved() + queued - (ticket == null ? 0 : ticket.reserved);
        return !budget.allows(demand, Use.NEW_TRANSACTION);
    }

    private boolean isExpendable() {
        Ticket ticket = tickets.get();
        return ticket != null && ticket.expendable;
    }
}
