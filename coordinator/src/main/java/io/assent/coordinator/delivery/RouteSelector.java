package io.assent.coordinator.delivery;

import io.assent.coordinator.delivery.Backlog.PendingMessage;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects the route for an endpoint queue's requests. This is the endpoint itself or, while that refuses connections,
 * the fallback endpoints of second-phase messages.
 *
 * <p>Not thread-safe. Guarded by the lock of its endpoint queue.
 */
final class RouteSelector {

    /** The limit on fallbacks in use at once, beyond which they take turns. An endpoint normally has only one. */
    private static final int MAX_FALLBACKS = 4;

    private final DeliveryContext context;
    private final Route primary;
    private final Map<String, Route> fallbacks = new HashMap<>();

    /**
     * A route with permission for one request.
     *
     * @param filter selects the messages that may be sent on it
     */
    record Choice(Route route, Predicate<PendingMessage> filter) {}

    RouteSelector(String endpoint, DeliveryContext context) {
        this.context = context;
        primary = createRoute(endpoint);
    }

    /** Returns the route to the endpoint itself. */
    Route primary() {
        return primary;
    }

    private Route createRoute(String url) {
        return new Route(url, context.circuits().acquire(url), context.settings(), context.random());
    }

    /** Opens a route for some of the ready messages, or returns {@code null} if none is available now. */
    @Nullable
    Choice choose(Backlog backlog, long now) {
        Choice fallback = primary.needsFallback() ? chooseFallback(backlog, now) : null;
        if (fallback != null) {
            return fallback;
        }
        // Keep retrying the endpoint itself, because it may have recovered and the fallback may be down.
        return primary.tryAcquire(now, backlog.hasPrepare()) ? new Choice(primary, pending -> true) : null;
    }

    private @Nullable Choice chooseFallback(Backlog backlog, long now) {
        Map<String, Boolean> tried = new HashMap<>();
        for (PendingMessage pending : backlog.ready()) {
            String url = pending.fallback();
            if (url == null || url.equals(primary.url()) || tried.put(url, true) != null) {
                continue;
            }
            Route route = fallback(url);
            if (route != null && route.tryAcquire(now, false)) {
                return new Choice(route, other -> url.equals(other.fallback()));
            }
        }
        return null;
    }

    private @Nullable Route fallback(String url) {
        Route existing = fallbacks.get(url);
        if (existing != null) {
            return existing;
        }
        if (fallbacks.size() >= MAX_FALLBACKS) {
            Route idle = fallbacks.values().stream()
                    .filter(Route::isIdle)
                    .findFirst()
                    .orElse(null);
            if (idle == null) {
                return null;
            }
            fallbacks.remove(idle.url());
            context.circuits().release(idle.circuit());
        }
        Route route = createRoute(url);
        fallbacks.put(url, route);
        return route;
    }

    /**
     * Returns the next time at which a route's delay expires.
     *
     * @return a time after {@code now}, or {@link Long#MAX_VALUE} if only a completed request can allow another attempt
     */
    long nextAvailableAt(long now, boolean prepareQueued) {
        long next = primary.availableAt(prepareQueued);
        long earliest = next > now ? next : Long.MAX_VALUE;
        if (primary.needsFallback()) {
            for (Route route : fallbacks.values()) {
                long availableAt = route.availableAt(false);
                earliest = availableAt > now ? Math.min(earliest, availableAt) : earliest;
            }
        }
        return earliest;
    }

    void close() {
        context.circuits().release(primary.circuit());
        fallbacks.values().forEach(route -> context.circuits().release(route.circuit()));
        fallbacks.clear();
    }
}
