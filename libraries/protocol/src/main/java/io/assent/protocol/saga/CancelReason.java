package io.assent.protocol.saga;

/**
 * Why a top-level saga was cancelled. It is for display only.
 *
 * @param text the words of the application or the operator, possibly empty
 */
public record CancelReason(Cause cause, String text) {

    /** The reason of a request that states none. */
    public static final CancelReason NONE = new CancelReason(Cause.REQUESTED, "");

    /** The kind of a reason. The names are persistent. */
    public enum Cause {
        /** The saga's method has thrown an exception. */
        EXCEPTION,
        /** The saga's request has ended with an error response. */
        ERROR_RESPONSE,
        /** A step may be in effect although its caller has not seen it succeed. */
        HIDDEN_STEP,
        /** An application has cancelled the saga for any other reason. */
        REQUESTED,
        /** The saga has reached its time limit. */
        TIMEOUT,
        /** An operator has cancelled the saga. */
        OPERATOR
    }

    /** Parses an application's cause and its text. Accepts any value, so that no cancellation fails. */
    public static CancelReason parse(String header) {
        String[] parts = header.strip().split(" +", 2);
        Cause cause = switch (parts[0]) {
            case "exception" -> Cause.EXCEPTION;
            case "error-response" -> Cause.ERROR_RESPONSE;
            case "hidden-step" -> Cause.HIDDEN_STEP;
            default -> Cause.REQUESTED;
        };
        String text = parts.length == 1 ? "" : parts[1];
        int length = Math.min(SagaLimits.REASON, text.codePointCount(0, text.length()));
        return new CancelReason(cause, text.substring(0, text.offsetByCodePoints(0, length)));
    }
}
