package io.assent.protocol.saga;

/** The state of a top-level or nested saga, as MicroProfile LRA defines it. */
public enum SagaStatus {
    ACTIVE("Active"),
    CLOSING("Closing"),
    CLOSED("Closed"),
    FAILED_TO_CLOSE("FailedToClose"),
    CANCELLING("Cancelling"),
    CANCELLED("Cancelled"),
    FAILED_TO_CANCEL("FailedToCancel");

    private final String wireName;

    SagaStatus(String wireName) {
        this.wireName = wireName;
    }

    /** Returns the spelling in the LRA protocol. */
    public String wireName() {
        return wireName;
    }

    /** Returns whether the saga has ended and every participant has finished or failed. */
    public boolean isFinal() {
        return this != ACTIVE && this != CLOSING && this != CANCELLING;
    }
}
