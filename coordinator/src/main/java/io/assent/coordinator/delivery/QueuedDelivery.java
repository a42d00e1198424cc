package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.Delivery;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Delivers messages through one {@link EndpointQueue} per endpoint. A queue is created on first use and closed when it
 * has been idle for a while.
 *
 * <p>The number of queues is limited. When all are in use, further endpoints wait until one becomes free.
 */
public final class QueuedDelivery implements Delivery, AutoCloseable {

    private static final long SWEEP_MILLIS = 1_000;

    private final DeliveryContext context;
    private final ConnectionProbes probes;
    private final int capacity;
    private final Map<String, EndpointQueue> queues = new ConcurrentHashMap<>();

    /**
     * The endpoints that are waiting for a queue, with the listeners to notify. The size is bounded by the groups'
     * pending messages, because an endpoint is listed only if a group has messages for it.
     */
    private final Map<String, Set<Listener>> waitingEndpoints = new LinkedHashMap<>();

    private final Future<?> sweepTask;
    private boolean closed;

    /** Creates an instance that takes ownership of the context's executors and shuts them down on close. */
    QueuedDelivery(DeliveryContext context, ConnectionProbes probes) {
        this.context = context;
        this.probes = probes;
        capacity = context.settings().lanes();
        context.metrics().registerQueueGauge(this::queuedCount);
        sweepTask = context.timer()
                .scheduleWithFixedDelay(
                        () -> context.executor().execute(this::sweep),
                        SWEEP_MILLIS,
                        SWEEP_MILLIS,
                        TimeUnit.MILLISECONDS);
    }

    @Override
    public int offer(String endpoint, List<Outbound> messages, Listener listener) {
        int accepted = messages.isEmpty() ? 0 : -1;
        while (accepted < 0) {
            EndpointQueue queue = queueFor(endpoint, listener);
            // The queue can be closed between lookup and use. The next iteration then gets a new queue, or none.
            accepted = queue == null ? 0 : queue.offer(messages, listener);
        }
        return accepted;
    }

    @Override
    public void tell(Outbound outbound, Listener listener) {
        EndpointQueue queue = queueFor(outbound.to().endpoint(), null);
        if (queue != null) {
            queue.offer(List.of(outbound), listener);
        }
    }

    @Override
    public CompletableFuture<List<Reply>> inquire(Address to, List<Message> inquiries) {
        String fallback = to.fallbackEndpoint();
        return sendOnce(to.endpoint(), inquiries)
                .thenCompose(result -> result.isOk() || fallback == null
                        ? CompletableFuture.completedFuture(result)
                        : sendOnce(fallback, inquiries))
                .thenApply(DeliveryResult::replies);
    }

    /** An inquiry has no deadline, so the time does not matter. */
    private CompletableFuture<DeliveryResult> sendOnce(String endpoint, List<Message> inquiries) {
        return context.client().send(endpoint, inquiries, List.of(), 0);
    }

    private @Nullable EndpointQueue queueFor(String endpoint, @Nullable Listener waiter) {
        EndpointQueue existing = queues.get(endpoint);
        return existing != null ? existing : createQueue(endpoint, waiter);
    }

    /**
     * Creates a queue, or returns {@code null} if there is no capacity or this instance is closed.
     *
     * @param waiter the listener to notify when capacity becomes available, or {@code null}
     */
    private synchronized @Nullable EndpointQueue createQueue(String endpoint, @Nullable Listener waiter) {
        EndpointQueue existing = queues.get(endpoint);
        if (existing != null) {
            return existing;
        }
        if (closed) {
            return null;
        }
        if (queues.size() >= capacity && !evictOne()) {
            if (waiter != null) {
                waitingEndpoints
                        .computeIfAbsent(endpoint, name -> Collections.newSetFromMap(new IdentityHashMap<>()))
                        .add(waiter);
            }
            return null;
        }
        EndpointQueue queue = new EndpointQueue(endpoint, context);
        queues.put(endpoint, queue);
        return queue;
    }

    private boolean evictOne() {
        return queues.values().stream().anyMatch(queue -> removeIfUnused(queue, true));
    }

    private boolean removeIfUnused(EndpointQueue queue, boolean capacityNeeded) {
        boolean removed = queue.closeIfUnused(capacityNeeded);
        if (removed) {
            queues.remove(queue.endpoint(), queue);
        }
        return removed;
    }

    /** Closes idle queues and offers the free capacity to waiting endpoints. */
    private void sweep() {
        queues.values().forEach(queue -> removeIfUnused(queue, false));
        takeAdmissible()
                .forEach((endpoint, listeners) ->
                        listeners.forEach(listener -> EndpointQueue.notifySafely(() -> listener.laneFree(endpoint))));
    }

    private synchronized Map<String, Set<Listener>> takeAdmissible() {
        Map<String, Set<Listener>> next = new LinkedHashMap<>();
        while (!waitingEndpoints.isEmpty() && (queues.size() + next.size() < capacity || evictOne())) {
            Map.Entry<String, Set<Listener>> oldest =
                    waitingEndpoints.entrySet().iterator().next();
            next.put(oldest.getKey(), oldest.getValue());
            waitingEndpoints.remove(oldest.getKey());
        }
        return next;
    }

    @Override
    public void withdraw(Listener listener) {
        synchronized (this) {
            waitingEndpoints.values().forEach(listeners -> listeners.remove(listener));
            waitingEndpoints.values().removeIf(Set::isEmpty);
        }
        queues.values().forEach(queue -> queue.withdraw(listener));
    }

    @Override
    public void withdraw(String endpoint, Message message, Listener listener) {
        EndpointQueue queue = queues.get(endpoint);
        if (queue != null) {
            queue.withdraw(message, listener);
        }
    }

    @Override
    public @Nullable String problemOf(String endpoint) {
        EndpointQueue queue = queues.get(endpoint);
        if (queue != null) {
            return queue.describeProblem();
        }
        synchronized (this) {
            return waitingEndpoints.containsKey(endpoint) ? describeWaitForQueue(endpoint) : null;
        }
    }

    @Override
    public @Nullable String probe(String endpoint) {
        return probes.probe(endpoint);
    }

    private String describeWaitForQueue(String endpoint) {
        return "Its endpoint " + endpoint + " is waiting for a delivery queue because all " + capacity
                + " are in use (assent.delivery.lanes).";
    }

    @Override
    public List<Endpoint> endpoints() {
        List<Endpoint> all =
                queues.values().stream().map(EndpointQueue::status).collect(Collectors.toCollection(ArrayList::new));
        synchronized (this) {
            waitingEndpoints
                    .keySet()
                    .forEach(url -> all.add(new Endpoint(url, 0, false, describeWaitForQueue(url), Breaker.CLOSED)));
        }
        return all;
    }

    /** Returns the number of messages queued in all queues. */
    int queuedCount() {
        return queues.values().stream().mapToInt(EndpointQueue::queuedCount).sum();
    }

    /** Returns the number of queues. */
    int size() {
        return queues.size();
    }

    /** Stops accepting and sending messages. Requests in flight may or may not have been delivered. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            waitingEndpoints.clear();
        }
        sweepTask.cancel(false);
        probes.close();
        queues.values().forEach(EndpointQueue::close);
        queues.clear();
        context.timer().shutdownNow();
        context.client().close();
        context.executor().shutdownNow();
    }
}
