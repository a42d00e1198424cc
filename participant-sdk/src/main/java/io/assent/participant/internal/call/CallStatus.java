package io.assent.participant.internal.call;

/**
 * The status of a response.
 *
 * @param text the status as its transport writes it, such as {@code 409} or {@code NOT_FOUND}
 */
public record CallStatus(Kind kind, String text) {

    /** The status of a response that has not been produced yet. It is no error, because it may still be a success. */
    public static final CallStatus UNDECIDED = new CallStatus(Kind.UNDECIDED, "undecided");

    /** The meaning of a status. */
    public enum Kind {
        UNDECIDED,
        SUCCESS,
        /** A success, after which the work can continue. */
        ACCEPTED,
        /** Neither a success nor an error. */
        REDIRECT,
        /** An error that only the called service, or a gateway that has not passed the request on, would send. */
        REJECTED,
        /** Any other error. A gateway may have sent it after it has lost the service's response. */
        FAILED,
        /** A gateway says that it has received no valid response. */
        LOST_BY_GATEWAY
    }

    public boolean isSuccess() {
        return kind == Kind.SUCCESS || kind == Kind.ACCEPTED;
    }

    public boolean isError() {
        return kind == Kind.REJECTED || isFailure();
    }

    /** Returns whether the status is an error other than {@link Kind#REJECTED}. */
    public boolean isFailure() {
        return kind == Kind.FAILED || kind == Kind.LOST_BY_GATEWAY;
    }

    @Override
    public String toString() {
        return text;
    }
}
