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
                    + " rejoins as a new replica.";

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

    /** Returns the action that an operator should take. */
    public String action() {
        return action;
    }
}
