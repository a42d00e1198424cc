package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import java.time.Duration;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** Adds the {@code assent} health component to an application that uses Actuator. */
@AutoConfiguration(after = {InitiatorAutoConfiguration.class, ParticipantAutoConfiguration.class})
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnBean(RestCoordinatorClient.class)
@ConditionalOnEnabledHealthIndicator("assent")
public final class AssentHealthAutoConfiguration {

    /**
     * Creates the indicator, from whose bean name Spring Boot derives the component name {@code assent}. If the
     * application wraps the client, the last contact is not available and the status is UNKNOWN.
     */
    @Bean
    @ConditionalOnMissingBean(name = "assentHealthIndicator")
    HealthIndicator assentHealthIndicator(CoordinatorClient coordinators, ObjectProvider<ParticipantEngine> engines) {
        return coordinators instanceof RestCoordinatorClient client
                ? new AssentHealth(
                        client,
                        () -> engines.stream()
                                .map(engine -> engine.branches().longestInDoubt())
                                .max(Duration::compareTo),
                        AssentHealth.MAX_STATUS_AGE)
                : () -> Health.unknown()
                        .withDetail("coordinators", "unknown, because the application provides its own client")
                        .build();
    }
}
