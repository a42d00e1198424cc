package io.assent.participant.autoconfigure;

import io.assent.participant.internal.xa.branch.BranchMetrics;
import io.assent.participant.internal.xa.branch.CommitGate;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.micrometer.observation.ObservationPredicate;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * Hosts one {@link ParticipantEngine} in a process that has no application code, and therefore runs without the SDK's
 * auto-configuration. It adds the engine's endpoint, metrics and health to {@link EngineConfiguration}, and intercepts
 * no bean and no other request. The resolver imports it.
 */
@Configuration(proxyBeanMethods = false)
@Import({EngineConfiguration.class, ParticipantWebAutoConfiguration.Endpoints.class})
@ImportAutoConfiguration(AssentHealthAutoConfiguration.class)
public final class StandaloneEngineConfiguration {

    /** No action follows a commit here, so the gate is open. The endpoint finds this bean by its name. */
    @Bean
    ParticipantMessages assentParticipantMessages(ParticipantEngine engine) {
        return engine.newMessageHandler(CommitGate.OPEN);
    }

    @Bean
    BranchMetrics assentBranchMetrics(ParticipantEngine engine) {
        return new BranchMetrics(engine.branches(), engine.notices());
    }

    @Bean
    static ObservationPredicate assentEndpointObservationPredicate(ConfigurableListableBeanFactory beans) {
        return ParticipantWebAutoConfiguration.assentEndpointObservationPredicate(beans);
    }
}
