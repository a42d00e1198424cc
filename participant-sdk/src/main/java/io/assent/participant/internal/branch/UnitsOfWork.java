package io.assent.participant.internal.branch;

import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Which unit of work runs on which thread. A transaction's context may travel to other threads; its branch does not: a
 * thread may work in it only where the request, or the initiator's method, entered.
 */
public final class UnitsOfWork {

    /** A thread that may work in the branch of a transaction. */
    private static final class Place {
        private final TransactionContext context;
        private final boolean implicit;
        private final BooleanSupplier answered;
        private final List<BranchRead> reads = new ArrayList<>();
        private @Nullable UnitOfWork unit;

        /** The isolation level of the {@code @Transactional} method that is being called. */
        private Isolation isolation = Isolation.DEFAULT;

        Place(TransactionContext context, boolean implicit, BooleanSupplier answered) {
            this.context = context;
            this.implicit = implicit;
            this.answered = answered;
        }
    }

    // Like Spring's own transaction, what a thread works in belongs to the thread.
    private static final ThreadLocal<@Nullable Place> PLACES = new ThreadLocal<>();

    /**
     * Work that stays whatever the outcome is, because the application says so.
     *
     * @param context the transaction in which it is done
     * @param unit the one that had begun before; what a later one does is in the branch again
     */
    private record Apart(
            TransactionContext context, @Nullable UnitOfWork unit) {}

    private static final ThreadLocal<@Nullable Apart> APART = new ThreadLocal<>();

    private final Supplier<Optional<BranchWork>> branchWork;

    /**
     * The units of one service.
     *
     * @param branchWork gives where they begin and end; empty in a service without a participant id
     */
    public UnitsOfWork(Supplier<Optional<BranchWork>> branchWork) {
        this.branchWork = branchWork;
    }

    /** Where units begin and end; empty in a service without a participant id. */
    Optional<BranchWork> branchWork() {
        return branchWork.get();
    }

    /**
     * Lets this thread work in the branch of the transaction that came with a request, in methods with {@code @Branch}.
     *
     * @param answered tells whether the answer of the request is under way, so that it can name no branch any more
     * @throws IllegalTransactionStateException when a unit of another transaction has begun on the thread
     */
    public Scope enterRequest(TransactionContext context, BooleanSupplier answered) {
        return enter(new Place(context, false, answered));
    }

    /**
     * Lets this thread work in the branch of a transaction: every Spring transaction that begins on it becomes a unit.
     *
     * @throws IllegalTransactionStateException when a unit of another transaction has begun on the thread
     */
    public Scope enterMethod(TransactionContext context) {
        Place before = PLACES.get();
        boolean same = before != null && before.context == context;
        return enter(new Place(context, true, same ? before.answered : () -> false));
    }

    private Scope enter(Place place) {
        Place before = PLACES.get();
        if (before != null && before.unit != null) {
            if (before.context != place.context) {
                throw new IllegalTransactionStateException("A distributed transaction cannot begin inside the Spring"
                        + " transaction of another one: its work would become part of that");
            }
            return () -> {}; // The unit that runs has everything in it.
        }
        PLACES.set(place);
        return () -> {
            try {
                endCompletedUnit();
                List.copyOf(place.reads).forEach(BranchRead::close);
            } finally {
                restore(before);
            }
        };
    }

    /** Ends a unit whose transaction manager has completed its transaction but has kept the connection. */
    void endCompletedUnit() {
        current()
                .filter(unit -> unit.isCompleted() && !unit.isAdvised())
                .ifPresent(unit -> branchWork().orElseThrow().end(unit));
    }

    /** Returns the access of the unit to which work on this thread belongs now. */
    public Optional<BranchAccess> activeAccess() {
        return isSetApart() ? Optional.empty() : active().map(UnitOfWork::access);
    }

    /**
     * Takes a lease for queries outside a unit of work, if the thread's transaction has work in the branch here.
     *
     * @throws io.assent.participant.BranchRefusedException if there is such work and this instance cannot read it
     */
    public Optional<BranchRead> beginRead() {
        Place place = PLACES.get();
        if (place == null || place.unit != null || place.context != TransactionContext.current() || isSetApart()) {
            return Optional.empty();
        }
        BranchWork work = branchWork().orElse(null);
        BranchRead read = work == null ? null : work.beginRead(place.context).orElse(null);
        if (work == null || read == null) {
            return Optional.empty();
        }
        place.reads.add(read);
        place.context.workBegan(work.participant());
        read.onClose(() -> {
            place.reads.remove(read);
            if (place.reads.isEmpty() && place.unit == null) {
                place.context.workEnded(work.participant());
            }
        });
        return Optional.of(read);
    }

