package io.assent.protocol.api;

import java.util.Arrays;
import java.util.Optional;

/**
 * The stable problem types of the API. Clients should base their error handling on the type, never on the title or the
 * detail message.
 */
public enum ProblemType {
    /** The request has malformed JSON, an unknown or invalid field, or a value that exceeds its limit. */
    INVALID_REQUEST("invalid-request", 400, "Invalid request"),
    /** The value is not a transaction ID. */
    MALFORMED_ID("malformed-id", 400, "Malformed transaction ID"),
    /** The scheme, user info, fragment or host of an endpoint URL is not allowed. */
    ENDPOINT_NOT_ALLOWED("endpoint-not-allowed", 400, "Endpoint not allowed"),
    /** Credentials are missing or wrong. */
    UNAUTHENTICATED("unauthenticated", 401, "Authentication required"),
    /** The caller lacks the required permission. */
    FORBIDDEN("forbidden", 403, "Permission denied"),
    /** The ID is well formed, but the leader of its birth term is still active and never issued it. */
    NOT_FOUND("not-found", 404, "Transaction not found"),
    /** The saga was never started, or its retention period has ended. */
    SAGA_NOT_FOUND("saga-not-found", 404, "Saga not found"),
    /** The state of the saga or of its step does not allow the request. The detail says why. */
    SAGA_CONFLICT("saga-conflict", 409, "Saga state does not allow the request"),
    /** The commit request omits {@code branches}, and no branch is enlisted. */
    NO_BRANCHES("no-branches", 409, "No branches enlisted"),
    /** A branch cannot be enlisted because commit or abort has already been requested. */
    NOT_ACTIVE("not-active", 409, "Transaction not active"),
    /** The participant is already enlisted with a different endpoint or branch token. */
    BRANCH_CONFLICT("branch-conflict", 409, "Conflicting branch enlistment"),
    /** A commit request was retried after the decision with a different set of branches. */
    BRANCH_MISMATCH("branch-mismatch", 409, "Branches differ from the decided transaction"),
    /** The participant does not support the transaction's protocol. */
    UNSUPPORTED_PROTOCOL("unsupported-protocol", 409, "Protocol not supported by the participant"),
    /** Commit was requested, but the transaction has aborted. To retry the work, begin a new transaction. */
    TRANSACTION_ABORTED("transaction-aborted", 409, "Transaction aborted"),
    /** Abort was requested, but the transaction has committed. */
    ALREADY_COMMITTED("already-committed", 409, "Transaction already committed"),
    /** An operator tried to resolve a branch that needs no resolution, or a branch of an undecided transaction. */
    NOTHING_TO_RESOLVE("nothing-to-resolve", 409, "Nothing to resolve"),
    /** The state of the cluster prevents the requested change. The detail names the obstacle. */
    CLUSTER_CONFLICT("cluster-conflict", 409, "Cluster change rejected"),
    /** Commits could not be paused. The detail says why. The request can be retried unchanged. */
    PAUSE_REFUSED("pause-refused", 409, "Commit pause refused"),
    /** The commit pause did not last until this request. Discard what was read during it. */
    PAUSE_BROKEN("pause-broken", 409, "Commit pause broken"),
    /** The transaction is no longer retained, or belongs to another incarnation. It may have committed or aborted. */
    EXPIRED("expired", 410, "Transaction outcome expired"),
    /** The request body or one of its lists exceeds a limit. */
    TOO_LARGE("too-large", 413, "Request too large"),
    /** The idempotency key was already used with other fields or another fingerprint. */
    IDEMPOTENCY_CONFLICT("idempotency-conflict", 422, "Idempotency key already used"),
    /** The node is overloaded. The request had no effect, and can be retried unchanged. */
    OVERLOADED("overloaded", 429, "Server overloaded"),
    /** No leader or majority is reachable. The request can be retried unchanged. */
    NO_QUORUM("no-quorum", 503, "No leader reachable"),
    /** The node cannot serve the request yet. The request can be retried unchanged. */
    NOT_READY("not-ready", 503, "Node not ready"),
    /** Returned by a participant when a call that requires a transaction arrives without one. */
    TRANSACTION_REQUIRED("transaction-required", 428, "Transaction required"),
    /** Returned by a participant when work arrives for a branch that is already prepared. */
    BRANCH_PREPARED("branch-prepared", 409, "Branch already prepared"),
    /** Returned by a participant when work arrives for a transaction that has ended or is at or below a horizon. */
    TRANSACTION_OVER("transaction-over", 409, "Transaction already finished"),
    /** Returned by a participant when another instance that uses the same database holds the branch. */
    BRANCH_ELSEWHERE("branch-elsewhere", 409, "Branch held by another instance"),
    /** Returned by a participant when a call tries to work in a branch that is itself waiting for that call. */
    BRANCH_WAITING("branch-waiting", 409, "Branch waiting for itself"),
    /** Returned by a participant when the live branch identified by the caller's token no longer exists. */
    BRANCH_LOST("branch-lost", 409, "Branch lost");

    private static final String PREFIX = "urn:assent:problem:";

    private final String urn;
    private final int status;
    private final String title;

    ProblemType(String name, int status, String title) {
        this.urn = PREFIX + name;
        this.status = status;
        this.title = title;
    }

    /** Returns the value of the {@code type} field, in the form {@code urn:assent:problem:<name>}. */
    public String urn() {
        return urn;
    }

    /** Returns the HTTP status code for this problem type. */
    public int status() {
        return status;
    }

    /** Returns the value of the {@code title} field. */
    public String title() {
        return title;
    }

    /** Returns the problem type with the given URN, or empty if Assent does not define it. */
    public static Optional<ProblemType> ofUrn(String urn) {
        return Arrays.stream(values()).filter(type -> type.urn.equals(urn)).findFirst();
    }
}
