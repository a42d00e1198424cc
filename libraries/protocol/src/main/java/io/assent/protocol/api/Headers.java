package io.assent.protocol.api;

/** Names of the HTTP header fields that Assent defines or relies on. */
public final class Headers {

    /**
     * The idempotency key of a begin request, 1 to 128 visible ASCII characters. The same key returns the same
     * transaction.
     */
    public static final String IDEMPOTENCY_KEY = "Idempotency-Key";

    /**
     * Marks a request that one node has forwarded to another, or a client's probe of a node. Such a request is never
     * forwarded again.
     */
    public static final String FORWARDED = "Assent-Forwarded";

    /** On a request to a participant: a {@link CoordinatorSignature} for each addressee, space-separated. */
    public static final String ENDPOINT_SIGNATURE = "Assent-Endpoint-Signature";

    /** On an inquiry from one participant to another: the HMAC of the addressed endpoint under their secret. */
    public static final String PEER_SIGNATURE = "Assent-Peer-Signature";

    /**
     * Between nodes, while slots move. In a 503 response to a begin request: the group to try next. In a forwarded begin
     * request: the group that must handle it.
     */
    public static final String GROUP = "Assent-Group";

    /** In a response about a transaction: the base URL of its group's leader. */
    public static final String LEADER = "Assent-Leader";

    /**
     * In a response: the name of the authenticated client. In a forwarded request: the identity of a client that
     * authenticated with a certificate.
     */
    public static final String CALLER = "Assent-Caller";

    /** In the response to a read: the consistency level at which it was served. */
    public static final String CONSISTENCY = "Assent-Consistency";

    /** In a response about a transaction: the Raft term of the state from which it was produced. */
    public static final String TERM = "Assent-Term";

    /** In a response about a transaction: the log index of the state from which it was produced. */
    public static final String INDEX = "Assent-Index";

    /** In the response to a read: the maximum age of the state, as an ISO 8601 duration. */
    public static final String STALENESS = "Assent-Staleness";

    /** On a business call: the transaction id. */
    public static final String TRANSACTION = "Assent-Transaction";

    /** On a business call: the transaction's protocol. */
    public static final String PROTOCOL = "Assent-Protocol";

    /** On a business call: the base URLs of the coordinators. This is only a hint. */
    public static final String COORDINATOR = "Assent-Coordinator";

    /** On a business call: the time left until the deadline, as an ISO 8601 duration. */
    public static final String TIMEOUT = "Assent-Timeout";

    /** On a business call: {@code now} when it is the last one to this participant in this transaction. */
    public static final String PREPARE = "Assent-Prepare";

    /** On a business call: the live branches that the caller knows. */
    public static final String BRANCHES = "Assent-Branches";

    /** On a business call: the participants whose branches are waiting for the response to this call. */
    public static final String WAITING = "Assent-Waiting";

    /**
     * On a business call: {@code unproven}, which asks for {@link #BRANCH} in every response.
     */
    public static final String PATH = "Assent-Path";

    /** On a call without a transaction: the caller has one, which has ended or does not include this host. */
    public static final String UNPROPAGATED = "Assent-Unpropagated";

    /**
     * On a business call: the caller can send it again. In a 503 response to such a call: nothing was executed, because
     * the instance is shutting down.
     */
    public static final String RESEND = "Assent-Resend";

    /** On a business call: {@code ?1} if the caller can commit without it. */
    public static final String OPTIONAL = "Assent-Optional";

    /** On a business call: {@code ?1} if the transaction cannot commit without the response. */
    public static final String REQUIRED = "Assent-Required";

    /** On an optional call: {@code ?1} if an error response must leave no work, not even work that has succeeded. */
    public static final String UNDO = "Assent-Undo";

    /** In the response to a business call: the branches that the call used, and their transaction. */
    public static final String BRANCH = "Assent-Branch";

    private Headers() {}
}
