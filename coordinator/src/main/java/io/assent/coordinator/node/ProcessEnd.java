package io.assent.coordinator.node;

import org.jspecify.annotations.Nullable;

/**
 * Terminates the process after an unrecoverable failure. The data on disk remains valid, so a supervisor can restart
 * the process.
 */
@FunctionalInterface
public interface ProcessEnd {

    /**
     * Initiates termination and returns immediately. May be called on any thread.
     *
     * @param reason a sentence that explains the failure to an operator
     * @param cause the underlying exception, or null
     */
    void because(String reason, @Nullable Throwable cause);

    /** Like {@link #because}, for a node that has done its work. The exit status tells a supervisor not to restart it. */
    default void normally(String reason) {
        because(reason, null);
    }
}
