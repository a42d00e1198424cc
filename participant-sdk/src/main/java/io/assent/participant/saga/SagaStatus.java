package io.assent.participant.saga;

/** The status of a saga at its coordinator. */
public enum SagaStatus {

    /** Steps may join. */
    ACTIVE,

    /** The steps stay in effect, and not all participants know that yet. */
    CLOSING,

    /** The steps stay in effect. */
    CLOSED,

    /** The steps stay in effect, but a participant has failed to complete and needs an operator. */
    FAILED_TO_CLOSE,

    /** The steps are being compensated. */
    CANCELLING,

    /** All steps have been compensated. */
    CANCELLED,

    /** A compensation has failed permanently and needs an operator. */
    FAILED_TO_CANCEL;

    /** Returns whether the saga has closed, regardless of the progress of its participants. */
    public boolean isClosed() {
        return this == CLOSING || this == CLOSED || this == FAILED_TO_CLOSE;
    }

    /** Returns whether the saga has been cancelled, regardless of the progress of its compensations. */
    public boolean isCancelled() {
        return this == CANCELLING || this == CANCELLED || this == FAILED_TO_CANCEL;
    }
}
