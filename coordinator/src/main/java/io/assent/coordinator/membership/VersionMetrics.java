package io.assent.coordinator.membership;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.protocol.state.ClusterVersion;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.stereotype.Component;

/** Publishes the cluster version in use and the highest supported one. They differ until an operator raises it. */
@Component
final class VersionMetrics implements MeterBinder {

    private final Logs logs;

    VersionMetrics(Logs logs) {
        this.logs = logs;
    }

    @Override
    public void bindTo(MeterRegistry meters) {
        for (Log log : logs.hosted()) {
            Gauge.builder("assent.cluster.version", () -> log.state().version())
                    .description("The cluster version that this replica of the group has applied")
                    .tag("group", Integer.toString(log.state().group()))
                    .register(meters);
        }
        Gauge.builder("assent.cluster.version.supported", () -> ClusterVersion.LATEST)
                .description("The highest cluster version that this node supports")
                .register(meters);
    }
}
