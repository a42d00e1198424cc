package io.assent.coordinator.delivery;

import io.assent.coordinator.delivery.Backlog.BranchKey;
import io.assent.coordinator.delivery.Backlog.PendingMessage;
import io.assent.coordinator.leader.Delivery.Listener;
import io.assent.coordinator.leader.Delivery.Outbound;
import io.assent.coordinator.leader.Endpoints;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.transport.RemoteText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The outgoing queue for one endpoint, shared by all groups.
 *
 * <p>Queued messages are sent as soon as a permit is available, in as few requests as the limits allow, and are retried
 * until they receive a reply.
 *
 * <p>The queue's lock is never held while encoding, sending or notifying a listener. A queue has at most one task
 * queued on the executor and at most one on the timer.
 */
final class EndpointQueue {

    private static final Logger log = LoggerFactory.getLogger(EndpointQueue.class);

    /** The number of deliveries without a reply after which a message's listener is notified of a failure. */
    private static final int MISSED_REPLY_THRESHOLD = 3;

    /** The time after which an outstanding response is reported as slow. */
    private static final long SLOW_MILLIS = 100;

    /** Limits how much a transaction grows after it was accepted, because each branch keeps its last error. */
    private static final int MAX_DESCRIBED_URL_LENGTH = 200;

    /** The heap that a request holds in the HTTP client, apart from two copies of its body. */
    private static final int REQUEST_BYTES = 32 * 1024;

    /**
     * The size of the one request that an endpoint may have in flight while the messages' share of the heap is used up.
     * Endpoints that do not respond can use it up, and must not stop the others.
     */
    private static final int GUARANTEED_BYTES = 16 * 1024;

    /** The interval at which a queue checks for room for a larger message. */
    private static final long HEAP_RETRY_MILLIS = 100;

    private final String endpoint;
    private final DeliveryContext context;
    private final Backlog backlog;
    private final RouteSelector routes;
    private final Set<Exchange> exchanges = new HashSet<>();
    private final Set<Listener> capacityListeners = Collections.newSetFromMap(new IdentityHashMap<>());
    private boolean draining;
    private boolean closed;
    private boolean waitsForHeap;
    private String lastFailure = "";
    private long idleSince;
    private @Nullable Future<?> wakeUpTask;
    private long wakeUpAt;

    /** An in-flight request. Compared by identity, since two requests can contain the same messages. */
    private static final class Exchange {
        private final Route route;
        private final List<PendingMessage> batch;
        private final boolean withHorizons;
        private final long startedAt;

        Exchange(Route route, List<PendingMessage> batch, boolean withHorizons, long startedAt) {
            this.route = route;
            this.batch = batch;
            this.withHorizons = withHorizons;
            this.startedAt = startedAt;
        }

        long heapBytes() {
            return REQUEST_BYTES
                    + 2 * batch.stream().mapToLong(PendingMessage::length).sum();
        }

        List<Message> messages() {
            return batch.stream().map(PendingMessage::message).toList();
        }
    }

    EndpointQueue(String endpoint, DeliveryContext context) {
        this.endpoint = endpoint;
        this.context = context;
        backlog = new Backlog(context.settings());
        routes = new RouteSelector(endpoint, context);
        idleSince = context.clock().getAsLong();
    }

    String endpoint() {
        return endpoint;
    }

    /** Returns the number of queued messages, excluding those in flight. */
    synchronized int queuedCount() {
        return backlog.queuedCount();
    }

    /**
     * Enqueues messages in order until the backlog is full.
     *
     * @return the number of messages accepted, or -1 if the queue is closed
     */
    int offer(List<Outbound> messages, Listener listener) {
        int accepted = 0;
        synchronized (this) {
            if (closed) {
                return -1;
            }
            long now = now();
            while (accepted < messages.size() && backlog.offer(messages.get(accepted), listener, now)) {
                accepted++;
            }
            if (accepted < messages.size()) {
                capacityListeners.add(listener);
            }
        }
        startDrain();
        return accepted;
    }

    /** Removes all messages of the listener, which receives no further notifications about them. */
    void withdraw(Listener listener) {
        synchronized (this) {
            backlog.withdraw(listener);
            exchanges.forEach(exchange -> exchange.batch.forEach(pending -> Backlog.withdraw(pending, listener)));
            capacityListeners.remove(listener);
        }
        startDrain();
    }

    /** Removes the listener's message for the branch of the given message, even if it is a newer one. */
    synchronized void withdraw(Message message, Listener listener) {
        backlog.withdraw(new BranchKey(message.transaction(), message.branch()), listener);
    }

