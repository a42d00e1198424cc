package io.assent.protocol.api;

/** Names of the HTTP header fields that Assent defines or relies on. */
public final class Headers {

    /** Key of a begin: the same key gives the same transaction; 1 to 128 visible ASCII characters. */
    public static final String IDEMPOTENCY_KEY = "Idempotency-Key";

    /** On a request that one node passed on to another; it is never passed on again. */
    public static final String FORWARDED = "Assent-Forwarded";

    /** On a request to a participant: an unbound {@link CoordinatorSignature} for each addressee, space-separated. */
    public static final String COORDINATOR_SIGNATURE = "Assent-Coordinator-Signature";

    /** On a request to a participant: a bound {@link CoordinatorSignature} for each addressee, space-separated. */
    public static final String ENDPOINT_SIGNATURE = "Assent-Endpoint-Signature";

    /** On an inquiry from one participant to another: the HMAC of the addressed endpoint under their secret. */
    public static final String PEER_SIGNATURE = "Assent-Peer-Signature";

    /** On an answer about a transaction: base URL of the node that leads its group. */
    public static final String LEADER = "Assent-Leader";

    /**
     * On the answer to a client that is known by name: that name. On a request that a node passes on for a client with a
     * certificate: whose it is.
     */
    public static final String CALLER = "Assent-Caller";

    /** On the answer of a read: the level at which it was served. */
    public static final String CONSISTENCY = "Assent-Consistency";

    /** On an answer about a transaction: Raft term of the state that gave it. */
    public static final String TERM = "Assent-Term";

    /** On an answer about a transaction: log index of the state that gave it. */
    public static final String INDEX = "Assent-Index";

    /** On the answer of a read: how old the state may be, an ISO-8601 duration. */
    public static final String STALENESS = "Assent-Staleness";

    /** On a business call: the transaction id. */
    public static final String TRANSACTION = "Assent-Transaction";

    /** On a business call: the transaction's protocol. */
    public static final String PROTOCOL = "Assent-Protocol";

    /** On a business call: base URLs of the coordinators, a hint. */
    public static final String COORDINATOR = "Assent-Coordinator";

    /** On a business call: the time that was left when it was sent, an ISO-8601 duration. */
    public static final String TIMEOUT = "Assent-Timeout";

    /** On a business call: {@code now} when it is the last one to this participant in this transaction. */
    public static final String PREPARE = "Assent-Prepare";

    /** On a business call: the members that answers of the called host have carried so far. */
    public static final String BRANCHES = "Assent-Branches";

    /** On a business call: the participants whose branch cannot go on before this call has been answered. */
    public static final String WAITING = "Assent-Waiting";

    /**
     * On a business call: {@code proven} when answers on its path have lately carried {@link #BRANCH} to the caller,
     * any other word when not. It speaks of this one call and is never passed on.
     */
    public static final String PATH = "Assent-Path";

    /** On the answer of a business call: the members that it touched. */
    public static final String BRANCH = "Assent-Branch";

    private Headers() {}
}
