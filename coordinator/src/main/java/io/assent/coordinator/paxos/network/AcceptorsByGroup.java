package io.assent.coordinator.paxos.network;

import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.OwnUrl;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.springframework.stereotype.Component;

/** Provides the {@link Acceptors} of each group hosted on this node. */
@Component
public final class AcceptorsByGroup {

    private final Map<Integer, GroupAcceptors> byNumber = new HashMap<>();

    AcceptorsByGroup(OwnAcceptors own, ClusterLayout layout, OwnUrl ownUrl, NodeClient client) {
        for (OwnAcceptor acceptor : own.all()) {
            byNumber.put(acceptor.group(), new GroupAcceptors(acceptor, layout, ownUrl, client));
        }
    }

    /** Returns the acceptors of a hosted group. Always returns the same instance for a group. */
    public Acceptors of(int group) {
        return find(group).orElseThrow();
    }

    /** Returns the acceptors of a group, or an empty result if this node does not host it. */
    Optional<GroupAcceptors> find(int group) {
        return Optional.ofNullable(byNumber.get(group));
    }
}