    /**
     * Closes this queue if it is no longer needed, and returns whether it is closed.
     *
     * @param capacityNeeded whether another endpoint needs a queue, in which case this one is closed without waiting
     *     for the idle timeout if it is empty or holds only ABORTs
     */
    synchronized boolean closeIfUnused(boolean capacityNeeded) {
        boolean unused = backlog.isEmpty() && exchanges.isEmpty() && capacityListeners.isEmpty();
        boolean idleExpired = now() - idleSince >= context.settings().laneIdle().toMillis();
        boolean closable = (unused && (capacityNeeded || idleExpired))
                || (capacityNeeded && capacityListeners.isEmpty() && backlog.hasOnlyAborts());
        if (closable && !draining && exchanges.isEmpty()) {
            close();
        }
        return closed;
    }

    /** Stops sending and releases the circuits. */
    synchronized void close() {
        if (!closed) {
            closed = true;
            cancelWakeUp();
            routes.close();
        }
    }

    private long now() {
        return context.clock().getAsLong();
    }

    private void startDrain() {
        synchronized (this) {
            if (closed || draining || (backlog.isEmpty() && capacityListeners.isEmpty())) {
                return;
            }
            draining = true;
        }
        context.executor().execute(this::drain);
    }

    /** Sends all requests that can be sent now. */
    private void drain() {
        for (Exchange exchange = nextExchange(); exchange != null; exchange = nextExchange()) {
            send(exchange);
        }
        notifyCapacityListeners();
    }

    private synchronized @Nullable Exchange nextExchange() {
        long now = now();
        backlog.promoteDue(now);
        Exchange exchange = closed ? null : createExchange(now);
        if (exchange == null) {
            draining = false;
            scheduleWakeUp(now);
        } else {
            exchanges.add(exchange);
            context.heap().add(exchange.heapBytes());
        }
        return exchange;
    }

    private @Nullable Exchange createExchange(long now) {
        waitsForHeap = context.heap().isUsedUp();
        if (waitsForHeap && !exchanges.isEmpty()) {
            return null;
        }
        long size = waitsForHeap ? Math.min(GUARANTEED_BYTES, context.batchBytes()) : context.batchBytes();
        Predicate<PendingMessage> fits = pending -> !waitsForHeap || pending.length() <= GUARANTEED_BYTES;
        while (backlog.hasReady()) {
            RouteSelector.Choice choice = routes.choose(backlog, now);
            if (choice == null) {
                return null;
            }
            Route route = choice.route();
            List<PendingMessage> batch = backlog.take(route.batchLimit(), size, fits.and(choice.filter()), now);
            if (!batch.isEmpty()) {
                return new Exchange(route, batch, route.areHorizonsDue(now), now);
            }
            route.release();
            if (waitsForHeap) {
                return null;
            }
        }
        return null;
    }

    private void send(Exchange exchange) {
        Future<?> _ = sendRequest(exchange)
                .thenAccept(result -> handleResult(exchange, result))
                .whenComplete((_, error) -> {
                    if (error != null) {
                        log.error("Failed to process a response: endpoint={}", exchange.route.url(), error);
                    }
                });
    }

    private CompletableFuture<DeliveryResult> sendRequest(Exchange exchange) {
        try {
            List<String> horizons = exchange.withHorizons ? context.horizons().current() : List.of();
            return context.client().send(exchange.route.url(), exchange.messages(), horizons, now());
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(DeliveryResult.failed(
                    DeliveryResult.Result.LOST, "was not called because this coordinator is shutting down"));
        } catch (RuntimeException e) {
            log.error("Failed to send a request: endpoint={}", exchange.route.url(), e);
            return CompletableFuture.completedFuture(DeliveryResult.failed(
                    DeliveryResult.Result.LOST, "was not called; see this coordinator's log for the cause"));
        }
    }

    private void handleResult(Exchange exchange, DeliveryResult result) {
        Map<BranchKey, Reply> replies = new HashMap<>();
        result.replies()
                .forEach(reply -> replies.putIfAbsent(new BranchKey(reply.transaction(), reply.branch()), reply));
        List<Runnable> notifications = new ArrayList<>();
        long now = now();
        synchronized (this) {
            exchanges.remove(exchange);
            context.heap().remove(exchange.heapBytes());
            boolean reportable = exchange.route.recordResult(
                    result, exchange.batch.size(), exchange.withHorizons, exchange.startedAt, now);
            for (PendingMessage pending : exchange.batch) {
                Runnable notification =
                        updateBacklog(exchange.route, pending, result, replies.get(pending.branch()), now);
                if (reportable && !pending.isWithdrawn()) {
                    notifications.add(notification);
                }
            }
            idleSince = now;
        }
        context.metrics()
                .recordRequest(
                        exchange.batch.stream().map(PendingMessage::outbound).toList(),
                        result.result(),
                        now - exchange.startedAt);
        notifications.forEach(EndpointQueue::notifySafely);
        startDrain();
    }

