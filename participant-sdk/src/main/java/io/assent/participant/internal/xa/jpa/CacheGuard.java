package io.assent.participant.internal.xa.jpa;

import io.assent.participant.internal.xa.branch.CacheChanges;
import io.assent.participant.internal.xa.spring.BranchVisibility;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides how the current thread may use a {@link BranchAwareCache}. Until it has a tracker, no thread is in a branch,
 * and the cache behaves like Hibernate's own.
 */
final class CacheGuard {

    private volatile @Nullable UnitOfWorkTracker units;

    void follow(UnitOfWorkTracker tracker) {
        units = tracker;
    }

    /** Returns whether the values that this thread loads are known to be committed. */
    boolean mayPutLoaded() {
        UnitOfWorkTracker tracker = units;
        return tracker == null || !new BranchVisibility(tracker).mayBeUncommitted();
    }

    /** Returns whether this thread's transaction has changed the rows behind a part of the cache. */
    boolean isChanged(Object part) {
        UnitOfWorkTracker tracker = units;
        return tracker != null && new BranchVisibility(tracker).hasChangedCached(part);
    }

    /** Records a change if this thread writes in a branch, and returns whether it does. */
    boolean recordChange(Object part) {
        Optional<CacheChanges> changes = changes();
        changes.ifPresent(pending -> pending.add(part));
        return changes.isPresent();
    }

    /** Keeps an invalidation for the outcome if this thread writes in a branch, and returns whether it does. */
    boolean defer(Runnable invalidation) {
        Optional<CacheChanges> changes = changes();
        changes.ifPresent(pending -> pending.defer(invalidation));
        return changes.isPresent();
    }

    /** Runs an invalidation at the outcome if this thread writes in a branch, and otherwise now. */
    void runAtOutcome(Runnable invalidation) {
        if (!defer(invalidation)) {
            invalidation.run();
        }
    }

    private Optional<CacheChanges> changes() {
        UnitOfWorkTracker tracker = units;
        return tracker == null ? Optional.empty() : tracker.cacheChanges();
    }
}
