package io.assent.participant.internal.xa.branch;

/**
 * Tracks whether one {@link LiveBranch} may have changed data. Such a branch is enlisted before a response is sent, so
 * that a lost response cannot hide it from the commit (rule L9).
 *
 * <p>A unit of work counts as a change from its beginning, unless it is declared read-only. If it turns out to have
 * only read, the answer returns to what it was before that unit.
 */
final class ChangeTracker {

    private volatile boolean mayHaveChanges;
    private volatile boolean hadChangesBeforeUnit;

    void unitBegins(boolean writing) {
        hadChangesBeforeUnit = mayHaveChanges;
        mayHaveChanges = mayHaveChanges || writing;
    }

    void unitHasOnlyRead() {
        mayHaveChanges = hadChangesBeforeUnit;
    }

    boolean mayHaveChanges() {
        return mayHaveChanges;
    }
}
