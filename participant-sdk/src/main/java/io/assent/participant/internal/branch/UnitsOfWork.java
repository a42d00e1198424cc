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
 * Tracks which unit of work runs on which thread.
 *
 * <p>A transaction's context may be propagated to other threads, but its branch is not. Only the thread on which the
 * request or the initiating method entered the transaction may work in the branch.
 */
public final class UnitsOfWork {

    /** The state of a thread that may work in a transaction's branch. */
    private static final class ThreadScope {
        private final TransactionContext context;
        private final boolean implicit;
        private final BooleanSupplier responseCommitted;
        private final List<BranchRead> reads = new ArrayList<>();
        private @Nullable UnitOfWork unit;

        /** The isolation level of the {@code @Transactional} method that is being called. */
        private Isolation isolation = Isolation.DEFAULT;

        ThreadScope(TransactionContext context, boolean implicit, BooleanSupplier responseCommitted) {
            this.context = context;
            this.implicit = implicit;
            this.responseCommitted = responseCommitted;
        }
    }

    // Thread-bound, like Spring's own transaction.
    private static final ThreadLocal<@Nullable ThreadScope> THREAD_SCOPE = new ThreadLocal<>();

    /**
     * Marks work that the application has declared independent of the transaction's outcome.
     *
     * @param context the transaction in which the work runs
     * @param unit the unit that had already begun, if any. The work of a later unit is part of the branch again
     */
    private record IndependentScope(
            TransactionContext context, @Nullable UnitOfWork unit) {}

    private static final ThreadLocal<@Nullable IndependentScope> INDEPENDENT_SCOPE = new ThreadLocal<>();

    private final Supplier<Optional<BranchWork>> branchWork;

    /**
     * Creates an instance for one service.
     *
     * @param branchWork supplies the component that begins and ends units, or empty without a participant id
     */
    public UnitsOfWork(Supplier<Optional<BranchWork>> branchWork) {
        this.branchWork = branchWork;
    }

    /** Returns the component that begins and ends units, or empty if the service has no participant id. */
    Optional<BranchWork> branchWork() {
        return branchWork.get();
    }

    /**
     * Allows {@code @Branch} methods on this thread to work in the branch of a received transaction.
     *
     * @param responseCommitted reports whether the response is already being sent, and so can no longer name a branch
     * @throws IllegalTransactionStateException if a unit of another transaction has begun on this thread
     */
    public Scope enterRequest(TransactionContext context, BooleanSupplier responseCommitted) {
        return enter(new ThreadScope(context, false, responseCommitted));
    }

    /**
     * Allows this thread to work in a transaction's branch, with every Spring transaction that it begins as a unit.
     *
     * @throws IllegalTransactionStateException if a unit of another transaction has begun on this thread
     */
    public Scope enterMethod(TransactionContext context) {
        ThreadScope before = THREAD_SCOPE.get();
        boolean same = before != null && before.context == context;
        return enter(new ThreadScope(context, true, same ? before.responseCommitted : () -> false));
    }

    private Scope enter(ThreadScope scope) {
        ThreadScope before = THREAD_SCOPE.get();
        if (before != null && before.unit != null) {
            if (before.context != scope.context) {
                throw new IllegalTransactionStateException(
                        "A distributed transaction cannot begin inside a local transaction of another distributed"
                                + " transaction, because its changes would become part of that one");
            }
            return () -> {}; // The running unit already covers all of the work.
        }
        THREAD_SCOPE.set(scope);
        return () -> {
            try {
                endCompletedUnit();
                List.copyOf(scope.reads).forEach(BranchRead::close);
            } finally {
                restore(before);
            }
        };
    }

    /** Hides this thread's transaction and unit until the scope is closed. Spring must have suspended the unit. */
    Scope suspend() {
        ThreadScope before = THREAD_SCOPE.get();
        THREAD_SCOPE.remove();
        return () -> restore(before);
    }

    /** Ends a unit whose transaction manager has completed its transaction but has kept the connection. */
    void endCompletedUnit() {
        current()
                .filter(unit -> unit.isCompleted() && !unit.isAdvised())
                .ifPresent(unit -> branchWork().orElseThrow().end(unit));
    }

    /** Returns the access of the unit to which work on this thread belongs now. */
    public Optional<BranchAccess> activeAccess() {
        return isInIndependentScope() ? Optional.empty() : active().map(UnitOfWork::access);
    }

