package io.assent.coordinator.backup;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.LockedDirectory;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeProperties;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Ensures that competing restores create at most one cluster.
 *
 * <p>A restoring node hosts every group, and proceeds only once a majority of the nodes of group 0 has granted its
 * attempt. A node grants an attempt only while it has no data, and persists the grant before it reports it. It never
 * grants a second attempt, so two attempts cannot both have a majority.
 */
@Component
public final class RestoreGrants {

    /** What an operator can do when the nodes have granted different attempts. */
    public static final String START_OVER =
            "To start over, stop all nodes, empty their data directories, and restore on one node only.";

    /** Separates the node id from the random part of an attempt id. It cannot occur in a node id. */
    private static final String SEPARATOR = "~";

    private final String self;
    private final List<String> voters;
    private final Path dataDir;
    private final Path file;
    private final Set<String> grantedBy = ConcurrentHashMap.newKeySet();
    private volatile @Nullable String ownAttempt;

    public RestoreGrants(ClusterLayout layout, NodeProperties node) {
        this.self = layout.self().id();
        this.voters = layout.groups().getFirst().replicas().stream()
                .map(ClusterLayout.Node::id)
                .toList();
        this.dataDir = node.dataDir();
        this.file = dataDir.resolve("restore-grant");
    }

    /** Returns the attempt that this node has granted, or null if there is none. */
    public @Nullable String granted() {
        try {
            return Files.exists(file) ? Files.readString(file).strip() : null;
        } catch (IOException e) {
            throw LockedDirectory.unusable(dataDir, e);
        }
    }

    /** Returns whether this node has granted the attempt of another node. */
    public boolean hasGrantedAnother() {
        String attempt = granted();
        return attempt != null && !isOwn(attempt);
    }

    /**
     * Grants an attempt, unless this node has granted that of another node. An attempt of its own is abandoned, which
     * is safe because no other node counts its grants.
     *
     * @return whether the grant is now on disk
     */
    public boolean grant(String attempt) {
        return LockedDirectory.open(dataDir, lock -> {
            try (lock) {
                boolean free = !hasGrantedAnother() || attempt.equals(granted());
                if (free) {
                    DurableFiles.write(file, attempt + "\n");
                }
                return free;
            }
        });
    }

    private boolean isOwn(String attempt) {
        return attempt.startsWith(self + SEPARATOR);
    }

    /**
     * Begins this node's attempt. After a restart it resumes the previous one, which other nodes may have granted.
     *
     * @throws StartupRefusedException if this node has granted the attempt of another node
     */
    public void beginAttempt() {
        String previous = granted();
        String attempt = previous != null && isOwn(previous) ? previous : self + SEPARATOR + UUID.randomUUID();
        if (!grant(attempt)) {
            throw new StartupRefusedException(
                    "Cannot restore the groups, because this node has granted the restore " + previous
                            + " of another node.",
                    "Replace assent.cluster.restore with assent.cluster.join to join that node. " + START_OVER);
        }
        grantedBy.add(self);
        ownAttempt = attempt;
    }

    /** Returns this node's attempt until its groups have started, and otherwise null. */
    public @Nullable String ownAttempt() {
        return ownAttempt;
    }

    /** Counts a node's grant if it is for this node's attempt. */
    public void count(String node, @Nullable String attempt) {
        if (attempt != null && attempt.equals(ownAttempt) && voters.contains(node)) {
            grantedBy.add(node);
        }
    }

    /** Returns how many more nodes must grant this node's attempt. */
    public int missing() {
        return Math.max(0, voters.size() / 2 + 1 - grantedBy.size());
    }

    /** Discards the grant. This node must have data by now, which prevents any further grant. */
    public void finish() {
        ownAttempt = null;
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw LockedDirectory.unusable(dataDir, e);
        }
    }
}
