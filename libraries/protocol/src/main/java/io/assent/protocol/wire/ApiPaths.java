package io.assent.protocol.wire;

/**
 * The paths of a coordinator's REST API, for its controllers, access rules, filters and clients. {@link Urls#expand}
 * fills in the variable of a template.
 */
public final class ApiPaths {

    public static final String BASE = "/v1";

    // Transactions

    public static final String TRANSACTIONS = "/v1/transactions";
    public static final String TRANSACTION = "/v1/transactions/{id}";
    public static final String TRANSACTION_BRANCHES = "/v1/transactions/{id}/branches";
    public static final String TRANSACTION_COMMIT = "/v1/transactions/{id}/commit";
    public static final String TRANSACTION_ABORT = "/v1/transactions/{id}/abort";
    public static final String TRANSACTION_EVENTS = "/v1/transactions/{id}/events";
    public static final String TRANSACTION_HEURISTICS = "/v1/transactions/{id}/heuristics";
    public static final String TRANSACTION_LATE_COMMITS = "/v1/transactions/{id}/late-commits";
    public static final String TRANSACTION_RESOLUTION = "/v1/transactions/{id}/resolution";
    public static final String BATCH = "/v1/batch";
    public static final String LEASES = "/v1/leases";
    public static final String LEASES_RELEASE = "/v1/leases/release";

    // Commit pauses
    public static final String PAUSES = "/v1/pauses";
    public static final String PAUSE = "/v1/pauses/{id}";

    // Lookups and reports of participants

    public static final String OUTCOMES_LOOKUP = "/v1/outcomes/lookup";
    public static final String SIGNING_KEYS = "/v1/keys";
    public static final String WAITS = "/v1/waits";
    public static final String ACTIONS = "/v1/actions";
    public static final String RESUMPTIONS = "/v1/resumptions";

    // Monitoring

    public static final String ACTIVITY = "/v1/activity";
    public static final String CALLER = "/v1/caller";
    public static final String EVENTS = "/v1/events";
    public static final String PARTICIPANTS = "/v1/participants";

    // Sagas, for operators. Applications use LraPaths.

    public static final String SAGAS = "/v1/sagas";
    public static final String SAGA = "/v1/sagas/{id}";
    public static final String SAGA_CANCEL = "/v1/sagas/{id}/cancel";
    public static final String SAGA_CLOSE = "/v1/sagas/{id}/close";
    public static final String SAGA_RELEASE = "/v1/sagas/{id}/release";
    public static final String SAGA_RETRY = "/v1/sagas/{id}/retry";
    public static final String SAGA_SETTLE = "/v1/sagas/{id}/settle";

    // The cluster

    public static final String CLUSTER = "/v1/cluster";
    public static final String CLUSTER_CATALOG = "/v1/cluster/catalog";
    public static final String CLUSTER_KEYS = "/v1/cluster/keys";
    public static final String CLUSTER_LAYOUT = "/v1/cluster/layout";
    public static final String CLUSTER_MEASUREMENTS = "/v1/cluster/measurements";
    public static final String CLUSTER_MEMBERS = "/v1/cluster/members";
    public static final String CLUSTER_PAUSE = "/v1/cluster/pause";
    public static final String CLUSTER_RESUME = "/v1/cluster/resume";
    public static final String CLUSTER_CONTRADICTIONS = "/v1/cluster/contradictions";
    public static final String CLUSTER_PLAN = "/v1/cluster/plan";
    public static final String CLUSTER_SLOTS = "/v1/cluster/slots";
    public static final String CLUSTER_VERSION = "/v1/cluster/version";
    public static final String CLUSTER_NODES = "/v1/cluster/nodes";
    public static final String CLUSTER_NODE = "/v1/cluster/nodes/{id}";
    public static final String CLUSTER_NODE_DRAIN = "/v1/cluster/nodes/{id}/drain";
    public static final String GROUP_COMMITS = "/v1/cluster/groups/{group}/commits";
    public static final String GROUP_LEADER = "/v1/cluster/groups/{group}/leader";
    public static final String GROUP_SNAPSHOT = "/v1/cluster/groups/{group}/snapshot";

    // The acceptors of Paxos Commit

    public static final String ACCEPTOR = "/v1/acceptor";
    public static final String ACCEPTOR_VOTES = "/v1/acceptor/votes";
    public static final String ACCEPTOR_RELAYS = "/v1/acceptor/relays";
    public static final String ACCEPTOR_PROMISES = "/v1/acceptor/promises";
    public static final String ACCEPTOR_ACCEPTANCES = "/v1/acceptor/acceptances";
    public static final String ACCEPTOR_SEALS = "/v1/acceptor/seals";
    public static final String ACCEPTOR_UNLEARNED = "/v1/acceptor/unlearned";
    public static final String ACCEPTOR_REPORTS = "/v1/acceptor/reports";

    private ApiPaths() {}
}
