package io.assent.coordinator.paxos.storage;

import org.jspecify.annotations.Nullable;

/**
 * Signals that the acceptor stopped before it could reply. Whether the request was persisted is unknown until the
 * storage is reopened. All requests are idempotent, so the sender may retry then.
 */
public final class AcceptorFailedException extends RuntimeException {

    AcceptorFailedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
