package io.assent.participant.internal.xa.spring;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.OptionalWork;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.xa.branch.BranchRead;
import io.assent.participant.internal.xa.branch.LiveBranch;
import io.assent.protocol.participant.Work;
import java.sql.Savepoint;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of a unit of work, which can be undone by a rollback to a savepoint, so that the branch survives the unit's
 * failure. Two kinds of unit have such a savepoint: a method with a retry annotation, and every unit of an optional
 * call, which is a request whose caller can commit without it.
 *
 * <p>A rollback undoes only this branch's SQL. The attempt therefore watches for two other effects of the unit: a
 * <i>writing call</i>, which is a request that may have changed data in another service, and an overlap with a unit of
 * another database.
 */
final class Attempt {

    private final TransactionContext context;
    private final BranchAccess access;
    private final TransactionContext.Scope watchingCalls;

    /** Null unless {@link #setSavepoint} has succeeded. */
    private @Nullable Savepoint savepoint;

    /** The host of a writing call that the unit has made, possibly on another thread. */
    private volatile @Nullable String calledHost;

    /** Whether the unit has run inside or around a unit of another database. */
    private boolean overlapsOtherUnit;

    Attempt(TransactionContext context, BranchAccess access) {
        this.context = context;
        this.access = access;
        this.watchingCalls = ContextState.of(context).onWritingCall(this::recordWritingCall);
    }

    /** Records a call that no rollback can undo, neither to this savepoint nor to one of the application's own. */
    private void recordWritingCall(String host) {
        calledHost = host;
        access.sealSavepoints("a rollback to a savepoint cannot undo the call to " + host
                + ". Make the call before the savepoint or nested transaction, or after its end");
    }

    /** Returns the host of a call whose changes a rollback would not undo. */
    Optional<String> calledHost() {
        return Optional.ofNullable(calledHost);
    }

    /**
     * Records that the unit runs inside or around a unit of another database. That forbids a retry, because the
     * savepoint does not cover the other database, and the method could change it twice.
     */
    void recordOverlap() {
        overlapsOtherUnit = true;
    }

    /** Stops watching for calls, because the unit is ending. */
    void stopWatching() {
        watchingCalls.close();
    }

    /** Sets the savepoint to which the attempt returns. */
    void setSavepoint() {
        access.setSavepoint().ifPresent(created -> savepoint = created);
    }

    private boolean rollBack() {
        return savepoint != null && access.rollBackTo(savepoint);
    }

    /** Undoes the running unit if its method can safely run again, and returns whether it has. */
    boolean undoForRetry() {
        return calledHost == null && !overlapsOtherUnit && rollBack();
    }

    /**
     * Undoes the running unit of an optional call, and returns whether it has. The unit is not undone once a successful
     * response may have been sent, because the caller would commit in the belief that the work exists.
     */
    boolean undoInOptionalCall(OptionalWork call, OwnMember member, String failure) {
        if (calledHost != null) {
            call.reportUndoFailure("it has called " + calledHost);
            return false;
        }
        // The caller learns of the failure either from an error response or from the deferred abort.
        boolean callerWillKnow = member.deferAbort(failure);
        return callerWillKnow && rollBack();
    }

    /**
     * Registers an action that undoes this unit if the optional call fails later. The unit has succeeded and is about
     * to end.
     *
     * @param inLaterUnit reports whether the thread that runs the action is inside a later unit of the branch
     * @return false if the call has already failed
     */
    boolean tryRegisterUndo(
            OptionalWork call, LiveBranch branch, UnitCallbacks callbacks, BooleanSupplier inLaterUnit) {
        int position = branch.endedUnits().kept() + 1; // The branch has not counted this unit yet.
        boolean hasBranchRow = branch.work().filter(Work::writing).isPresent();
        return call.addWork(() -> {
            callbacks.markUndone();
            if (!hasBranchRow) {
                // The branch had written nothing when this unit ended, so there is no SQL to undo. If a later unit has
                // written, a rollback would remove the branch row that the later unit has inserted.
                return;
            }
            if (inLaterUnit.getAsBoolean()) {
                call.reportUndoFailure(
                        "a second @Branch method has sent the error response itself. Throw an exception instead");
            } else {
                undoEndedUnit(branch, position).ifPresent(call::reportUndoFailure);
            }
        });
    }

    /**
     * Undoes a unit that has ended. The rollback would also discard all later work, so the unit must still be the
     * latest one in its branch.
     *
     * @param position the number of units in the branch, up to and including this one
     * @return the obstacle, or empty if the unit has been undone
     */
    private Optional<String> undoEndedUnit(LiveBranch branch, int position) {
        // The BranchRead serves as a lock against other requests. It is null if the branch no longer has any work.
        try (BranchRead read = branch.beginRead(context.deadline()).orElse(null)) {
            if (!branch.endedUnits().retractLatest(position)) {
                return Optional.of("another call has used the branch since. Make the calls one after the other");
            }
            boolean undone = read != null && read.tryChange(this::rollBack);
            return undone ? Optional.empty() : Optional.of("the rollback to its savepoint failed");
        } catch (BranchRefusedException e) {
            return Optional.of("its branch has been prepared or has timed out");
        }
    }
}
