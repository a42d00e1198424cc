package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.HeapAllowance;
import io.assent.coordinator.leader.HeapShare;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.security.AllowedEndpoints;
import io.assent.coordinator.security.Credentials;
import io.assent.transport.Tls;
import io.github.resilience4j.bulkhead.BulkheadRegistry;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.CallerRunsPolicy;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures message delivery to participants. The endpoint allowlist and the horizons are defined elsewhere. */
@Configuration(proxyBeanMethods = false)
class DeliveryConfiguration {

    /**
     * The executor capacity for each endpoint queue, which submits one task of its own and a few HTTP client tasks per
     * request. The executor should therefore never fill up. If it does, the submitting thread runs the task.
     */
    private static final int TASKS_PER_QUEUE = 64;

    private final SslBundles bundles;
    private final AllowedEndpoints endpoints;
    private final Credentials credentials;

    DeliveryConfiguration(SslBundles bundles, AllowedEndpoints endpoints, Credentials credentials) {
        this.bundles = bundles;
        this.endpoints = endpoints;
        this.credentials = credentials;
    }

    @Bean
    CircuitBreakers circuits(DeliveryProperties settings, BulkheadRegistry bulkheads, CircuitBreakerRegistry breakers) {
        return new CircuitBreakers(bulkheads, breakers, settings.requestsPerEndpoint());
    }

    /**
     * Creates the endpoint queues. Their executors are not beans, because Spring Boot would use them as application
     * executors.
     */
    @Bean(destroyMethod = "close")
    QueuedDelivery lanes(
            DeliveryProperties settings,
            HorizonSource horizons,
            CircuitBreakers circuits,
            MeterRegistry meters,
            SteadyClock clock) {
        Tls tls = Tls.of("assent.delivery.ssl-bundle", settings.sslBundle(), bundles);
        ExecutorService executor = executor(settings);
        ScheduledExecutorService timer = timer();
        DeliveryContext context = new DeliveryContext(
                settings,
                new ParticipantClient(settings, endpoints, credentials, executor, timer, tls),
                circuits,
                horizons,
                new DeliveryMetrics(meters),
                executor,
                timer,
                clock::millis,
                new Random(),
                heapAllowance());
        return new QueuedDelivery(context, new ConnectionProbes(settings, endpoints, clock::millis));
    }

    HeapAllowance heapAllowance() {
        return new HeapAllowance(HeapShare.MESSAGES.bytes());
    }

    private static ExecutorService executor(DeliveryProperties settings) {
        int threads = settings.threads() > 0
                ? settings.threads()
                : Runtime.getRuntime().availableProcessors();
        return new ThreadPoolExecutor(
                threads,
                threads,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(settings.lanes() * TASKS_PER_QUEUE),
                daemonThreadFactory("assent-delivery-"),
                new CallerRunsPolicy());
    }

    /** Creates the timer for request timeouts, retries and the removal of idle queues. Overridden in tests. */
    ScheduledExecutorService timer() {
        ScheduledThreadPoolExecutor timer =
                new ScheduledThreadPoolExecutor(1, daemonThreadFactory("assent-delivery-timer-"));
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }

    private static ThreadFactory daemonThreadFactory(String prefix) {
        return Thread.ofPlatform().daemon().name(prefix, 0).factory();
    }
}
