package io.assent.coordinator.paxos.network;

import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.OwnUrl;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.springframework.stereotype.Component;

/** The acceptors of each hosted group. */
@Component
public final class AcceptorsByGroup {

    private final Map<Integer, GroupAcceptors> byNumber = new HashMap<>();

    AcceptorsByGroup(OwnAcceptors own, ClusterLayout layout, OwnUrl ownUrl, NodeClient client) {
        for (OwnAcceptor acceptor : own.all()) {
            byNumber.put(acceptor.group(), new GroupAcceptors(acceptor, layout, ownUrl, client));
        }
    }

    /** Those of a group of which this node holds a replica; always the same object. */
    public Acceptors of(int group) {
        return find(group).orElseThrow();
    }

    /** Those of a group, or nothing when this node holds no replica of it. */
    Optional<GroupAcceptors> find(int group) {
        return Optional.ofNullable(byNumber.get(group));
    }
}