    /**
     * Takes a lease for queries outside a unit of work, if the thread's transaction has work in the branch here.
     *
     * @throws io.assent.participant.BranchRefusedException if there is such work and this instance cannot read it
     */
    public Optional<BranchRead> beginRead() {
        ThreadScope scope = THREAD_SCOPE.get();
        if (scope == null
                || scope.unit != null
                || scope.context != TransactionContext.current()
                || isInIndependentScope()) {
            return Optional.empty();
        }
        BranchWork work = branchWork().orElse(null);
        BranchRead read = work == null ? null : work.beginRead(scope.context).orElse(null);
        if (work == null || read == null) {
            return Optional.empty();
        }
        scope.reads.add(read);
        scope.context.workBegan(work.participant());
        read.onClose(() -> {
            scope.reads.remove(read);
            if (scope.reads.isEmpty() && scope.unit == null) {
                scope.context.workEnded(work.participant());
            }
        });
        return Optional.of(read);
    }

    /** Returns whether this thread holds a lease for reading. */
    boolean isReading() {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope != null && !scope.reads.isEmpty();
    }

    /** Makes units that begin within the scope open their branch with this isolation level. */
    Scope requestIsolation(Isolation isolation) {
        ThreadScope scope = THREAD_SCOPE.get();
        if (scope == null) {
            return () -> {};
        }
        Isolation before = scope.isolation;
        scope.isolation = isolation;
        return () -> scope.isolation = before;
    }

    /** Returns the level given to {@link #requestIsolation}. */
    Isolation requestedIsolation() {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope == null ? Isolation.DEFAULT : scope.isolation;
    }

    /** Returns whether this thread does work that is meant to be independent of its distributed transaction. */
    public boolean isIndependent() {
        return isInIndependentScope()
                || current().filter(UnitOfWork::isSuspended).isPresent();
    }

    /** Returns whether this thread is in a {@code @DistributedTransactional} method, outside any local transaction. */
    boolean isBetweenUnits() {
        TransactionContext context = TransactionContext.current();
        return context != null && isImplicit(context) && current().isEmpty() && !isInIndependentScope();
    }

    private void restore(@Nullable ThreadScope before) {
        if (before == null) {
            THREAD_SCOPE.remove();
        } else {
            THREAD_SCOPE.set(before);
        }
    }

    /** Returns the unit that has begun on this thread, even if it is suspended. */
    Optional<UnitOfWork> current() {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope == null ? Optional.empty() : Optional.ofNullable(scope.unit);
    }

    /** Returns this thread's unit, unless it is suspended. */
    Optional<UnitOfWork> active() {
        return current().filter(unit -> !unit.isSuspended());
    }

    /** Marks this thread's work as independent of the transaction's outcome until the scope is closed. */
    Scope enterIndependentScope() {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            return () -> {};
        }
        IndependentScope before = INDEPENDENT_SCOPE.get();
        INDEPENDENT_SCOPE.set(new IndependentScope(context, current().orElse(null)));
        return () -> {
            if (before == null) {
                INDEPENDENT_SCOPE.remove();
            } else {
                INDEPENDENT_SCOPE.set(before);
            }
        };
    }

    /** Returns whether {@link #enterIndependentScope} applies to this thread's current work. */
    boolean isInIndependentScope() {
        IndependentScope independent = INDEPENDENT_SCOPE.get();
        return independent != null
                && independent.context == TransactionContext.current()
                && independent.unit == current().orElse(null);
    }

    /** Returns whether this thread's changes outside a unit may commit regardless of the outcome. */
    public boolean mayCommitIndependently() {
        // BranchListener saw this transaction begin, and allows read-write transactions only if they are independent.
        boolean intended = TransactionSynchronizationManager.isActualTransactionActive()
                ? !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
                : current().isPresent();
        return isInIndependentScope() || active().isEmpty() && intended || BeanCreation.isInProgress();
    }

    /** Returns whether this thread may work in the transaction's branch. */
    boolean mayWork(TransactionContext context) {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope != null && scope.context == context;
    }

    /** Returns whether every Spring transaction on this thread becomes a unit in the transaction's branch. */
    boolean isImplicit(TransactionContext context) {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope != null && scope.context == context && scope.implicit;
    }

    /** Returns whether the response to this thread's request is already being sent. */
    boolean isResponseCommitted() {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope != null && scope.responseCommitted.getAsBoolean();
    }

    /** Binds a unit that has begun to this thread. */
    void begun(UnitOfWork unit) {
        ThreadScope scope = THREAD_SCOPE.get();
        if (scope == null || scope.context != unit.context() || scope.unit != null) {
            throw new IllegalStateException(
                    "A unit of work of " + unit.context().idIfBegun() + " cannot begin on this thread");
        }
        scope.unit = unit;
    }

    /** Unbinds a unit that has ended from this thread. */
    void ended(UnitOfWork unit) {
        ThreadScope scope = THREAD_SCOPE.get();
        if (scope == null || scope.unit != unit) {
            throw new IllegalStateException(
                    "A unit of work of " + unit.context().idIfBegun() + " is not running on this thread");
        }
        scope.unit = null;
    }
}
