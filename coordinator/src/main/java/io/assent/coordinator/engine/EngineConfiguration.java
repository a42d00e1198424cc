package io.assent.coordinator.engine;

import io.assent.coordinator.cluster.failover.FailoverWatch;
import io.assent.coordinator.cluster.membership.ReplicaJoiner;
import io.assent.coordinator.cluster.scaling.CatalogBootstrap;
import io.assent.coordinator.cluster.scaling.CatalogTasks;
import io.assent.coordinator.cluster.scaling.ReplicaHost;
import io.assent.coordinator.cluster.scaling.ReplicaSizes;
import io.assent.coordinator.cluster.version.VersionTask;
import io.assent.coordinator.delivery.HorizonSource;
import io.assent.coordinator.leader.Archive;
import io.assent.coordinator.leader.Capacity;
import io.assent.coordinator.leader.Contradictions;
import io.assent.coordinator.leader.Delivery;
import io.assent.coordinator.leader.GroupRuntime;
import io.assent.coordinator.leader.LiveEvents;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.Observer;
import io.assent.coordinator.leader.PeerProbes;
import io.assent.coordinator.leader.RuntimeSettings;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.TransactionLogProperties;
import io.assent.coordinator.node.LockedDirectory;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.paxos.PaxosCommit;
import io.assent.coordinator.paxos.network.AcceptorsByGroup;
import io.assent.coordinator.paxos.network.HostedAcceptors;
import io.assent.coordinator.raft.MarkerVersion;
import io.assent.coordinator.raft.PeerCredentials;
import io.assent.coordinator.raft.RaftNode;
import io.assent.coordinator.raft.RaftNodeProperties;
import io.assent.coordinator.raft.ReplicaFootprint;
import io.assent.coordinator.raft.Topology;
import io.assent.coordinator.raft.VoteProbes;
import io.assent.coordinator.routing.BoundedWait;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.ClusterProperties;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.coordinator.security.Credentials;
import io.assent.transport.Tls;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;

/** Assembles the engine: the replicated logs and a runtime for each hosted group, connected to message delivery. */
@Configuration(proxyBeanMethods = false)
class EngineConfiguration {

    private static final Logger LOG = LoggerFactory.getLogger(EngineConfiguration.class);

    private final ClusterLayout layout;
    private final TransactionLogProperties properties;
    private final LiveEvents live;
    private final Capacity capacity;
    private final BoundedWait heldRequests;
    private final Contradictions contradictions;

    EngineConfiguration(
            ClusterLayout layout,
            TransactionLogProperties properties,
            LiveEvents live,
            Capacity capacity,
            BoundedWait heldRequests,
            Contradictions contradictions) {
        this.layout = layout;
        this.properties = properties;
        this.live = live;
        this.capacity = capacity;
        this.heldRequests = heldRequests;
        this.contradictions = contradictions;
    }

    @Bean
    static SteadyClock steadyClock() {
        return new SteadyClock();
    }

    /** Creates the Raft node. {@link EngineLifecycle} closes it after the web server has stopped. */
    @Bean(destroyMethod = "")
    RaftNode raftNode(
            RaftNodeProperties properties,
            ProcessEnd end,
            MeterRegistry meters,
            SslBundles bundles,
            Topology topology,
            Credentials credentials) {
        String name = properties.sslBundle();
        Tls tls = name == null ? null : Tls.of("assent.raft.ssl-bundle", name, bundles);
        RaftNode node =
                new RaftNode(topology, properties, end, meters, new PeerCredentials(tls, credentials::nodeSecrets));
        node.onNewLeader(heldRequests::wakeAll);
        return node;
    }

    @Bean
    PeerProbes peerProbes(RaftNode node) {
        return new VoteProbes(node);
    }

