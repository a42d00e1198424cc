package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.xa.branch.BranchRead;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tells data sources and caches which uncommitted changes the current thread's queries must see, and gives those
 * queries access to the branch outside a unit of work.
 */
public record BranchVisibility(UnitOfWorkTracker units) {

    /**
     * Lends the branch's connection to a query outside a unit of work. Returns empty unless the thread's transaction
     * has work in the participant's branch in this instance.
     *
     * @throws io.assent.participant.BranchRefusedException if there is such work and this instance cannot read it
     */
    public Optional<BranchRead> begin(String participant) {
        return switch (units.position()) {
            case BETWEEN_UNITS, IN_REQUEST ->
                units.participants().named(participant).flatMap(this::begin);
            case NO_TRANSACTION, IN_UNIT, SUSPENDED_UNIT, INDEPENDENT, OTHER_THREAD -> Optional.empty();
        };
    }

    private Optional<BranchRead> begin(XaParticipant participant) {
        ThreadScope scope = units.scope().orElseThrow();
        Optional<BranchRead> read = participant.beginRead(scope.context());
        read.ifPresent(begun -> scope.addRead(begun, participant));
        return read;
    }

    /** Returns whether this thread's queries have a branch to see, and therefore must not go to a read replica. */
    public boolean queriesNeedBranch() {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            return false;
        }
        return switch (units.position()) {
            case IN_UNIT -> threadMayUseBranch(context);
            case BETWEEN_UNITS, IN_REQUEST ->
                units.participants().all().stream().anyMatch(each -> each.hasBranch(context));
            case NO_TRANSACTION, SUSPENDED_UNIT, INDEPENDENT, OTHER_THREAD -> false;
        };
    }

    /** Returns whether this thread's transaction may have changed the participant's data in this instance. */
    public boolean hasChanges(String participant) {
        TransactionContext context = TransactionContext.current();
        return context != null
                && units.participants()
                        .named(participant)
                        .filter(named -> units.hasChanges(named, context))
                        .isPresent();
    }

    /**
     * Returns whether a query misses the changes of {@code @Branch} methods that have already returned, because the
     * request runs the query with {@code REQUIRES_NEW} or {@code NOT_SUPPORTED}. Without the SDK, those methods would
     * have committed, and the query would see their changes.
     */
    public boolean missesFinishedUnits(String participant) {
        return isIndependentBetweenUnits()
                && threadMayUseBranch(TransactionContext.current())
                && hasChanges(participant);
    }

    /**
     * Returns whether the thread's work is independent, and runs inside neither a unit nor an initiating method. Inside
     * those, independent work would miss the uncommitted changes even without the SDK.
     */
    private boolean isIndependentBetweenUnits() {
        return units.position() == WorkPosition.INDEPENDENT && !units.hasSuspendedTransaction();
    }

    /** Only the thread of a received request or of an initiating method may use the transaction's branch. */
    private boolean threadMayUseBranch(@Nullable TransactionContext context) {
        return units.hasEntered(context);
    }

    /** Returns whether a query misses the changes of a received request, because it runs on another thread. */
    public boolean missesRequestThread(String participant) {
        TransactionContext context = TransactionContext.current();
        return context != null
                && !context.isInitiated()
                && units.position() == WorkPosition.OTHER_THREAD
                && hasChanges(participant);
    }

    /** Returns whether a row that this thread has just loaded may have come from a branch. */
    public boolean mayBeUncommitted() {
        return units.scope().filter(ThreadScope::mayReadUncommitted).isPresent();
    }

    /**
     * Returns whether this thread's transaction has changed the rows behind a part of Hibernate's second-level cache,
     * in any database.
     *
     * @param part the identifier under which the change was recorded, such as that of an entry or a region
     */
    public boolean hasChangedCached(Object part) {
        ThreadScope scope = units.scope().orElse(null);
        return scope != null
                && (scope.units().stream().anyMatch(unit -> unit.cacheChanges().contains(part))
                        || units.participants().all().stream()
                                .anyMatch(each -> each.hasChangedCached(scope.context(), part)));
    }
}
