package io.assent.protocol;

/** The reason why a leader rejects a request for a transaction. A rejected request has no effect. */
public enum RequestRefusal {
    /** The request depends on a record that is not applied yet, such as this leader's adoption of the transaction. */
    ADOPTING,
    /** Commit or abort has already been requested. */
    NOT_ACTIVE,
    /** The participant is already enlisted with a different endpoint or branch token. */
    BRANCH_CONFLICT,
    /** The participant does not support the transaction's protocol. */
    UNSUPPORTED_PROTOCOL,
    /** The commit request omits the branch list, and no branch is enlisted. */
    NO_BRANCHES,
    /** A retried commit request lists different participants than the decision. */
    BRANCH_MISMATCH,
    /** Abort was requested, but the transaction has committed. */
    ALREADY_COMMITTED,
    /** An operator tried to resolve a branch that needs no resolution, or a branch of an undecided transaction. */
    NOTHING_TO_RESOLVE
}