    /** Runs a listener notification and logs any exception, so that a faulty listener cannot stop the queue. */
    static void notifySafely(Runnable notifications) {
        try {
            notifications.run();
        } catch (RuntimeException e) {
            log.error("A delivery listener failed", e);
        }
    }

    /** Updates the backlog for one message of a completed request, and returns the notification for its listener. */
    private Runnable updateBacklog(
            Route route, PendingMessage pending, DeliveryResult result, @Nullable Reply reply, long now) {
        Listener listener = pending.listener();
        Message message = pending.message();
        if (!result.isOk()) {
            backlog.requeue(pending);
            return () -> listener.failed(message, describeFailure(route, result.error(), pending.attempts()));
        }
        if (reply != null && message.acceptsReply(reply)) {
            backlog.markReplied(pending);
            return () -> listener.replied(message, reply);
        }
        backlog.scheduleResend(pending, now);
        String error = pending.missedReplies() < MISSED_REPLY_THRESHOLD || reply instanceof Reply.Expired
                ? null
                : describeMissingReply(reply, result.problemOf(message));
        String description = error == null ? null : describeFailure(route, error, pending.attempts());
        return () -> {
            if (reply != null) {
                listener.replied(message, reply);
            }
            if (description != null) {
                listener.failed(message, description);
            }
        };
    }

    private static String describeMissingReply(@Nullable Reply reply, @Nullable String problem) {
        if (problem != null) {
            return "could not process this message: " + problem;
        }
        return reply == null
                ? "returned HTTP 200 without a reply to this message; check the participant's log and its database, and"
                        + " whether a login filter has responded instead"
                : "returned HTTP 200 with a reply of the wrong type for this message";
    }

    /** Reuses an equal description, because each transaction that waits for this endpoint keeps it in the heap. */
    private synchronized String describeFailure(Route route, String error, int attempts) {
        String description = describe(route.url()) + " " + error
                + (attempts == 1 ? " (1 attempt)." : " (" + attempts + " attempts).");
        if (!description.equals(lastFailure)) {
            lastFailure = description;
        }
        return lastFailure;
    }

    private static String describe(String url) {
        return "Its endpoint " + RemoteText.abbreviate(url, MAX_DESCRIBED_URL_LENGTH);
    }

    /** Returns why the endpoint is currently failing or slow, or {@code null} if it is healthy. */
    synchronized @Nullable String describeProblem() {
        Route failing = routes.primary();
        if (failing.failures() > 0) {
            // The count covers all transactions, so it is not a number of attempts at one message.
            return describe(endpoint) + " " + failing.error() + " (consecutive failures at this endpoint: "
                    + failing.failures() + ").";
        }
        return exchanges.stream()
                .map(exchange -> now() - exchange.startedAt)
                .filter(waited -> waited >= SLOW_MILLIS)
                .max(Long::compare)
                .map(waited -> describe(endpoint) + " has not responded to a request for " + waited / 1000.0 + " s.")
                .orElse(null);
    }

    /** Returns the current status of the endpoint. */
    synchronized Endpoints.Endpoint status() {
        Route main = routes.primary();
        return new Endpoints.Endpoint(
                endpoint,
                backlog.queuedCount(),
                main.failures() > 0,
                describeProblem(),
                main.circuit().state());
    }

    private void notifyCapacityListeners() {
        List<Listener> waiters;
        synchronized (this) {
            if (capacityListeners.isEmpty() || !backlog.isHalfEmpty()) {
                return;
            }
            waiters = List.copyOf(capacityListeners);
            capacityListeners.clear();
        }
        waiters.forEach(listener -> notifySafely(() -> listener.laneFree(endpoint)));
    }

    /** Schedules a drain for the next time at which a delay expires. A completed request triggers its own. */
    private void scheduleWakeUp(long now) {
        Long next = backlog.nextResendAt();
        long at = next == null ? Long.MAX_VALUE : next;
        if (backlog.hasReady()) {
            at = Math.min(at, routes.nextAvailableAt(now, backlog.hasPrepare()));
            at = waitsForHeap ? Math.min(at, now + HEAP_RETRY_MILLIS) : at;
        }
        boolean alreadyScheduled = wakeUpTask != null && wakeUpAt <= at;
        if (closed || alreadyScheduled || at == Long.MAX_VALUE) {
            return;
        }
        cancelWakeUp();
        wakeUpAt = at;
        long scheduledAt = at;
        wakeUpTask = context.timer().schedule(() -> wakeUp(scheduledAt), Math.max(1, at - now), TimeUnit.MILLISECONDS);
    }

    private void wakeUp(long scheduledAt) {
        synchronized (this) {
            if (wakeUpAt == scheduledAt) {
                wakeUpTask = null;
            }
        }
        startDrain();
    }

    private void cancelWakeUp() {
        if (wakeUpTask != null) {
            wakeUpTask.cancel(false);
            wakeUpTask = null;
        }
    }
}
