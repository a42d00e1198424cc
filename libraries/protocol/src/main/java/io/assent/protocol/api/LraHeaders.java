package io.assent.protocol.api;

/** Names of the HTTP header fields of the MicroProfile LRA protocol, in the dialect of Narayana's coordinator. */
public final class LraHeaders {

    /** The URL of a saga. */
    public static final String CONTEXT = "Long-Running-Action";

    /** In a request to an {@code after} link: the URL of the saga that has ended. */
    public static final String ENDED = "Long-Running-Action-Ended";

    /** In a callback of a nested saga: the URL of its parent. */
    public static final String PARENT = "Long-Running-Action-Parent";

    /** The URL at which a participant can read or replace its links. */
    public static final String RECOVERY = "Long-Running-Action-Recovery";

    /** Text that the coordinator stores for a participant and sends with its callbacks. */
    public static final String PARTICIPANT_DATA = "Narayana-LRA-Participant-Data";

    /** In a request to close or cancel: the links of the participant whose data the request replaces. */
    public static final String PARTICIPANT_LINK = "Narayana-LRA-Participant-Link";

    /** The version of the coordinator's API that the client expects. */
    public static final String API_VERSION = "Narayana-LRA-API-version";

    /** Assent's extension for close, cancel and status requests: an initiator's token, and the receipts that it knows. */
    public static final String RECEIPTS = "Assent-Receipts";

    /**
     * Assent's extension for cancel requests: a cause, optionally followed by a space and percent-encoded text. In the
     * response to a status request, its only value is {@link #REASON_OPERATOR}.
     */
    public static final String REASON = "Assent-Reason";

    /** The value of {@link #REASON} in the status of a top-level saga that an operator has cancelled. */
    public static final String REASON_OPERATOR = "operator";

    /** Assent's extension for the response to a callback: {@code done} if it has succeeded, or else {@code failed}. */
    public static final String CALLBACK = "Assent-Callback";

    private LraHeaders() {}
}
