package io.assent.protocol.participant;

import io.assent.protocol.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * An unusual event at a branch. Every notice is counted. A notice also raises an alert if no ordering of valid messages
 * can explain it (rule P11).
 */
public enum Notice {
    /** PREPARE arrived for a committed branch. The message is a late duplicate. */
    LATE_PREPARE(false),
    /** PREPARE arrived with an older term than one already seen (rule P6). */
    STALE_TERM(false),
    /** A message received no reply because it was invalid, an action was in progress, or the state was uncertain. */
    UNANSWERED(false),
    /** COMMIT arrived for a branch that never voted. */
    COMMIT_BEFORE_VOTE(true),
    /** A message, a lookup or a peer reported the commit of an aborted branch. */
    COMMIT_AFTER_ABORT(Outcome.ABORTED),
    /** COMMIT arrived for a branch of which repeated reads found no trace in the resource. */
    COMMIT_WITHOUT_FACTS(true),
    /** A message, a lookup or a peer reported the abort of a committed branch. */
    ABORT_AFTER_COMMIT(Outcome.COMMITTED),
    /** A message, a lookup or a peer reported the abort of a branch that has persisted the commit decision. */
    ABORT_AFTER_PRE_COMMIT(Outcome.COMMITTED),
    /** A branch has rolled back, although the initiator in the same process was told that it commits. */
    ABORT_AFTER_REPORTED_COMMIT(Outcome.ABORTED),
    /** COMMIT_ONE_PHASE arrived for a branch that has persisted the commit decision. */
    ONE_PHASE_AFTER_PRE_COMMIT(true),
    /** PRE_COMMIT arrived for a branch that has not voted. */
    PRE_COMMIT_BEFORE_VOTE(true),
    /** The outcome of a prepared branch has been forgotten. An operator must complete the branch. */
    EXPIRED_IN_DOUBT(true),
    /** A prepared branch belongs to a transaction that no known coordinator began, so its outcome is not looked up. */
    FOREIGN_IN_DOUBT(true);

    private final boolean alert;
    private final @Nullable Outcome contradicted;

    Notice(boolean alert) {
        this.alert = alert;
        this.contradicted = null;
    }

    Notice(Outcome contradicted) {
        this.alert = true;
        this.contradicted = contradicted;
    }

    /** Returns the branch's own outcome if this notice means that it has met the other one, otherwise null (rule P16). */
    public @Nullable Outcome contradictedOutcome() {
        return contradicted;
    }

    /** Returns whether this notice needs an operator's attention. */
    public boolean isAlert() {
        return alert;
    }
}
