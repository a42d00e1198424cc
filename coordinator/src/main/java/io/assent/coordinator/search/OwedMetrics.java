package io.assent.coordinator.search;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.routing.HostedGroups;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import org.springframework.stereotype.Component;

/**
 * What participants still wait for and what needs somebody, told by the leader of each group. Counted when somebody
 * asks.
 */
@Component
final class OwedMetrics implements MeterBinder {

    private final HostedGroups groups;
    private final Census census;

    OwedMetrics(HostedGroups groups, Census census) {
        this.groups = groups;
        this.census = census;
    }

    @Override
    public void bindTo(MeterRegistry meters) {
        for (Group group : groups.all()) {
            String number = Integer.toString(group.number());
            Gauge.builder("assent.branches.pending", group, OwedMetrics::pendingBranches)
                    .description("Branches that did not acknowledge the commit of their transaction yet")
                    .tag("group", number)
                    .register(meters);
            Gauge.builder("assent.indoubt.age", group, led -> census.of(led).inDoubtMillis() / 1000.0)
                    .description("Age of the oldest transaction of which a branch is prepared, or asked to be, and has"
                            + " not confirmed the outcome")
                    .baseUnit("seconds")
                    .tag("group", number)
                    .register(meters);
            for (Attention.Code code : Attention.Code.values()) {
                Gauge.builder("assent.attention", group, led -> census.of(led).inTrouble(code))
                        .description("Transactions that need somebody; GET /v1/transactions?attention=ANY shows them")
                        .tag("group", number)
                        .tag("code", code.name().toLowerCase(Locale.ROOT))
                        .register(meters);
            }
        }
    }

    private static double pendingBranches(Group group) {
        return group.isLedHere()
                ? group.state().open().stream()
                        .mapToInt(transaction -> transaction.owing().size())
                        .sum()
                : 0;
    }
}
