package io.assent.coordinator.paxos.network;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeClient;
import io.assent.coordinator.routing.OwnUrl;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.springframework.stereotype.Component;

/** Provides the {@link Acceptors} of each group hosted on this node. */
@Component
public final class AcceptorsByGroup {

    private final Map<Integer, GroupAcceptors> byNumber = new ConcurrentHashMap<>();
    private final HostedAcceptors own;
    private final Function<OwnAcceptor, GroupAcceptors> factory;

    AcceptorsByGroup(HostedAcceptors own, ClusterLayout layout, OwnUrl ownUrl, NodeClient client) {
        this.own = own;
        this.factory = acceptor -> new GroupAcceptors(acceptor, layout, ownUrl, client);
        own.all().forEach(acceptor -> byNumber.put(acceptor.group(), factory.apply(acceptor)));
    }

    /** Starts this node's acceptor for a group that it has begun to host. */
    public void add(Log log) {
        byNumber.put(log.state().group(), factory.apply(own.add(log)));
    }

    /** Closes this node's acceptor for a group that it no longer hosts. */
    public void remove(int group) {
        byNumber.remove(group);
        own.remove(group);
    }

    /** Returns the acceptors of a hosted group. The instance stays the same while this node hosts the group. */
    public Acceptors of(int group) {
        return find(group).orElseThrow();
    }

    /** Returns the acceptors of a group, or an empty result if this node does not host it. */
    Optional<GroupAcceptors> find(int group) {
        return Optional.ofNullable(byNumber.get(group));
    }
}
