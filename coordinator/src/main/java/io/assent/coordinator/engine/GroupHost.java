package io.assent.coordinator.engine;

import io.assent.coordinator.cluster.scaling.ReplicaHost;
import io.assent.coordinator.leader.GroupOpened;
import io.assent.coordinator.leader.GroupRuntime;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.paxos.network.AcceptorsByGroup;
import io.assent.coordinator.raft.RaftNode;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;

/** Runs the groups of this node: for each one its log, its acceptor and its event loop. */
final class GroupHost implements ReplicaHost {

    private static final Logger LOG = LoggerFactory.getLogger(GroupHost.class);

    private final RaftNode node;
    private final Parts parts;
    private final MeterRegistry meters;
    private final ApplicationEventPublisher events;
    private final String self;
    private long epoch = -1;
    private List<Integer> changing = List.of();

    /**
     * The components that hold something for each hosted group.
     *
     * @param runtimes creates the event loop for a log whose acceptors exist
     */
    record Parts(Logs logs, HostedGroups groups, AcceptorsByGroup acceptors, Function<Log, GroupRuntime> runtimes) {}

    GroupHost(RaftNode node, Parts parts, MeterRegistry meters, ApplicationEventPublisher events) {
        this.node = node;
        this.parts = parts;
        this.meters = meters;
        this.events = events;
        this.self = ClusterNode.nodeOf(node.replica());
    }

    @Override
    public String replica() {
        return node.replica();
    }

    @Override
    public void follow(Catalog catalog) throws IOException {
        if (catalog.epoch() != epoch) {
            node.follow(catalog);
            List<Integer> placed = catalog.groupsOn(self);
            for (Log log : node.hosted()) {
                int group = log.state().group();
                if (!placed.contains(group)) {
                    close(group);
                    LOG.info("Deleted the replica of a group that has left this node: group={}", group);
                }
            }
            for (int group : placed) {
                if (node.of(group).isEmpty()) {
                    open(group);
                    LOG.info("Opened a new replica: group={}", group);
                }
            }
            node.updateMarker();
            changing = placed.stream()
                    .filter(group -> catalog.groups().get(group).isChanging(self))
                    .toList();
            epoch = catalog.epoch();
        }
        // Ratis closes a candidate that the leader does not list. The group may still need it, if only for its vote.
        for (int group : changing) {
            if (node.isClosed(group)) {
                close(group);
                open(group);
            }
        }
    }

    private void open(int group) throws IOException {
        node.open(group);
        Log log = parts.logs().of(group).orElseThrow();
        parts.acceptors().add(log);
        GroupRuntime runtime = parts.runtimes().apply(log);
        runtime.start(node::fail);
        parts.groups().add(runtime);
        events.publishEvent(new GroupOpened(runtime, log));
    }

    private void close(int group) throws IOException {
        parts.groups().remove(group).map(GroupRuntime.class::cast).ifPresent(GroupRuntime::close);
        parts.acceptors().remove(group);
        meters.getMeters().stream()
                .filter(meter -> meter instanceof Gauge
                        && Integer.toString(group).equals(meter.getId().getTag("group")))
                .forEach(meters::remove);
        node.remove(group);
    }
}
