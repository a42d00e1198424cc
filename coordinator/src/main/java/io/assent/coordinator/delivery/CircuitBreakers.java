package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.Endpoints;
import io.github.resilience4j.bulkhead.Bulkhead;
import io.github.resilience4j.bulkhead.BulkheadConfig;
import io.github.resilience4j.bulkhead.BulkheadRegistry;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig.SlidingWindowType;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Manages one circuit, consisting of a bulkhead and a circuit breaker, for each endpoint URL in use. Both are
 * registered under the URL, which exposes them to metrics.
 *
 * <p>Two endpoint queues share a circuit if the endpoint of one is the fallback of the other.
 */
final class CircuitBreakers {

    /** How long a breaker stays open. Must not exceed the maximum retry delay of a PREPARE. */
    private static final Duration OPEN_DURATION = Duration.ofSeconds(1);

    /**
     * The polling interval for a permit that another endpoint queue holds. An endpoint queue notices at once when it
     * releases its own.
     */
    private static final long PERMIT_POLL_MILLIS = 20;

    private final BulkheadRegistry bulkheads;
    private final CircuitBreakerRegistry breakers;
    private final BulkheadConfig bulkheadConfig;
    private final CircuitBreakerConfig breakerConfig;
    private final Map<String, Circuit> circuits = new HashMap<>();

    CircuitBreakers(BulkheadRegistry bulkheads, CircuitBreakerRegistry breakers, int requestsPerEndpoint) {
        this.bulkheads = bulkheads;
        this.breakers = breakers;
        bulkheadConfig = BulkheadConfig.custom()
                .maxConcurrentCalls(requestsPerEndpoint)
                .maxWaitDuration(Duration.ZERO)
                .build();
        breakerConfig = CircuitBreakerConfig.custom()
                .slidingWindow(10, 5, SlidingWindowType.COUNT_BASED)
                .failureRateThreshold(50)
                .waitDurationInOpenState(OPEN_DURATION)
                .permittedNumberOfCallsInHalfOpenState(1)
                .recordResult(result -> result instanceof DeliveryResult deliveryResult && !deliveryResult.isOk())
                .build();
    }

    /** Returns the circuit of an endpoint. Each call must be matched by a call to {@link #release}. */
    synchronized Circuit acquire(String endpoint) {
        Circuit circuit = circuits.computeIfAbsent(
                endpoint,
                name -> new Circuit(
                        name, bulkheads.bulkhead(name, bulkheadConfig), breakers.circuitBreaker(name, breakerConfig)));
        circuit.referenceCount++;
        return circuit;
    }

    /** Releases a circuit. After the last release, it is removed from the registries together with its metrics. */
    synchronized void release(Circuit circuit) {
        circuit.referenceCount--;
        if (circuit.referenceCount == 0) {
            circuits.remove(circuit.name);
            bulkheads.remove(circuit.name);
            breakers.remove(circuit.name);
        }
    }

    /** The bulkhead and circuit breaker of one endpoint. Thread-safe. */
    static final class Circuit {
        private final String name;
        private final Bulkhead bulkhead;
        private final CircuitBreaker breaker;
        private int referenceCount;

        Circuit(String name, Bulkhead bulkhead, CircuitBreaker breaker) {
            this.name = name;
            this.bulkhead = bulkhead;
            this.breaker = breaker;
        }

        /**
         * Requests permission to send one request.
         *
         * @return 0 if permission is granted, in which case {@link #recordResult} or {@link #cancel} must follow;
         *     otherwise the number of milliseconds to wait before trying again
         */
        long tryAcquire() {
            if (!bulkhead.tryAcquirePermission()) {
                return PERMIT_POLL_MILLIS;
            }
            if (breaker.tryAcquirePermission()) {
                return 0;
            }
            bulkhead.releasePermission();
            return breaker.getState() == CircuitBreaker.State.OPEN ? OPEN_DURATION.toMillis() : PERMIT_POLL_MILLIS;
        }

        /** Returns the state of the circuit breaker. */
        Endpoints.Breaker state() {
            return switch (breaker.getState()) {
                case OPEN, FORCED_OPEN -> Endpoints.Breaker.OPEN;
                case HALF_OPEN -> Endpoints.Breaker.HALF_OPEN;
                case CLOSED, DISABLED, METRICS_ONLY -> Endpoints.Breaker.CLOSED;
            };
        }

        /** Releases the permission and records the result of the request. */
        void recordResult(DeliveryResult deliveryResult, long millis) {
            bulkhead.onComplete();
            breaker.onResult(millis, TimeUnit.MILLISECONDS, deliveryResult);
        }

        /** Releases the permission without recording a result. */
        void cancel() {
            bulkhead.releasePermission();
            breaker.releasePermission();
        }
    }
}
