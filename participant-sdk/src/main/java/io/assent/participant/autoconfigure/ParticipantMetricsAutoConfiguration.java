package io.assent.participant.autoconfigure;

import io.assent.participant.internal.branch.BranchMetrics;
import io.assent.participant.internal.branch.Branches;
import io.assent.participant.internal.branch.NoticeCounters;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/** Publishes metrics about the participant's branches. */
@AutoConfiguration(after = ParticipantAutoConfiguration.class)
@ConditionalOnClass(MeterBinder.class)
@ConditionalOnBean(Branches.class)
public final class ParticipantMetricsAutoConfiguration {

    @Bean
    BranchMetrics assentBranchMetrics(Branches branches, NoticeCounters notices) {
        return new BranchMetrics(branches, notices);
    }
}
