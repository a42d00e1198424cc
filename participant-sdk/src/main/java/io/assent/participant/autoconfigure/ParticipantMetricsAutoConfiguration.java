package io.assent.participant.autoconfigure;

import io.assent.participant.internal.xa.branch.BranchMetrics;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.participant.internal.xa.spring.LocalCallMetrics;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** Publishes metrics about the branches of each participant. */
@AutoConfiguration(after = ParticipantAutoConfiguration.class)
@ConditionalOnClass(MeterBinder.class)
@ConditionalOnBean(BranchRegistry.class)
@Import(ParticipantMetricsAutoConfiguration.Binders.class)
public final class ParticipantMetricsAutoConfiguration {

    @Bean
    LocalCallMetrics assentLocalCallMetrics() {
        return new LocalCallMetrics();
    }

    static final class Binders extends ParticipantBeanRegistrar {

        @Override
        List<Recipe> recipes(ParticipantBeans participant) {
            return List.of(recipe(BranchMetrics.class, () -> metrics(participant.get(ParticipantEngine.class))));
        }

        private static BranchMetrics metrics(ParticipantEngine engine) {
            return new BranchMetrics(engine.branches(), engine.notices());
        }
    }
}
