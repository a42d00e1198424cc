package io.assent.coordinator.saga;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.GroupOpened;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.saga.SagaPhase;
import io.assent.protocol.saga.SagaRows;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Publishes the numbers of open sagas and of those that need an operator. They are nonzero only on a group's leader. */
@Component
final class SagaGauges {

    /** Stuck sagas are counted by a scan, which ends here. */
    private static final int MAX_STUCK = 10_000;

    private final SagaLeaders leaders;
    private final MeterRegistry meters;

    SagaGauges(HostedGroups groups, SagaLeaders leaders, MeterRegistry meters) {
        this.leaders = leaders;
        this.meters = meters;
        groups.all().forEach(this::register);
    }

    @EventListener
    void onGroupOpened(GroupOpened event) {
        register(event.group());
    }

    private void register(Group group) {
        register(
                group,
                "assent.sagas.open",
                "Top-level sagas that have not finished, including failed ones",
                SagaGauges::countOpen);
        register(
                group,
                "assent.sagas.failed",
                "Sagas with a step that has failed permanently, until an operator retries or settles it",
                leader -> leader.rows().count(SagaPhase.FAILED));
        register(
                group,
                "assent.sagas.stuck",
                "Sagas without a failed step whose callbacks have been due for longer than"
                        + " assent.lra.stuck-after. The count stops at 10,000",
                SagaGauges::countStuck);
        register(
                group,
                "assent.sagas.held",
                "Sagas that were active in a restored backup and wait for an operator",
                leader -> leader.rows().countHeld(leader.incarnation()));
    }

    private void register(Group group, String name, String description, ToLongFunction<SagaLeader> count) {
        Gauge.builder(
                        name,
                        group,
                        led -> leaders.of(led)
                                .map(count::applyAsLong)
                                .orElse(0L)
                                .doubleValue())
                .description(description)
                .tag("group", Integer.toString(group.number()))
                .register(meters);
    }

    private static long countOpen(SagaLeader leader) {
        return Stream.of(SagaPhase.ACTIVE, SagaPhase.ENDING, SagaPhase.FAILED)
                .mapToLong(leader.rows()::count)
                .sum();
    }

    private static long countStuck(SagaLeader leader) {
        long[] count = {0};
        leader.rows()
                .scan(
                        SagaPhase.ENDING,
                        SagaRows.Position.at(leader.stuckSince()),
                        0,
                        (position, name) -> ++count[0] < MAX_STUCK);
        return count[0];
    }
}
