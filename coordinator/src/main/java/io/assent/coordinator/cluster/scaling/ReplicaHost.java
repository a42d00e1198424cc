package io.assent.coordinator.cluster.scaling;

import io.assent.protocol.state.Catalog;
import java.io.IOException;

/** Opens and deletes this node's replicas while it runs. */
public interface ReplicaHost {

    /** Returns the id of this node's replicas. */
    String replica();

    /**
     * Opens the replicas that a catalog places on this node, and deletes the others. Does nothing if that has been done
     * and no replica needs to be reopened. Only one thread may call this method.
     */
    void follow(Catalog catalog) throws IOException;
}
