package io.assent.coordinator.cluster.version;

import io.assent.coordinator.leader.StoredVersion;
import io.assent.protocol.state.ClusterVersion;
import java.io.IOException;

/** Keeps a node's cluster version in memory instead of on disk. */
public final class InMemoryVersion implements StoredVersion {

    private volatile int version = ClusterVersion.MINIMUM;
    private volatile boolean failing;

    /** Sets the version, and makes writes succeed. */
    public void reset(int stored) {
        version = stored;
        failing = false;
    }

    public void failWrites(boolean fail) {
        failing = fail;
    }

    @Override
    public int get() {
        return version;
    }

    @Override
    public void raiseTo(int raised) throws IOException {
        if (failing) {
            throw new IOException("No space left on device");
        }
        version = Math.max(version, raised);
    }
}
