package io.assent.coordinator.delivery;

import io.assent.coordinator.delivery.Backlog.Pending;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects the route for a lane's requests. This is the endpoint itself or, while that refuses connections, the fallback
 * endpoints of second-phase messages.
 *
 * <p>Not thread-safe. Guarded by the lock of its lane.
 */
final class Routes {

    /** The limit on fallbacks in use at once, beyond which they take turns. An endpoint normally has only one. */
    private static final int MAX_FALLBACKS = 4;

    private final LaneContext context;
    private final Route main;
    private final Map<String, Route> fallbacks = new HashMap<>();

    /**
     * A route with permission for one request.
     *
     * @param wanted selects the messages that may be sent on it
     */
    record Choice(Route route, Predicate<Pending> wanted) {}

    Routes(String endpoint, LaneContext context) {
        this.context = context;
        main = route(endpoint);
    }

    /** Returns the route to the endpoint itself. */
    Route main() {
        return main;
    }

    private Route route(String url) {
        return new Route(url, context.circuits().acquire(url), context.settings(), context.random());
    }

    /** Opens a route for some of the ready messages, or returns {@code null} if none is available now. */
    @Nullable
    Choice choose(Backlog backlog, long now) {
        Choice fallback = main.isRefusing() ? chooseFallback(backlog, now) : null;
        if (fallback != null) {
            return fallback;
        }
        // Keep retrying the endpoint itself, because it may have recovered and the fallback may be down.
        return main.open(now, backlog.hasPrepare()) ? new Choice(main, pending -> true) : null;
    }

    private @Nullable Choice chooseFallback(Backlog backlog, long now) {
        Map<String, Boolean> tried = new HashMap<>();
        for (Pending pending : backlog.ready()) {
            String url = pending.fallback();
            if (url == null || url.equals(main.url()) || tried.put(url, true) != null) {
                continue;
            }
            Route route = fallback(url);
            if (route != null && route.open(now, false)) {
                return new Choice(route, other -> url.equals(other.fallback()));
            }
        }
        return null;
    }

    private @Nullable Route fallback(String url) {
        Route known = fallbacks.get(url);
        if (known != null) {
            return known;
        }
        if (fallbacks.size() >= MAX_FALLBACKS) {
            Route spare = fallbacks.values().stream()
                    .filter(Route::isIdle)
                    .findFirst()
                    .orElse(null);
            if (spare == null) {
                return null;
            }
            fallbacks.remove(spare.url());
            context.circuits().release(spare.circuit());
        }
        Route route = route(url);
        fallbacks.put(url, route);
        return route;
    }

    /**
     * Returns the next time at which a route's delay expires.
     *
     * @return a time after {@code now}, or {@link Long#MAX_VALUE} if only a completed request can allow another attempt
     */
    long nextOpening(long now, boolean prepareWaits) {
        long next = main.opensAt(prepareWaits);
        long earliest = next > now ? next : Long.MAX_VALUE;
        if (main.isRefusing()) {
            for (Route route : fallbacks.values()) {
                long opening = route.opensAt(false);
                earliest = opening > now ? Math.min(earliest, opening) : earliest;
            }
        }
        return earliest;
    }

    void close() {
        context.circuits().release(main.circuit());
        fallbacks.values().forEach(route -> context.circuits().release(route.circuit()));
        fallbacks.clear();
    }
}
