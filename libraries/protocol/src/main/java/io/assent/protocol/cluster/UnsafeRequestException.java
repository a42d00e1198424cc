package io.assent.protocol.cluster;

/** Rejects a request to change the cluster. The message names the obstacle and the remedy, in full sentences. */
public final class UnsafeRequestException extends RuntimeException {

    public UnsafeRequestException(String message) {
        super(message, null, false, false);
    }
}
