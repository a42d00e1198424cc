package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.protocol.cluster.Planner;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.stereotype.Component;

/** Publishes the work that remains of a change of the cluster, according to this node's catalog. */
@Component
final class LayoutMetrics {

    LayoutMetrics(ClusterLayout layout, MeterRegistry meters) {
        Gauge.builder("assent.cluster.replica.changes", () -> Planner.replicaChangesLeft(layout.catalog()))
                .description("Additions and removals of replicas that are in progress or still to come")
                .register(meters);
        Gauge.builder("assent.cluster.slots.moving", () -> Planner.slotsToMove(layout.catalog()))
                .description("Hash slots that are moving or still have to move to another group")
                .register(meters);
    }
}
