package io.assent.coordinator.raft;

import io.assent.coordinator.leader.StoredVersion;
import io.assent.coordinator.node.LockedDirectory;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.state.ClusterVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Stores this node's cluster version in its {@link NodeMarker}, which every release reads before any other data. */
public final class MarkerVersion implements StoredVersion {

    private final Path dataDir;
    private final Path file;
    private volatile @Nullable NodeMarker marker;

    /**
     * Creates an instance that has no version until it is {@linkplain #open opened}.
     *
     * @param markerPath the location of the marker file, or null for the default inside the data directory
     */
    public MarkerVersion(Path dataDir, @Nullable Path markerPath) {
        this.dataDir = dataDir;
        this.file = NodeMarker.file(dataDir, markerPath);
    }

    /**
     * Reads the marker. Must follow {@link RaftNode#start}, after which only this instance changes the version.
     *
     * @throws StartupRefusedException if the marker cannot be read
     */
    public void open() {
        try {
            marker = NodeMarker.read(file);
        } catch (IOException e) {
            throw LockedDirectory.unusable(dataDir, e);
        }
    }

    @Override
    public int get() {
        NodeMarker current = marker;
        return current == null ? ClusterVersion.ORIGINAL : current.version();
    }

    @Override
    public synchronized void raiseTo(int version) throws IOException {
        NodeMarker current = marker;
        if (current == null) {
            throw new IOException("The node has not opened its data yet");
        }
        if (version > current.version()) {
            marker = NodeMarker.update(
                    file, stored -> Objects.requireNonNullElse(stored, current).withVersion(version));
        }
    }
}
