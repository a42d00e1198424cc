package io.assent.coordinator.delivery;

import io.assent.coordinator.delivery.Backlog.BranchKey;
import io.assent.coordinator.delivery.Backlog.Pending;
import io.assent.coordinator.leader.Delivery.Listener;
import io.assent.coordinator.leader.Delivery.Outbound;
import io.assent.coordinator.leader.Endpoints;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The outgoing queue for one endpoint, shared by all groups.
 *
 * <p>Queued messages are sent as soon as a permit is available, in as few requests as the limits allow, and are retried
 * until they are answered. Messages are held back briefly for batching only while another request is in flight.
 *
 * <p>The lane's lock is never held while encoding, sending or notifying a listener. A lane has at most one task queued
 * on the executor and at most one on the timer.
 */
final class Lane {

    private static final Logger log = LoggerFactory.getLogger(Lane.class);

    /** The number of unanswered deliveries of a message after which its listener is notified of a failure. */
    private static final int PATIENCE = 3;

    /** The time after which an outstanding response is reported as slow. */
    private static final long SLOW_MILLIS = 100;

    /**
     * The maximum time to collect messages while an earlier request is in flight, since each request has a fixed cost.
     */
    private static final long COLLECTING_MILLIS = 2;

    private final String endpoint;
    private final LaneContext context;
    private final Backlog backlog;
    private final Routes routes;
    private final Set<Exchange> exchanges = new HashSet<>();
    private final Set<Listener> behind = Collections.newSetFromMap(new IdentityHashMap<>());
    private boolean pumping;
    private boolean closed;
    private long idleSince;
    private long collectsUntil;
    private @Nullable Future<?> awakening;
    private long awakensAt;

    /** An in-flight request. Compared by identity, since two requests can carry the same messages. */
    private static final class Exchange {
        private final Route route;
        private final List<Pending> load;
        private final boolean withHorizons;
        private final long startedAt;

        Exchange(Route route, List<Pending> load, boolean withHorizons, long startedAt) {
            this.route = route;
            this.load = load;
            this.withHorizons = withHorizons;
            this.startedAt = startedAt;
        }

        List<Message> messages() {
            return load.stream().map(Pending::message).toList();
        }
    }

    Lane(String endpoint, LaneContext context) {
        this.endpoint = endpoint;
        this.context = context;
        backlog = new Backlog(context.settings());
        routes = new Routes(endpoint, context);
        idleSince = context.clock().getAsLong();
    }

    String endpoint() {
        return endpoint;
    }

    /** Returns the number of queued messages, excluding those in flight. */
    synchronized int waiting() {
        return backlog.waiting();
    }

    /**
     * Enqueues messages in order until the backlog is full.
     *
     * @return the number of messages accepted, or -1 if the lane is closed
     */
    int offer(List<Outbound> messages, Listener listener) {
        int taken = 0;
        synchronized (this) {
            if (closed) {
                return -1;
            }
            long now = now();
            while (taken < messages.size() && backlog.offer(messages.get(taken), listener, now)) {
                taken++;
            }
            if (taken < messages.size()) {
                behind.add(listener);
            }
        }
        startPump();
        return taken;
    }

    /** Removes all messages of the listener, which receives no further notifications about them. */
    void withdraw(Listener listener) {
        synchronized (this) {
            backlog.withdraw(listener);
            exchanges.forEach(exchange -> exchange.load.forEach(pending -> Backlog.withdraw(pending, listener)));
            behind.remove(listener);
        }
        startPump();
    }

    /** Removes the listener's message for the branch of the given message, even if it is a newer one. */
    synchronized void withdraw(Message message, Listener listener) {
        backlog.withdraw(new BranchKey(message.transaction(), message.branch()), listener);
    }

    /**
     * Closes this lane if it is no longer needed, and returns whether it is closed.
     *
     * @param inNeed whether another endpoint needs a lane, in which case this one is closed without waiting for the
     *     idle timeout if it is empty or holds only ABORTs
     */
    synchronized boolean retire(boolean inNeed) {
        boolean unused = backlog.isEmpty() && exchanges.isEmpty() && behind.isEmpty();
        boolean rested = now() - idleSince >= context.settings().laneIdle().toMillis();
        boolean spared = unused && (inNeed || rested) || inNeed && behind.isEmpty() && backlog.hasOnlyAborts();
        if (spared && !pumping && exchanges.isEmpty()) {
            close();
        }
        return closed;
    }

    /** Stops sending and releases the circuits. */
    synchronized void close() {
        if (!closed) {
            closed = true;
            cancelAwakening();
            routes.close();
        }
    }

    private long now() {
        return context.clock().getAsLong();
    }

    private void startPump() {
        synchronized (this) {
            if (closed || pumping) {
                return;
            }
            pumping = true;
        }
        context.executor().execute(this::pump);
    }

    /** Sends all requests that can be sent now. */
    private void pump() {
        for (Exchange exchange = nextExchange(); exchange != null; exchange = nextExchange()) {
            send(exchange);
        }
        tellOfRoom();
    }

    private synchronized @Nullable Exchange nextExchange() {
        long now = now();
        backlog.awaken(now);
        Exchange exchange = closed || isCollecting(now) ? null : load(now);
        if (exchange == null) {
            pumping = false;
            planAwakening(now);
        } else {
            exchanges.add(exchange);
            collectsUntil = now + COLLECTING_MILLIS;
        }
        return exchange;
    }

    private boolean isCollecting(long now) {
        return !exchanges.isEmpty() && now < collectsUntil;
    }

