package io.assent.protocol.state;

import org.jspecify.annotations.Nullable;

/**
 * Signals that a node holds one decision and has met another, so that it must stop. The node passes the message to the
 * other nodes, which show it to operators (rule L15).
 */
public final class ContradictionException extends IllegalStateException {

    public ContradictionException(String message) {
        this(message, null);
    }

    public ContradictionException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
