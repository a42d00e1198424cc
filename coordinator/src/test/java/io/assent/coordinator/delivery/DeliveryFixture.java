package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.AdjustableClock;
import io.assent.coordinator.leader.Delivery.Listener;
import io.assent.coordinator.leader.HeapAllowance;
import io.assent.coordinator.security.AllowedEndpoints;
import io.assent.coordinator.security.Credentials;
import io.assent.coordinator.security.TestSecurity;
import io.assent.protocol.message.Message;
import io.github.resilience4j.bulkhead.Bulkhead;
import io.github.resilience4j.bulkhead.BulkheadRegistry;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;

/**
 * Runs endpoint queues over real HTTP, built by the same configuration class as in a node. The timeouts are long enough
 * for any healthy request, and a test can advance the clock or expire a request.
 */
final class DeliveryFixture implements AutoCloseable {

    /** Longer than {@link #await} waits, so that only {@link #expireRequestTimeouts} makes a request time out. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(2);

    private static final long SWEEP_MILLIS = 20;

    static final long HEAP_BYTES = 32 << 20;

    final AdjustableClock clock = new AdjustableClock();
    final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    final BulkheadRegistry bulkheads = BulkheadRegistry.ofDefaults();
    final CircuitBreakerRegistry breakers = CircuitBreakerRegistry.ofDefaults();
    final List<String> forbidden = new CopyOnWriteArrayList<>();
    final List<String> horizons = new CopyOnWriteArrayList<>();
    final HeapAllowance heap = new HeapAllowance(HEAP_BYTES);
    final QueuedDelivery queues;
    private final List<Runnable> requestTimeouts = new CopyOnWriteArrayList<>();

    /** Takes the settings as alternating names, without the prefix {@code assent.delivery.}, and values. */
    DeliveryFixture(String... settings) {
        this(new DefaultSslBundleRegistry(), TestSecurity.credentials(), settings);
    }

    DeliveryFixture(SslBundles bundles, Credentials credentials, String... settings) {
        DeliveryProperties properties = settings(settings);
        DeliveryConfiguration configuration = new DeliveryConfiguration(bundles, new DenyList(), credentials) {
            @Override
            ScheduledExecutorService timer() {
                return new ControlledTimer();
            }

            @Override
            HeapAllowance heapAllowance() {
                return heap;
            }
        };
        queues = configuration.lanes(
                properties,
                () -> List.copyOf(horizons),
                configuration.circuits(properties, bulkheads, breakers),
                meters,
                clock.steadyClock());
    }

    /** Returns an Awaitility condition whose timeout is long enough for a busy machine. */
    static ConditionFactory await() {
        return Awaitility.await().atMost(60, TimeUnit.SECONDS).pollInterval(20, TimeUnit.MILLISECONDS);
    }

    static DeliveryProperties settings(String... settings) {
        Map<String, String> values = new HashMap<>();
        values.put("assent.delivery.connect-timeout", "1m");
        values.put("assent.delivery.request-timeout", REQUEST_TIMEOUT.toString());
        for (int i = 0; i < settings.length; i += 2) {
            values.put("assent.delivery." + settings[i], settings[i + 1]);
        }
        return new Binder(new MapConfigurationPropertySource(values))
                .bindOrCreate("assent.delivery", DeliveryProperties.class);
    }

    /** Offers one message to a participant. */
    int offer(FakeParticipant participant, Message message, Listener listener) {
        return offer(participant.endpoint(), message, listener);
    }

    int offer(String endpoint, Message message, Listener listener) {
        return queues.offer(endpoint, List.of(TestMessages.to(endpoint, message)), listener);
    }

    /** Runs the timeout tasks of all requests so far, as if the request timeout had elapsed. */
    void expireRequestTimeouts() {
        await().until(() -> !requestTimeouts.isEmpty());
        requestTimeouts.forEach(Runnable::run);
    }

    /** Waits until the delivery thread has run all tasks submitted so far. Requires the setting {@code threads=1}. */
    void awaitSubmittedTasks() {
        // The delivery thread reports a forbidden endpoint without sending a request.
        RecordingListener marker = new RecordingListener();
        forbidden.add("marker");
        offer("marker", TestMessages.abort(0), marker);
        await().until(() -> !marker.errors.isEmpty());
        queues.withdraw(marker);
    }

    /** Waits until all responses of the endpoint have been processed. Requires the setting {@code threads=1}. */
    void awaitResponses(String endpoint) {
        Bulkhead.Metrics permits = bulkheads.find(endpoint).orElseThrow().getMetrics();
        await().until(() -> permits.getAvailableConcurrentCalls() == permits.getMaxAllowedConcurrentCalls());
        awaitSubmittedTasks();
    }

    @Override
    public void close() {
        queues.close();
    }

    /** Records the timeout task of each request, and checks for idle queues more often than a node does. */
    private final class ControlledTimer extends ScheduledThreadPoolExecutor {
        ControlledTimer() {
            super(1, Thread.ofPlatform().daemon().factory());
        }

        @Override
        public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
            if (unit.toMillis(delay) == REQUEST_TIMEOUT.toMillis()) {
                requestTimeouts.add(new FutureTask<>(task));
            }
            return super.schedule(task, delay, unit);
        }

        @Override
        public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long initialDelay, long delay, TimeUnit unit) {
            return super.scheduleWithFixedDelay(task, SWEEP_MILLIS, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Allows every endpoint that is not in {@code forbidden}. */
    private final class DenyList extends AllowedEndpoints {
        DenyList() {
            super(List.of());
        }

        @Override
        public Optional<Rejection> findRejection(String url) {
            return forbidden.contains(url)
                    ? Optional.of(new Rejection(Reason.NOT_ALLOWED, "must not be called"))
                    : Optional.empty();
        }
    }
}
