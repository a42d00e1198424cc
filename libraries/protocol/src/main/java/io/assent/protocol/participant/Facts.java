package io.assent.protocol.participant;

/**
 * The durable state of a branch, as read from the resource.
 *
 * <p>A reader must check for the prepared branch (F1) first, and only then for rows in {@code assent_known} (F4) and
 * {@code assent_branch} (F2, F3). In the opposite order, a branch that commits between the two reads would appear never
 * to have existed.
 */
public enum Facts {
    /** The resource has no trace of the branch, and no earlier command from this instance can still take effect. */
    NONE,
    /**
     * The resource has no trace of the branch, but the transaction is at or below the stored horizon, so its rows may
     * have been deleted.
     */
    FORGOTTEN,
    /** F1: the resource lists the branch as prepared. */
    PREPARED,
    /** F1 and F4: the resource lists the branch as prepared, and the commit decision has been persisted. */
    PRE_COMMITTED,
    /** F2: the branch row is visible, so the branch has committed. */
    COMMITTED,
    /** F3: the tombstone exists, so the branch is aborted and can never be prepared. */
    ABORTED,
    /** The state could not be read, or an earlier command may still take effect. Nothing may be concluded. */
    UNREADABLE
}
