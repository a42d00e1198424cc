package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.Delivery;
import io.assent.protocol.message.Message;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Delivers messages through one {@link Lane} per endpoint. A lane is created on first use and closed when it has been
 * idle for a while.
 *
 * <p>The number of lanes is limited. When all are in use, further endpoints wait until one becomes free.
 */
public final class Lanes implements Delivery, AutoCloseable {

    private static final long SWEEP_MILLIS = 1_000;

    private final LaneContext context;
    private final int capacity;
    private final Map<String, Lane> lanes = new ConcurrentHashMap<>();

    /**
     * The endpoints that are waiting for a lane, with the listeners to notify. The size is bounded by the groups'
     * pending messages, because an endpoint is here only if a group has messages for it.
     */
    private final Map<String, Set<Listener>> waiting = new LinkedHashMap<>();

    private final Future<?> sweeping;
    private boolean closed;

    /** Creates an instance that takes ownership of the context's executors and shuts them down on close. */
    Lanes(LaneContext context) {
        this.context = context;
        capacity = context.settings().lanes();
        context.metrics().showQueue(this::messagesWaiting);
        sweeping = context.timer()
                .scheduleWithFixedDelay(
                        () -> context.executor().execute(this::sweep),
                        SWEEP_MILLIS,
                        SWEEP_MILLIS,
                        TimeUnit.MILLISECONDS);
    }

    @Override
    public int offer(String endpoint, List<Outbound> messages, Listener listener) {
        int taken = messages.isEmpty() ? 0 : -1;
        while (taken < 0) {
            Lane lane = laneOf(endpoint, listener);
            // The lane can be closed between lookup and use. The next iteration then gets a new lane, or none.
            taken = lane == null ? 0 : lane.offer(messages, listener);
        }
        return taken;
    }

    @Override
    public void tell(Outbound outbound, Listener listener) {
        Lane lane = laneOf(outbound.to().endpoint(), null);
        if (lane != null) {
            lane.offer(List.of(outbound), listener);
        }
    }

    private @Nullable Lane laneOf(String endpoint, @Nullable Listener waiter) {
        Lane known = lanes.get(endpoint);
        return known != null ? known : newLane(endpoint, waiter);
    }

    /**
     * Creates a lane, or returns {@code null} if there is no capacity or this instance is closed.
     *
     * @param waiter the listener to notify when capacity becomes available, or {@code null}
     */
    private synchronized @Nullable Lane newLane(String endpoint, @Nullable Listener waiter) {
        Lane known = lanes.get(endpoint);
        if (known != null) {
            return known;
        }
        if (closed) {
            return null;
        }
        if (lanes.size() >= capacity && !makeRoom()) {
            if (waiter != null) {
                waiting.computeIfAbsent(endpoint, name -> Collections.newSetFromMap(new IdentityHashMap<>()))
                        .add(waiter);
            }
            return null;
        }
        Lane lane = new Lane(endpoint, context);
        lanes.put(endpoint, lane);
        return lane;
    }

    private boolean makeRoom() {
        return lanes.values().stream().anyMatch(lane -> retire(lane, true));
    }

    private boolean retire(Lane lane, boolean inNeed) {
        boolean retired = lane.retire(inNeed);
        if (retired) {
            lanes.remove(lane.endpoint(), lane);
        }
        return retired;
    }

    /** Closes idle lanes and offers the free capacity to waiting endpoints. */
    private void sweep() {
        lanes.values().forEach(lane -> retire(lane, false));
        nextWaiting()
                .forEach((endpoint, listeners) ->
                        listeners.forEach(listener -> Lane.tell(() -> listener.laneFree(endpoint))));
    }

    private synchronized Map<String, Set<Listener>> nextWaiting() {
        Map<String, Set<Listener>> next = new LinkedHashMap<>();
        while (!waiting.isEmpty() && (lanes.size() + next.size() < capacity || makeRoom())) {
            Map.Entry<String, Set<Listener>> oldest =
                    waiting.entrySet().iterator().next();
            next.put(oldest.getKey(), oldest.getValue());
            waiting.remove(oldest.getKey());
        }
        return next;
    }

    @Override
    public void withdraw(Listener listener) {
        synchronized (this) {
            waiting.values().forEach(listeners -> listeners.remove(listener));
            waiting.values().removeIf(Set::isEmpty);
        }
        lanes.values().forEach(lane -> lane.withdraw(listener));
    }

    @Override
    public void withdraw(String endpoint, Message message, Listener listener) {
        Lane lane = lanes.get(endpoint);
        if (lane != null) {
            lane.withdraw(message, listener);
        }
    }

    @Override
    public @Nullable String obstacle(String endpoint) {
        Lane lane = lanes.get(endpoint);
        if (lane != null) {
            return lane.obstacle();
        }
        synchronized (this) {
            return waiting.containsKey(endpoint) ? withoutLane(endpoint) : null;
        }
    }

    private String withoutLane(String endpoint) {
        return "Its endpoint " + endpoint + " is waiting for a delivery queue because all " + capacity
                + " are in use (assent.delivery.lanes).";
    }

    @Override
    public List<Endpoint> endpoints() {
        List<Endpoint> all = lanes.values().stream().map(Lane::show).collect(Collectors.toCollection(ArrayList::new));
        synchronized (this) {
            waiting.keySet().forEach(url -> all.add(new Endpoint(url, 0, false, withoutLane(url), Breaker.CLOSED)));
        }
        return all;
    }

    /** Returns the number of messages queued in all lanes. */
    int messagesWaiting() {
        return lanes.values().stream().mapToInt(Lane::waiting).sum();
    }

    /** Returns the number of lanes. */
    int size() {
        return lanes.size();
    }

    /** Stops accepting and sending messages. Requests in flight may or may not have been delivered. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            waiting.clear();
        }
        sweeping.cancel(false);
        lanes.values().forEach(Lane::close);
        lanes.clear();
        context.timer().shutdownNow();
        context.client().close();
        context.executor().shutdownNow();
    }
}