    /** Determines the groups of this node, for which it may have to ask other nodes. */
    @Bean
    Topology topology(NodeProperties node, ClusterProperties cluster, CatalogBootstrap bootstrap) {
        try {
            bootstrap.load(RaftNode.hasLogs(node.dataDir()));
        } catch (IOException e) {
            throw LockedDirectory.unusable(node.dataDir(), e);
        }
        return Topology.of(
                layout.catalog(),
                node.id(),
                layout.self().raft(),
                node.dataDir(),
                layout.joinedThrough() != null,
                cluster.restore());
    }

    @Bean
    MarkerVersion storedVersion(NodeProperties node, RaftNodeProperties properties) {
        return new MarkerVersion(node.dataDir(), properties.marker());
    }

    @Bean
    ReplicaSizes replicaSizes(NodeProperties node) {
        return new ReplicaFootprint(node.dataDir())::bytesOf;
    }

    /** Exposes only the logs, so that transaction processing does not depend on the Raft node. */
    @Bean
    Logs logs(RaftNode node) {
        return new NodeLogs(node);
    }

    private record NodeLogs(Logs node) implements Logs {

        @Override
        public List<Log> hosted() {
            return node.hosted();
        }

        @Override
        public List<Log> established() {
            return node.established();
        }

        @Override
        public boolean awaitsAdmission() {
            return node.awaitsAdmission();
        }
    }

    @Bean
    GroupHost.Parts groupParts(
            @Qualifier("logs") Logs logs,
            Delivery delivery,
            AcceptorsByGroup acceptors,
            SteadyClock clock,
            Observer observer,
            Archive archive) {
        Function<Log, GroupRuntime> runtimes = log -> {
            int number = log.state().group();
            RuntimeSettings settings = new RuntimeSettings(
                    properties.limits(),
                    properties.intent(),
                    layout.catalog().slots().slotsOf(number),
                    properties.heartbeat(),
                    clock,
                    observer,
                    archive,
                    contradictions,
                    live,
                    capacity);
            Acceptors ofGroup = acceptors.of(number);
            return new GroupRuntime(number, log, delivery, leader -> new PaxosCommit(leader, ofGroup), settings);
        };
        return new GroupHost.Parts(
                logs, new HostedGroups(logs.hosted().stream().map(runtimes).toList()), acceptors, runtimes);
    }

    @Bean
    HostedGroups hostedGroups(GroupHost.Parts parts) {
        return parts.groups();
    }

    @Bean
    ReplicaHost groupHost(
            RaftNode node, GroupHost.Parts parts, MeterRegistry meters, ApplicationEventPublisher events) {
        return new GroupHost(node, parts, meters, events);
    }

    @Bean
    GroupWatchdog groupWatchdog(HostedGroups groups, ApplicationEventPublisher events, MeterRegistry meters) {
        return new GroupWatchdog(groups, events, meters);
    }

    /** Looks up the groups lazily to break a cycle: the groups need the delivery, which needs their horizons. */
    @Bean
    HorizonSource horizons(ObjectProvider<HostedGroups> groups) {
        return () -> groups.getObject().horizons();
    }

    @Bean
    EngineLifecycle.Tasks engineTasks(VersionTask version, CatalogTasks catalog, FailoverWatch failover) {
        return new EngineLifecycle.Tasks(version, catalog, failover);
    }

    @Bean
    EngineLifecycle engineLifecycle(
            RaftNode node,
            HostedGroups groups,
            HostedAcceptors acceptors,
            ReplicaJoiner joining,
            MarkerVersion storedVersion,
            EngineLifecycle.Tasks tasks) {
        return new EngineLifecycle(node, groups, acceptors, joining, storedVersion, tasks);
    }

    @EventListener(ApplicationStartedEvent.class)
    void logSingleNode() {
        if (layout.isAlone()) {
            LOG.info("Running as a single node. Acknowledged decisions are durable, but no transaction"
                    + " can complete while this node is down. Add two nodes to tolerate one node failure.");
        }
    }
}
