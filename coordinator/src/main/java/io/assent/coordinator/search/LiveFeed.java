package io.assent.coordinator.search;

import io.assent.coordinator.leader.HeapShare;
import io.assent.coordinator.leader.LiveEvents;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.leader.TransactionSize;
import io.assent.coordinator.rest.Views;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.EventView;
import io.assent.protocol.api.LiveEventView;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Distributes the events of the groups that this node leads to local subscribers. Thread-safe. */
@Component
final class LiveFeed implements LiveEvents {

    private static final int MAX_WATCHERS = 16;

    /**
     * The buffer size per subscriber, about one second of events in a busy cluster. A subscriber that falls further
     * behind is disconnected, so that it never blocks the publisher.
     */
    private static final int BUFFER_SIZE = 10_000;

    /** The heap that a waiting event takes, apart from its text. */
    private static final int EVENT_BYTES = 100;

    private final long maxBytes = HeapShare.EVENTS.bytes();
    private final String node;
    private final List<Watcher> watchers = new CopyOnWriteArrayList<>();
    private volatile boolean shuttingDown;

    LiveFeed(ClusterLayout layout) {
        this.node = layout.self().id();
    }

    @Override
    public boolean isHeard() {
        return !watchers.isEmpty();
    }

    @Override
    public void add(Transaction transaction, List<Timeline.Event> events) {
        for (Watcher watcher : watchers) {
            if (watcher.criteria.match(transaction)) {
                events.forEach(event -> offer(
                        watcher, transaction.id(), transaction.description().name(), event));
            }
        }
    }

    /** A waiting event must not refer to its transaction, which would stay in the heap with all its branches. */
    private void offer(Watcher watcher, TransactionId id, @Nullable String name, Timeline.Event event) {
        watcher.offer(
                () -> Views.json(view(id, name, event)), TransactionSize.of(name) + TransactionSize.of(event.detail()));
    }

    private LiveEventView view(TransactionId id, @Nullable String name, Timeline.Event event) {
        EventView it = Views.of(event, node);
        return new LiveEventView(id.toString(), name, it.at(), node, it.type(), it.branch(), it.detail());
    }

    /**
     * Opens a subscription, which the caller must close.
     *
     * @throws RejectedRequestException if the maximum number of subscribers has been reached
     */
    synchronized Watcher watch(SearchCriteria criteria) {
        if (watchers.size() >= MAX_WATCHERS) {
            throw RejectedRequestException.of(
                    ProblemType.OVERLOADED,
                    "This node already serves the maximum of " + MAX_WATCHERS
                            + " event streams. Retry after the Retry-After delay, or use another node.");
        }
        Watcher watcher = new Watcher(criteria);
        watchers.add(watcher);
        return watcher;
    }

    /** Ends all subscriptions at shutdown. The web server waits for active requests, and these would never finish. */
    @EventListener(ContextClosedEvent.class)
    void end() {
        shuttingDown = true;
    }

    private record Waiting(Supplier<String> json, int bytes) {}

    /** A subscription and its undelivered events. Events are serialized to JSON on the subscriber's own thread. */
    final class Watcher implements AutoCloseable {

        private final SearchCriteria criteria;
        private final BlockingQueue<Waiting> waiting = new ArrayBlockingQueue<>(BUFFER_SIZE);
        private final AtomicLong bytes = new AtomicLong();
        private volatile boolean behind;
        private volatile boolean closed;

        private Watcher(SearchCriteria criteria) {
            this.criteria = criteria;
        }

        /** Adds an event, unless this subscriber has filled its buffer or its part of the streams' share of the heap. */
        void offer(Supplier<String> json, int textBytes) {
            Waiting event = new Waiting(json, EVENT_BYTES + textBytes);
            if (!behind && (bytes.addAndGet(event.bytes()) * watchers.size() > maxBytes || !waiting.offer(event))) {
                behind = true;
            }
        }

        /** Returns the next event, or null if none arrives within the timeout. */
        @Nullable
        String next(Duration timeout) throws InterruptedException {
            Waiting event = waiting.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
            if (event == null) {
                return null;
            }
            bytes.addAndGet(-event.bytes());
            return event.json().get();
        }

        /** Returns whether events have been dropped and {@link #next} has returned all those before the gap. */
        boolean isBehind() {
            return behind && waiting.isEmpty();
        }

        boolean isOpen() {
            return !closed && !shuttingDown;
        }

        @Override
        public void close() {
            closed = true;
            watchers.remove(this);
        }
    }
}
