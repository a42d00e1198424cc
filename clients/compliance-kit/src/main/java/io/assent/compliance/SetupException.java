package io.assent.compliance;

/** Ends a run whose options, coordinator or service do not allow a test. The message is meant for the user. */
final class SetupException extends RuntimeException {

    SetupException(String message) {
        super(message);
    }
}
