package io.assent.protocol;

/**
 * Thrown when a string or byte array is not a valid transaction id because it has the wrong length, contains an illegal
 * character or encodes an unknown protocol.
 */
public final class MalformedTransactionIdException extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    MalformedTransactionIdException(String message) {
        super(message);
    }
}