    private @Nullable Exchange load(long now) {
        while (backlog.isReady()) {
            Routes.Choice choice = routes.choose(backlog, now);
            if (choice == null) {
                return null;
            }
            Route route = choice.route();
            List<Pending> load = backlog.take(route.batchLimit(), context.batchBytes(), choice.wanted(), now);
            if (!load.isEmpty()) {
                return new Exchange(route, load, route.areHorizonsDue(now), now);
            }
            route.unopen();
        }
        return null;
    }

    private void send(Exchange exchange) {
        Future<?> unused = request(exchange)
                .thenAccept(answer -> arrived(exchange, answer))
                .whenComplete((nothing, error) -> {
                    if (error != null) {
                        log.error("Failed to process a response: endpoint={}", exchange.route.url(), error);
                    }
                });
    }

    private CompletableFuture<DeliveryResult> request(Exchange exchange) {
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

    private void arrived(Exchange exchange, DeliveryResult answer) {
        Map<BranchKey, Reply> replies = new HashMap<>();
        answer.replies()
                .forEach(reply -> replies.putIfAbsent(new BranchKey(reply.transaction(), reply.branch()), reply));
        List<Runnable> news = new ArrayList<>();
        long now = now();
        synchronized (this) {
            exchanges.remove(exchange);
            boolean counts = exchange.route.returned(
                    answer, exchange.load.size(), exchange.withHorizons, exchange.startedAt, now);
            for (Pending pending : exchange.load) {
                Runnable told = settle(exchange.route, pending, answer, replies.get(pending.branch()), now);
                if (counts && !pending.isWithdrawn()) {
                    news.add(told);
                }
            }
            idleSince = now;
        }
        context.metrics()
                .count(
                        exchange.load.stream().map(Pending::outbound).toList(),
                        answer.result(),
                        now - exchange.startedAt);
        news.forEach(Lane::tell);
        startPump();
    }

    /** Runs a listener notification and logs any exception, so that a faulty listener cannot stop the lane. */
    static void tell(Runnable news) {
        try {
            news.run();
        } catch (RuntimeException e) {
            log.error("A delivery listener failed", e);
        }
    }

    /** Updates the backlog for one message of a completed request, and returns the notification for its listener. */
    private Runnable settle(Route route, Pending pending, DeliveryResult answer, @Nullable Reply reply, long now) {
        Listener listener = pending.listener();
        Message message = pending.message();
        if (!answer.isOk()) {
            backlog.undelivered(pending);
            return () -> listener.failed(message, told(route, answer.error(), pending.tries()));
        }
        if (reply != null && message.isAnsweredBy(reply)) {
            backlog.answered(pending);
            return () -> listener.replied(message, reply);
        }
        backlog.unanswered(pending, now);
        String error = pending.unanswered() < PATIENCE || reply instanceof Reply.Expired ? null : unanswered(reply);
        String said = error == null ? null : told(route, error, pending.tries());
        return () -> {
            if (reply != null) {
                listener.replied(message, reply);
            }
            if (said != null) {
                listener.failed(message, said);
            }
        };
    }

    private static String unanswered(@Nullable Reply reply) {
        return reply == null
                ? "returned HTTP 200 without a reply to this message"
                : "returned HTTP 200 with a reply of the wrong type for this message";
    }

    private static String told(Route route, String error, int tries) {
        return "Its endpoint " + route.url() + " " + error
                + (tries == 1 ? " (1 attempt)." : " (" + tries + " attempts).");
    }

    /** Returns why the endpoint is currently failing or slow, or {@code null} if it is healthy. */
    synchronized @Nullable String obstacle() {
        Route failing = routes.main();
        if (failing.failures() > 0) {
            return told(failing, failing.error(), failing.failures());
        }
        return exchanges.stream()
                .map(exchange -> now() - exchange.startedAt)
                .filter(waited -> waited >= SLOW_MILLIS)
                .max(Long::compare)
                .map(waited ->
                        "Its endpoint " + endpoint + " has not responded to a request for " + waited / 1000.0 + " s.")
                .orElse(null);
    }

    /** Returns the current status of the endpoint. */
    synchronized Endpoints.Endpoint show() {
        Route main = routes.main();
        return new Endpoints.Endpoint(
                endpoint,
                backlog.waiting(),
                main.failures() > 0,
                obstacle(),
                main.circuit().state());
    }

    private void tellOfRoom() {
        List<Listener> waiters;
        synchronized (this) {
            if (behind.isEmpty() || !backlog.isHalfEmpty()) {
                return;
            }
            waiters = List.copyOf(behind);
            behind.clear();
        }
        waiters.forEach(listener -> tell(() -> listener.laneFree(endpoint)));
    }

    /** Schedules a pump for the next time at which a delay expires. A completed request always triggers one itself. */
    private void planAwakening(long now) {
        Long next = backlog.nextAwakening();
        long at = next == null ? Long.MAX_VALUE : next;
        if (backlog.isReady()) {
            at = isCollecting(now) ? collectsUntil : Math.min(at, routes.nextOpening(now, backlog.hasPrepare()));
        }
        boolean planned = awakening != null && awakensAt <= at;
        if (closed || planned || at == Long.MAX_VALUE) {
            return;
        }
        cancelAwakening();
        awakensAt = at;
        long moment = at;
        awakening = context.timer().schedule(() -> awaken(moment), Math.max(1, at - now), TimeUnit.MILLISECONDS);
    }

    private void awaken(long moment) {
        synchronized (this) {
            if (awakensAt == moment) {
                awakening = null;
            }
        }
        startPump();
    }

    private void cancelAwakening() {
        if (awakening != null) {
            awakening.cancel(false);
            awakening = null;
        }
    }
}
