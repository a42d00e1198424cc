package io.assent.protocol.simulation;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulates two HTTP gateways for each calling service. They are reconfigured at random times, and a configuration may
 * drop the branch header from responses. They can also replay the last response on a path.
 */
final class Gateways {

    private static final int SERVICES = 2;
    private static final int GATEWAYS_PER_SERVICE = 2;

    private final Simulation world;
    private final Scheduler scheduler;
    private final boolean present;
    private final Map<String, Exchange.Received> stored = new TreeMap<>();
    private final boolean[] drops = new boolean[SERVICES * GATEWAYS_PER_SERVICE];

    Gateways(Simulation world) {
        this.world = world;
        scheduler = world.scheduler();
        present = world.config().faults().http().gateways();
        if (present) {
            configure();
        }
    }

    private void configure() {
        for (int i = 0; i < drops.length; i++) {
            drops[i] = scheduler.chance(world.config().faults().http().headless());
        }
        scheduler.after(scheduler.between(300, 4_000), "configure gateways", this::configure);
    }

    /** Converts a network address to a service index. Services have the highest addresses. */
    private int service(int place) {
        return world.places() - 1 - place;
    }

    private static String path(ParticipantProcess process, Call call) {
        return (call.effect() == null ? "GET " : "POST ") + process.participant();
    }

    /** Randomly returns the other service as an intermediary, or null for a direct call. */
    @Nullable
    Intermediary between(int place) {
        boolean indirect = !world.isHealed()
                && scheduler.chance(world.config().faults().http().indirect());
        return indirect ? new Intermediary(world, world.places() - 1 - (1 - service(place))) : null;
    }

    /** Randomly decides whether headers are applied to another call. */
    boolean misapplies() {
        return !world.isHealed()
                && scheduler.chance(world.config().faults().http().misapplied());
    }

    /** Stores a successful response that reports a branch. */
    void store(Call call, Exchange.Received received) {
        if (received.response().good() && received.response().work() != null) {
            stored.put(path(received.from(), call), received);
        }
    }

    /** Randomly returns the stored response of another transaction, or null to forward the call. */
    Exchange.@Nullable Received replay(ParticipantProcess process, Call call) {
        Exchange.Received earlier = stored.get(path(process, call));
        return earlier != null && !earlier.transaction().equals(call.transaction()) && misapplies() ? earlier : null;
    }

    /** Passes a response through one of the service's two gateways. */
    Call.Response passed(int place, Call.Response response) {
        boolean drops = present
                && !world.isHealed()
                && response.good()
                && this.drops[service(place) * GATEWAYS_PER_SERVICE + scheduler.below(GATEWAYS_PER_SERVICE)];
        if (!drops) {
            return response;
        }
        world.trace().moment("a gateway dropped the field that names a branch");
        return response.withoutHeader();
    }
}
