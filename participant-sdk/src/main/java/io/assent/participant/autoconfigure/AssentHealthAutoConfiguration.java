package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.branch.Branches;
import io.assent.participant.internal.http.RestCoordinatorClient;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** Adds {@code assent} to the health of an application that has Actuator. */
@AutoConfiguration(after = {InitiatorAutoConfiguration.class, ParticipantAutoConfiguration.class})
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnBean(RestCoordinatorClient.class)
@ConditionalOnEnabledHealthIndicator("assent")
public final class AssentHealthAutoConfiguration {

    /**
     * Its name is what Boot makes {@code assent} of. An application may have put something around the client, which then
     * does not tell what was heard.
     */
    @Bean
    @ConditionalOnMissingBean(name = "assentHealthIndicator")
    HealthIndicator assentHealthIndicator(CoordinatorClient coordinators, ObjectProvider<Branches> branches) {
        return coordinators instanceof RestCoordinatorClient client
                ? new AssentHealth(
                        client,
                        () -> Optional.ofNullable(branches.getIfAvailable()).map(Branches::longestInDoubt),
                        AssentHealth.FRESH)
                : () -> Health.unknown()
                        .withDetail("coordinators", "not known, because the application wraps the client")
                        .build();
    }
}