    /** Returns whether this thread holds a lease for reading. */
    boolean isReading() {
        Place place = PLACES.get();
        return place != null && !place.reads.isEmpty();
    }

    /** Makes units that begin within the scope open their branch with this isolation level. */
    Scope requestIsolation(Isolation isolation) {
        Place place = PLACES.get();
        if (place == null) {
            return () -> {};
        }
        Isolation before = place.isolation;
        place.isolation = isolation;
        return () -> place.isolation = before;
    }

    /** Returns the level given to {@link #requestIsolation}. */
    Isolation requestedIsolation() {
        Place place = PLACES.get();
        return place == null ? Isolation.DEFAULT : place.isolation;
    }

    /** Returns whether this thread does work that is meant to be independent of its distributed transaction. */
    public boolean isIndependent() {
        return isSetApart() || current().filter(UnitOfWork::isSuspended).isPresent();
    }

    /** Returns whether this thread is in a {@code @DistributedTransactional} method, outside any local transaction. */
    boolean isBetweenUnits() {
        TransactionContext context = TransactionContext.current();
        return context != null && isImplicit(context) && current().isEmpty() && !isSetApart();
    }

    private void restore(@Nullable Place before) {
        if (before == null) {
            PLACES.remove();
        } else {
            PLACES.set(before);
        }
    }

    /** The unit that has begun on this thread, suspended or not. */
    Optional<UnitOfWork> current() {
        Place place = PLACES.get();
        return place == null ? Optional.empty() : Optional.ofNullable(place.unit);
    }

    /** The unit to which work on this thread belongs now. */
    Optional<UnitOfWork> active() {
        return current().filter(unit -> !unit.isSuspended());
    }

    /** What this thread does from now on is meant to stay whatever the outcome of its transaction is. */
    Scope setApart() {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            return () -> {};
        }
        Apart before = APART.get();
        APART.set(new Apart(context, current().orElse(null)));
        return () -> {
            if (before == null) {
                APART.remove();
            } else {
                APART.set(before);
            }
        };
    }

    /** Whether {@link #setApart} counts for what this thread does now. */
    boolean isSetApart() {
        Apart apart = APART.get();
        return apart != null
                && apart.context == TransactionContext.current()
                && apart.unit == current().orElse(null);
    }

    /** Whether what this thread changes outside of a unit may stay whatever the outcome is. */
    public boolean mayCommitAlone() {
        // BranchListener has seen this transaction begin, and lets only those write that are meant to stand alone.
        boolean meant = TransactionSynchronizationManager.isActualTransactionActive()
                ? !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
                : current().isPresent();
        return isSetApart() || active().isEmpty() && meant || BeanCreation.isUnderWay();
    }

    /** Whether this thread may work in the branch of this transaction. */
    boolean mayWork(TransactionContext context) {
        Place place = PLACES.get();
        return place != null && place.context == context;
    }

    /** Whether every Spring transaction of this thread is a unit of the branch of this transaction. */
    boolean isImplicit(TransactionContext context) {
        Place place = PLACES.get();
        return place != null && place.context == context && place.implicit;
    }

    /** Whether the answer of the request that this thread serves is under way. */
    boolean isAnswered() {
        Place place = PLACES.get();
        return place != null && place.answered.getAsBoolean();
    }

    /** The unit has begun on this thread. */
    void begun(UnitOfWork unit) {
        Place place = PLACES.get();
        if (place == null || place.context != unit.context() || place.unit != null) {
            throw new IllegalStateException("A unit of " + unit.context().idIfBegun() + " cannot begin here");
        }
        place.unit = unit;
    }

    /** The unit of this thread has ended. */
    void ended(UnitOfWork unit) {
        Place place = PLACES.get();
        if (place == null || place.unit != unit) {
            throw new IllegalStateException("A unit of " + unit.context().idIfBegun() + " does not run here");
        }
        place.unit = null;
    }
}
