package io.assent.coordinator.leader;

import io.assent.protocol.cluster.ReplicaChange;
import io.assent.protocol.state.ClusterNode;
import java.util.Optional;

/** Changes the voters of the groups that this node leads, and reports the disk space that their replicas need. */
public interface ReplicaSets {

    /** Returns the voters of a group, or an empty result unless this node leads it. */
    Optional<ReplicaChange.Voters> voters(int group);

    /**
     * Starts adding the replica of a node to the voters, or removing it, unless another change is running. An added
     * replica must be open, and votes once it has caught up.
     */
    void reconfigure(int group, ClusterNode node, boolean adds);

    /** Returns whether a replica of a group that this node leads gets no entries until a new term starts. */
    boolean needsNewTerm(int group);

    /** Returns the size of a hosted group's store in bytes. */
    long storeBytes(int group);

    /** Returns the free disk space above this node's reserve in bytes, or 0 if the node is low on space. */
    long roomBytes();
}
