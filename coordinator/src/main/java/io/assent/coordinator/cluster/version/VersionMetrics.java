package io.assent.coordinator.cluster.version;

import io.assent.coordinator.leader.GroupOpened;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.protocol.state.ClusterVersion;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Publishes the cluster version in use and the highest supported one. They differ until an operator raises it. */
@Component
final class VersionMetrics {

    private final MeterRegistry meters;

    VersionMetrics(Logs logs, MeterRegistry meters) {
        this.meters = meters;
        logs.hosted().forEach(this::register);
        Gauge.builder("assent.cluster.version.supported", () -> ClusterVersion.LATEST)
                .description("The highest cluster version that this node supports. It exceeds"
                        + " assent.cluster.version until an upgrade is completed")
                .register(meters);
    }

    @EventListener
    void onGroupOpened(GroupOpened event) {
        register(event.log());
    }

    private void register(Log log) {
        Gauge.builder("assent.cluster.version", () -> log.state().version())
                .description("The cluster version that this replica of the group has applied")
                .tag("group", Integer.toString(log.state().group()))
                .register(meters);
    }
}
