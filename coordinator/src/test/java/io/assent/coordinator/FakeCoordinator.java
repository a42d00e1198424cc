package io.assent.coordinator;

import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.cluster.scaling.ReplicaHost;
import io.assent.coordinator.cluster.scaling.ReplicaSizes;
import io.assent.coordinator.cluster.version.InMemoryVersion;
import io.assent.coordinator.config.NetworkConfiguration;
import io.assent.coordinator.delivery.DeliveryProperties;
import io.assent.coordinator.leader.Backups;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.PeerProbes;
import io.assent.coordinator.leader.ReplicaSets;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.TransactionLogProperties;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.HostedGroups;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationPropertiesScan;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/**
 * A coordinator application whose transaction engine is replaced by a {@link FakeGroup}. Its acceptors have no storage
 * until a test starts them. The class is not annotated as a configuration, so that the real coordinator's component
 * scan skips it.
 */
@EnableAutoConfiguration
@ComponentScan({
    "io.assent.coordinator.node",
    "io.assent.coordinator.console",
    "io.assent.coordinator.activity",
    "io.assent.coordinator.history",
    "io.assent.coordinator.routing",
    "io.assent.coordinator.paxos.network",
    "io.assent.coordinator.backup",
    "io.assent.coordinator.cluster",
    "io.assent.coordinator.saga",
    "io.assent.coordinator.search",
    "io.assent.coordinator.security",
    "io.assent.coordinator.rest",
    "io.assent.coordinator.waits",
    "io.assent.coordinator.operations"
})
@ConfigurationPropertiesScan({
    "io.assent.coordinator.history",
    "io.assent.coordinator.routing",
    "io.assent.coordinator.security",
    "io.assent.coordinator.rest"
})
@EnableConfigurationProperties({DeliveryProperties.class, TransactionLogProperties.class})
@Import({NetworkConfiguration.class, FixedTimeoutExtender.class})
class FakeCoordinator {

    @Bean
    FakeGroup fakeGroup(ClusterLayout layout) {
        List<String> nodes = layout.nodes().stream().map(ClusterLayout.Node::id).toList();
        FakeGroup group = new FakeGroup(layout.self().id(), nodes);
        group.reset();
        return group;
    }

    /** Lazy, because the port is known only after the server has started. */
    @Bean
    @Lazy
    Api api(@LocalServerPort int port) {
        return new Api(port);
    }

    @Bean
    HostedGroups hostedGroups(FakeGroup group) {
        return new HostedGroups(List.of(group));
    }

    @Bean
    Logs logs(FakeGroup group) {
        return () -> List.of(group.log());
    }

    /** The fake group never gains or loses a replica. */
    @Bean
    ReplicaHost replicaHost(ClusterLayout layout) {
        ReplicaHost host = mock(ReplicaHost.class);
        when(host.replica()).thenReturn(layout.self().id());
        return host;
    }

    @Bean
    PeerProbes peerProbes() {
        return mock(PeerProbes.class);
    }

    @Bean
    ReplicaSets replicaSets() {
        return mock(ReplicaSets.class);
    }

    @Bean
    ReplicaSizes replicaSizes() {
        return group -> 1_000;
    }

    @Bean
    InMemoryVersion storedVersion() {
        return new InMemoryVersion();
    }

    /** A fake backup contains only the requested group and index. It fails if that index is not applied yet. */
    @Bean
    Backups backups(FakeGroup fake) {
        return (group, index) -> {
            if (index > fake.appliedIndex()) {
                throw new IOException("Not applied yet: " + index);
            }
            byte[] content = ("group " + group + " up to " + index).getBytes(StandardCharsets.US_ASCII);
            return new Backups.Backup(new ByteArrayInputStream(content), content.length);
        };
    }

    /** No messages are delivered, so tests set the status of the endpoints themselves. */
    @Bean
    FakeEndpoints endpoints() {
        return new FakeEndpoints();
    }

    @Bean
    FakeHeap heap() {
        return new FakeHeap();
    }

    @Bean
    SteadyClock steadyClock() {
        return new SteadyClock();
    }
}
