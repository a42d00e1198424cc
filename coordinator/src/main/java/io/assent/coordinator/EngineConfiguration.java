package io.assent.coordinator;

import io.assent.coordinator.delivery.HorizonSource;
import io.assent.coordinator.leader.Archive;
import io.assent.coordinator.leader.Capacity;
import io.assent.coordinator.leader.Delivery;
import io.assent.coordinator.leader.GroupRuntime;
import io.assent.coordinator.leader.LiveEvents;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.Observer;
import io.assent.coordinator.leader.RuntimeProperties;
import io.assent.coordinator.leader.RuntimeSettings;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.membership.Joining;
import io.assent.coordinator.membership.VersionTask;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.paxos.PaxosCommit;
import io.assent.coordinator.paxos.network.AcceptorsByGroup;
import io.assent.coordinator.paxos.network.OwnAcceptors;
import io.assent.coordinator.raft.LogProperties;
import io.assent.coordinator.raft.MarkerVersion;
import io.assent.coordinator.raft.RaftNode;
import io.assent.coordinator.raft.Topology;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.ClusterProperties;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.protocol.state.SlotRange;
import io.assent.transport.Tls;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;

/** Assembles the engine: the replicated logs and a runtime for each hosted group, connected to message delivery. */
@Configuration(proxyBeanMethods = false)
class EngineConfiguration {

    private static final Logger LOG = LoggerFactory.getLogger(EngineConfiguration.class);

    /** The log address of a standalone node, which no peer needs to reach: any free loopback port. */
    private static final String UNREACHABLE = "127.0.0.1:0";

    private final ClusterLayout layout;
    private final RuntimeProperties properties;
    private final LiveEvents live;
    private final Capacity capacity;

    EngineConfiguration(ClusterLayout layout, RuntimeProperties properties, LiveEvents live, Capacity capacity) {
        this.layout = layout;
        this.properties = properties;
        this.live = live;
        this.capacity = capacity;
    }

    @Bean
    SteadyClock steadyClock() {
        return new SteadyClock();
    }

    /** Creates the Raft node. {@link EngineLifecycle} closes it after the web server has stopped. */
    @Bean(destroyMethod = "")
    RaftNode raftNode(
            NodeProperties node,
            ClusterProperties cluster,
            LogProperties properties,
            ProcessEnd end,
            MeterRegistry meters,
            SslBundles bundles) {
        String name = properties.sslBundle();
        Tls tls = name == null ? null : Tls.of("assent.raft.ssl-bundle", name, bundles);
        return new RaftNode(topology(node, cluster), properties, end, meters, tls);
    }

    private Topology topology(NodeProperties node, ClusterProperties cluster) {
        return new Topology(
                layout.self().id(),
                node.dataDir(),
                layout.nodes().stream()
                        .map(n -> new Topology.Peer(n.id(), n.raft() == null ? UNREACHABLE : n.raft()))
                        .toList(),
                layout.groups().stream()
                        .map(group -> new Topology.Group(
                                group.id(),
                                group.replicas().stream()
                                        .map(ClusterLayout.Node::id)
                                        .toList()))
                        .toList(),
                layout.joinedThrough() != null,
                cluster.restore());
    }

    @Bean
    MarkerVersion storedVersion(NodeProperties node, LogProperties properties) {
        return new MarkerVersion(node.dataDir(), properties.marker());
    }

    /** Exposes only the logs, so that transaction processing does not depend on the Raft node. */
    @Bean
    Logs logs(RaftNode node) {
        List<Log> hosted = node.hosted();
        return () -> hosted;
    }

    @Bean
    HostedGroups hostedGroups(
            @Qualifier("logs") Logs logs,
            Delivery delivery,
            AcceptorsByGroup acceptors,
            SteadyClock clock,
            Observer observer,
            Archive archive) {
        List<GroupRuntime> groups = new ArrayList<>();
        for (Log log : logs.hosted()) {
            int number = log.state().group();
            boolean alone = layout.groups().get(number).replicas().size() == 1;
            Duration heartbeat = alone ? Duration.ZERO : properties.heartbeat(); // Keeps followers fresh.
            List<SlotRange> slots = List.of(layout.slotsOf(number));
            RuntimeSettings settings = new RuntimeSettings(
                    properties.limits(),
                    properties.intent(),
                    slots,
                    heartbeat,
                    clock,
                    observer,
                    archive,
                    live,
                    capacity);
            Acceptors ofGroup = acceptors.of(number);
            groups.add(new GroupRuntime(number, log, delivery, leader -> new PaxosCommit(leader, ofGroup), settings));
        }
        return new HostedGroups(groups);
    }

    /** Looks up the groups lazily to break a cycle: the groups need the delivery, which needs their horizons. */
    @Bean
    HorizonSource horizons(ObjectProvider<HostedGroups> groups) {
        return () -> groups.getObject().horizons();
    }

    @Bean
    EngineLifecycle engineLifecycle(
            RaftNode node,
            HostedGroups groups,
            OwnAcceptors acceptors,
            Joining joining,
            MarkerVersion storedVersion,
            VersionTask versionTask) {
        return new EngineLifecycle(node, groups, acceptors, joining, storedVersion, versionTask);
    }

    @EventListener(ApplicationStartedEvent.class)
    void logSingleNode() {
        if (layout.isAlone()) {
            LOG.info("Running as a single node. Acknowledged decisions are durable, but no transaction"
                    + " can complete while this node is down. Configure three nodes in"
                    + " assent.cluster.nodes to tolerate one node failure.");
        }
    }
}
