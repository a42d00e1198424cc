package io.assent.protocol.saga;

import java.util.regex.Pattern;

/** The meaning of a participant's response to a {@link Callback}, or to a query of its status. */
public enum CallbackResult {
    /** The participant has done what was requested. */
    FINISHED,
    /** The participant has accepted the request and is still working on it. */
    IN_PROGRESS,
    /** The participant can never do what was requested. */
    FAILED,
    /** The status shows that the participant has not received the request. */
    NOT_RECEIVED,
    /** The response proves nothing, so the callback is retried. */
    UNKNOWN;

    /** Matches the start of a body, or of the value of a JSON field that holds a state. */
    private static final String STATE = "(?i)(?:^|\"(?:status|state|result)\"\\s*:\\s*\")";

    private static final Pattern NOT_COMPENSATED = Pattern.compile(STATE + "failed[_ ]?to[_ ]?(?:compensate|cancel)");
    private static final Pattern NOT_COMPLETED = Pattern.compile(STATE + "failed[_ ]?to[_ ]?(?:complete|close)");
    private static final Pattern WORKING = Pattern.compile(STATE + "(?:compensating|completing)(?:\"|$)");
    private static final Pattern WEB_PAGE = Pattern.compile("(?i)<(?:!doctype\\s+)?html\\b");

    /** Interprets the response to a callback. {@code body} has neither surrounding white space nor quotes. */
    public static CallbackResult ofResponse(Relation relation, int status, String body) {
        boolean finished = ((status == 200 || status == 201) && !isWebPage(body)) || status == 204 || status == 410;
        if (relation == Relation.FORGET || relation == Relation.AFTER) {
            return finished ? FINISHED : UNKNOWN;
        }
        if (status == 409 || ((status == 200 || status == 201 || status == 500) && reportsFailure(relation, body))) {
            return FAILED;
        }
        if (status == 200 || status == 201) {
            // With status 500, the same words could describe a temporary error.
            Pattern failure = relation == Relation.COMPENSATE ? NOT_COMPENSATED : NOT_COMPLETED;
            if (failure.matcher(body).find()) {
                return FAILED;
            }
            if (WORKING.matcher(body).find()) {
                return IN_PROGRESS;
            }
            return finished && !body.equals("Active") ? FINISHED : UNKNOWN;
        }
        if (status == 202) {
            return IN_PROGRESS;
        }
        return finished ? FINISHED : UNKNOWN;
    }

    /** Returns whether a body is an HTML document, such as a proxy's login page, which proves nothing. */
    public static boolean isWebPage(String body) {
        return WEB_PAGE.matcher(body).lookingAt();
    }

    /**
     * Interprets the response of a status link.
     *
     * @param awaited COMPLETE or COMPENSATE
     * @param nested whether the participant is in a nested saga, where it may be compensated after it has completed
     */
    public static CallbackResult ofStatus(Relation awaited, boolean nested, int status, String body) {
        boolean stillClosed =
                nested && awaited == Relation.COMPENSATE && (body.equals("Completed") || body.equals("Completing"));
        if (status == 412 || (status == 200 && (body.equals("Active") || stillClosed))) {
            return NOT_RECEIVED;
        }
        CallbackResult result = ofResponse(awaited, status, body);
        // Unlike the response to the request itself, a status proves success only by naming it.
        boolean proven = status == 410 || body.equals("Completed") || body.equals("Compensated");
        return result == FINISHED && !proven ? UNKNOWN : result;
    }

    private static boolean reportsFailure(Relation relation, String body) {
        return body.equals("FailedToCompensate")
                || body.equals("FailedToComplete")
                || body.equals(relation == Relation.COMPENSATE ? "Completed" : "Compensated");
    }
}
