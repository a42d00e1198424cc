package io.assent.coordinator.leader;

import io.assent.protocol.state.ClusterVersion;
import java.io.IOException;

/**
 * The {@linkplain ClusterVersion cluster version} that this node has persisted. A release that does not support this
 * version refuses to open the node's data.
 */
public interface StoredVersion {

    /** Returns the persisted version, or {@link ClusterVersion#ORIGINAL} until the node has opened its data. */
    int get();

    /**
     * Persists a version, unless the stored one is at least as high.
     *
     * @throws IOException if the version could not be written, or the node has not opened its data yet
     */
    void raiseTo(int version) throws IOException;
}
