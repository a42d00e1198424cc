package io.assent.coordinator.saga;

/** Signals that this node has stopped leading a saga's group. A change in progress may or may not take effect. */
public final class NotLeaderException extends RuntimeException {

    NotLeaderException() {
        super("This node no longer leads the group", null, false, false);
    }
}
