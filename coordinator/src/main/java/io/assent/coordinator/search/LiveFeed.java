package io.assent.coordinator.search;

import io.assent.coordinator.leader.LiveEvents;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.rest.Views;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.EventView;
import io.assent.protocol.api.LiveEventView;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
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
                events.forEach(event -> watcher.offer(() -> Views.json(view(transaction, event))));
            }
        }
    }

    private LiveEventView view(Transaction transaction, Timeline.Event event) {
        EventView it = Views.of(event, node);
        String name = transaction.description().name();
        return new LiveEventView(transaction.id().toString(), name, it.at(), node, it.type(), it.branch(), it.detail());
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

    /** A subscription and its undelivered events. Events are serialized to JSON on the subscriber's own thread. */
    final class Watcher implements AutoCloseable {

        private final SearchCriteria criteria;
        private final BlockingQueue<Supplier<String>> waiting = new ArrayBlockingQueue<>(BUFFER_SIZE);
        private volatile boolean behind;
        private volatile boolean closed;

        private Watcher(SearchCriteria criteria) {
            this.criteria = criteria;
        }

        void offer(Supplier<String> json) {
            if (!behind && !waiting.offer(json)) {
                behind = true;
            }
        }

        /** Returns the next event, or null if none arrives within the timeout. */
        @Nullable
        String next(Duration timeout) throws InterruptedException {
            Supplier<String> json = waiting.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return json == null ? null : json.get();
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
