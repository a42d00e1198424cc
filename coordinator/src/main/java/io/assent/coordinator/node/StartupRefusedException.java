package io.assent.coordinator.node;

import org.jspecify.annotations.Nullable;

/**
 * Signals that the node must not start because of its configuration or its data, or because the other nodes have not
 * admitted it. Includes the action that an operator should take.
 */
public final class StartupRefusedException extends RuntimeException {

    /** The recommended action for a replica that may have lost its votes or promises. */
    public static final String JOIN_ANEW =
            "Keep the other nodes running, move any remaining files out of this node's data directory,"
                    + " and start this node with assent.cluster.join set to the URL of another node. It then"
                    + " rejoins as a new replica. If there are no other nodes, or they do not form a majority, restore"
                    + " a backup with assent.cluster.restore instead.";

    /** Follows any other advice to join, which cannot work without a majority. */
    public static final String WITHOUT_MAJORITY =
            "A node can join only while a majority of the nodes runs with its data. If a majority has lost its data,"
                    + " run \"assent backup create --allow-local\" against a survivor, and restore that backup with"
                    + " assent.cluster.restore.";

    private final String action;

    /**
     * Creates an exception without a cause.
     *
     * @param description a sentence that describes the problem
     * @param action the recommended action, in full sentences
     */
    public StartupRefusedException(String description, String action) {
        this(description, action, null);
    }

    /** Creates an exception with an underlying cause. */
    public StartupRefusedException(String description, String action, @Nullable Throwable cause) {
        super(description, cause);
        this.action = action;
    }

    /** Creates an exception for a file whose damage or loss may have erased votes, promises or decisions. */
    public static StartupRefusedException dataLost(String description) {
        return new StartupRefusedException(
                description,
                "Do not change the file, and do not replace it with an older copy. If the disk cannot be repaired: "
                        + JOIN_ANEW);
    }

    /** Creates an exception for the first node of a grown cluster that has started without its data. */
    public static StartupRefusedException secondCluster() {
        return new StartupRefusedException(
                "This node has started as a new single-node cluster, but a running cluster lists it as a member.",
                "If a volume is not mounted, mount it. Otherwise empty the data directory, and start this node with"
                        + " assent.cluster.join set to the URL of another node.");
    }

    /** Returns the action that an operator should take. */
    public String action() {
        return action;
    }
}
