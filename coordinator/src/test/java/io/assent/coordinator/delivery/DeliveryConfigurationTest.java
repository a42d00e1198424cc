package io.assent.coordinator.delivery;

import static io.assent.coordinator.delivery.DeliveryFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.AdjustableClock;
import io.assent.coordinator.leader.Delivery;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.security.AllowedEndpoints;
import io.assent.coordinator.security.Credentials;
import io.assent.coordinator.security.TestSecurity;
import io.assent.protocol.SystemTest;
import io.github.resilience4j.springboot.bulkhead.autoconfigure.BulkheadAutoConfiguration;
import io.github.resilience4j.springboot.bulkhead.autoconfigure.BulkheadMetricsAutoConfiguration;
import io.github.resilience4j.springboot.circuitbreaker.autoconfigure.CircuitBreakerAutoConfiguration;
import io.github.resilience4j.springboot.circuitbreaker.autoconfigure.CircuitBreakerMetricsAutoConfiguration;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/** Tests the metrics and the threads of the delivery beans in an application context. */
@SystemTest
class DeliveryConfigurationTest {

    private final AdjustableClock clock = new AdjustableClock();
    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    BulkheadAutoConfiguration.class,
                    BulkheadMetricsAutoConfiguration.class,
                    CircuitBreakerAutoConfiguration.class,
                    CircuitBreakerMetricsAutoConfiguration.class,
                    SslAutoConfiguration.class))
            .withUserConfiguration(DeliveryConfiguration.class, Collaborators.class)
            .withBean(SteadyClock.class, clock::steadyClock)
            .withPropertyValues("assent.delivery.lane-idle=1h");

    @EnableConfigurationProperties(DeliveryProperties.class)
    static class Collaborators {
        @Bean
        MeterRegistry meters() {
            return new SimpleMeterRegistry();
        }

        @Bean
        HorizonSource horizons() {
            return List::of;
        }

        @Bean
        AllowedEndpoints endpoints() {
            return AllowedEndpoints.loopbackOnly();
        }

        @Bean
        Credentials secret() {
            return TestSecurity.credentials();
        }
    }

    @Test
    void publishesCircuitBreakerAndBulkheadMetricsUntilTheEndpointIsIdle() {
        node.run(context -> {
            try (FakeParticipant participant = new FakeParticipant()) {
                RecordingListener listener = new RecordingListener();
                Delivery delivery = context.getBean(Delivery.class);
                delivery.offer(
                        participant.endpoint(),
                        List.of(TestMessages.to(participant.endpoint(), TestMessages.commit(1))),
                        listener);
                await().until(() -> listener.replies.size() == 1);

                MeterRegistry meters = context.getBean(MeterRegistry.class);
                String name = participant.endpoint();
                assertThat(meters.find("resilience4j.circuitbreaker.state")
                                .tag("name", name)
                                .gauges())
                        .isNotEmpty();
                assertThat(meters.find("resilience4j.bulkhead.available.concurrent.calls")
                                .tag("name", name)
                                .gauge())
                        .isNotNull();

                clock.advance(Duration.ofHours(1));
                await().until(() -> meters.getMeters().stream()
                        .noneMatch(meter -> name.equals(meter.getId().getTag("name"))));
            }
        });
    }

    @Test
    void exposesNoExecutorBeans() {
        node.run(context -> {
            context.getBean(Delivery.class);
            assertThat(context.getBeansOfType(Executor.class)).isEmpty();
        });
    }

    @Test
    void stopsTheDeliveryThreadsWhenTheContextCloses() {
        // The nodes of other tests in this JVM have threads with the same names.
        Set<Thread> existing = Thread.getAllStackTraces().keySet();
        node.run(context -> context.getBean(Delivery.class));
        await().until(() -> Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !existing.contains(thread))
                .noneMatch(thread -> thread.getName().startsWith("assent-delivery")));
    }
}
