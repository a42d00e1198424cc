package io.assent.participant.internal.xa.spring;

import io.assent.participant.ContextState;
import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.internal.xa.branch.BranchReadLease;
import io.assent.participant.internal.xa.branch.CacheChanges;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Tracks which unit of work runs on which thread.
 *
 * <p>A transaction's context may be propagated to other threads, but its branch is not. Only the thread on which the
 * request or the initiating method entered the transaction may work in the branch.
 */
public final class UnitOfWorkTracker {

    /** The state of a thread that may work in a transaction's branch. */
    private static final class ThreadScope {
        private final TransactionContext context;
        private final boolean implicit;
        private final BooleanSupplier responseCommitted;
        private final Map<BranchReadLease, BranchWork> reads = new LinkedHashMap<>();
        private final OpenTransactions transactions = new OpenTransactions();

        /** The units that have begun, innermost first. Each belongs to a different participant. */
        private final Deque<UnitOfWork> units = new ArrayDeque<>(2);

        /** The isolation level of the {@code @Transactional} method that is being called. */
        private Isolation isolation = Isolation.DEFAULT;

        private @Nullable TransactionExecution beginning;

        /** Whether the thread has taken a read lease. The rows that it has read can outlast the lease and the branch. */
        private boolean hasRead;

        /** Spring's resources before the outermost initiating method set them aside. Null in any other scope. */
        private @Nullable Map<Object, Object> resourcesAtEntry;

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

    private final Supplier<OwnParticipants> participants;

    private final Supplier<Optional<Supplier<Executor>>> contextCarrier;

    /**
     * Creates an instance for one service.
     *
     * @param contextCarrier carries a thread's values, such as the tenant, to its after-commit callbacks
     */
    public UnitOfWorkTracker(
            Supplier<OwnParticipants> participants, Supplier<Optional<Supplier<Executor>>> contextCarrier) {
        this.participants = participants;
        this.contextCarrier = contextCarrier;
    }

    Optional<Supplier<Executor>> contextCarrier() {
        return contextCarrier.get();
    }

    /** Returns the access of this thread's active unit to its branch. */
    public Optional<BranchAccess> activeAccess() {
        return active().map(UnitOfWork::access);
    }

    OwnParticipants participants() {
        return participants.get();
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
        ThreadScope scope = new ThreadScope(context, true, same ? before.responseCommitted : () -> false);
        scope.hasRead = same && before.hasRead;
        if (!isImplicit(context)) {
            scope.resourcesAtEntry = Map.copyOf(TransactionSynchronizationManager.getResourceMap());
        }
        return enter(scope);
    }

    /** Returns whether the innermost initiating method is the first one of its transaction on this thread. */
    boolean isOutermostInitiator() {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope != null && scope.resourcesAtEntry != null;
    }

    /** Returns the resource that was bound for this factory when the outermost initiating method was called. */
    @Nullable
    Object resourceAtEntry(Object factory) {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope == null || scope.resourcesAtEntry == null
                ? null
                : scope.resourcesAtEntry.get(TransactionSynchronizationUtils.unwrapResourceIfNecessary(factory));
    }

    private Scope enter(ThreadScope scope) {
        ThreadScope before = THREAD_SCOPE.get();
        if (before != null && !before.units.isEmpty()) {
            if (before.context != scope.context) {
                throw new IllegalTransactionStateException(
                        "A distributed transaction cannot begin inside a local transaction of another, "
                                + before.context.idIfBegun().orElse(null)
                                + ", because its changes would become part of that one. Begin it before or after that"
                                + " local transaction.");
            }
            return () -> {}; // The running unit already covers all of the work.
        }
        THREAD_SCOPE.set(scope);
        return () -> {
            try {
                scope.transactions.rollBackAll(scope.context);
                endCompletedUnit();
                List.copyOf(scope.reads.keySet()).forEach(BranchReadLease::close);
            } finally {
                THREAD_SCOPE.set(before);
            }
        };
    }

    /** Keeps the transaction that Spring has announced to its listeners, until its definition is known. */
    void setBeginning(TransactionExecution transaction) {
        ThreadScope scope = THREAD_SCOPE.get();
        if (scope != null) {
            scope.beginning = transaction;
        }
    }

    /** Returns the transaction given to {@link #setBeginning}, unless this thread cannot work in a branch. */
    Optional<TransactionExecution> beginning() {
        return Optional.ofNullable(THREAD_SCOPE.get()).map(scope -> scope.beginning);
    }

    /** Ensures that a local transaction does not outlive the request or initiating method in which it has begun. */
    void track(PlatformTransactionManager manager, TransactionStatus status) {
        ThreadScope scope = THREAD_SCOPE.get();
        if (scope != null) {
            scope.transactions.add(manager, status);
        }
    }

    /** Hides this thread's transaction and unit until the scope is closed. Spring must have suspended the unit. */
    Scope suspend() {
        ThreadScope before = THREAD_SCOPE.get();
        THREAD_SCOPE.remove();
        return () -> THREAD_SCOPE.set(before);
    }

    /** Ends a unit whose transaction manager has completed its transaction but has kept the connection. */
    void endCompletedUnit() {
        current()
                .filter(unit -> unit.isCompleted() && !unit.isAdvised())
                .ifPresent(unit -> unit.owner().end(unit));
    }

    /** Returns whether work on this thread belongs to a unit now. */
    public boolean isInUnit() {
        return !isInIndependentScope() && active().isPresent();
    }

    /** Keeps a callback until the outcome of this thread's unit is known. Returns false if the work has no unit. */
    public boolean addCallback(TransactionSynchronization callback) {
        Optional<UnitOfWork> unit = active().filter(any -> !isInIndependentScope());
        unit.ifPresent(running -> running.addCallbacks(List.of(callback)));
        return unit.isPresent();
    }

    /**
     * Returns the access of the participant's unit, if work on this thread belongs to that unit or to one inside it.
     */
    public Optional<BranchAccess> activeAccess(String participant) {
        return isInUnit()
                ? participants().named(participant).flatMap(this::activeUnitOf).map(UnitOfWork::access)
                : Optional.empty();
    }

    /**
     * Takes a lease for queries outside a unit of work, if the thread's transaction has work in the participant's
     * branch here.
     *
     * @throws io.assent.participant.BranchRefusedException if there is such work and this instance cannot read it
     */
    public Optional<BranchReadLease> beginRead(String participant) {
        ThreadScope scope = THREAD_SCOPE.get();
        if (scope == null
                || !scope.units.isEmpty()
                || scope.context != TransactionContext.current()
                || isInIndependentScope()) {
            return Optional.empty();
        }
        BranchWork work = participants().named(participant).orElse(null);
        BranchReadLease read =
                work == null ? null : work.beginRead(scope.context).orElse(null);
        if (work == null || read == null) {
            return Optional.empty();
        }
        scope.reads.put(read, work);
        scope.hasRead = true;
        ContextState.of(scope.context).workBegan(participant);
        read.onClose(() -> {
            scope.reads.remove(read);
            if (!scope.reads.containsValue(work) && scope.units.stream().noneMatch(unit -> unit.owner() == work)) {
                ContextState.of(scope.context).workEnded(participant);
            }
        });
        return Optional.of(read);
    }

    /** Returns whether this thread holds a lease for reading the participant's branch. */
    boolean isReading(BranchWork participant) {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope != null && scope.reads.containsValue(participant);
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

    /**
     * Returns whether the application has declared this thread's work independent. Unlike {@link #isIndependent}, this
     * excludes a read-only transaction of another database, for which Spring suspends only the unit's callbacks.
     */
    public boolean isDeclaredIndependent() {
        return isInIndependentScope()
                || current().filter(UnitOfWork::isSuspendedByPropagation).isPresent();
    }

    /** Returns whether independent work has suspended a unit or an initiating method, rather than only a request. */
    public boolean hasSuspendedTransaction() {
        TransactionContext context = TransactionContext.current();
        return isDeclaredIndependent() && (current().isPresent() || (context != null && isImplicit(context)));
    }

    /** Returns whether this thread is in a {@code @DistributedTransactional} method, outside any local transaction. */
    boolean isBetweenUnits() {
        TransactionContext context = TransactionContext.current();
        return context != null && isImplicit(context) && isOutsideUnits();
    }

    /** Returns whether this thread is in a distributed transaction, but neither in a unit nor in independent work. */
    boolean isOutsideUnits() {
        return TransactionContext.current() != null && current().isEmpty() && !isInIndependentScope();
    }

    /** Returns whether this thread's transaction may have changed data in the participant's branch here. */
    public boolean hasChanges(String participant) {
        TransactionContext context = TransactionContext.current();
        return context != null
                && participants()
                        .named(participant)
                        .filter(own -> own.hasChanges(context))
                        .isPresent();
    }

    /** Returns whether this thread's queries have a branch to see, and therefore must not go to a read replica. */
    public boolean readsFromBranch() {
        TransactionContext context = TransactionContext.current();
        if (context == null || !mayWork(context)) {
            return false;
        }
        return isInUnit()
                || (isOutsideUnits() && participants().all().stream().anyMatch(own -> own.hasBranch(context)));
    }

    /** Returns whether a row that this thread has just loaded may have come from a branch. */
    public boolean mayReadUncommitted() {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope != null && (scope.hasRead || !scope.units.isEmpty());
    }

    /** Returns the cache changes of this thread's unit, unless the thread's work is independent of it. */
    public Optional<CacheChanges> cacheChanges() {
        return current().filter(unit -> !isDeclaredIndependent()).map(UnitOfWork::cacheChanges);
    }

    /** Returns whether this thread's transaction has changed the rows behind a part of a cache, in any database. */
    public boolean hasChangedCached(Object part) {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope != null
                && (scope.units.stream().anyMatch(unit -> unit.cacheChanges().contains(part))
                        || participants().all().stream().anyMatch(own -> own.hasChangedCached(scope.context, part)));
    }

    /** Returns the innermost unit that has begun on this thread, even if it is suspended. */
    Optional<UnitOfWork> current() {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope == null ? Optional.empty() : Optional.ofNullable(scope.units.peek());
    }

    /** Returns this thread's unit, unless it is suspended. */
    Optional<UnitOfWork> active() {
        return current().filter(unit -> !unit.isSuspended());
    }

    /** Returns all units that have begun on this thread, innermost first. */
    Collection<UnitOfWork> all() {
        ThreadScope scope = THREAD_SCOPE.get();
        return scope == null ? List.of() : scope.units;
    }

    /** Returns the participant's unit on this thread, even if it is suspended. */
    Optional<UnitOfWork> unitOf(BranchWork participant) {
        for (UnitOfWork unit : all()) {
            if (unit.owner() == participant) {
                return Optional.of(unit);
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the participant's unit if it is the active one or encloses that. Spring suspends the callbacks of an
     * enclosing unit, but its connection stays bound to the thread.
     */
    Optional<UnitOfWork> activeUnitOf(BranchWork participant) {
        return active().flatMap(innermost -> unitOf(participant)
                .filter(unit -> unit == innermost || unit.access().isUsedByCurrentTransaction()));
    }

    /** Marks this thread's work as independent of the transaction's outcome until the scope is closed. */
    Scope enterIndependentScope() {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            return () -> {};
        }
        IndependentScope before = INDEPENDENT_SCOPE.get();
        INDEPENDENT_SCOPE.set(new IndependentScope(context, current().orElse(null)));
        return () -> INDEPENDENT_SCOPE.set(before);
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
        return isDeclaredIndependent() || BeanCreation.isInProgress();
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
        if (scope == null || scope.context != unit.context()) {
            throw new IllegalStateException(
                    "A unit of work of " + unit.context().idIfBegun() + " cannot begin on this thread");
        }
        scope.units.push(unit);
        if (scope.units.size() > 1) {
            scope.units.forEach(UnitOfWork::overlapsOtherUnit);
        }
    }

    /** Unbinds a unit that has ended from this thread. */
    void ended(UnitOfWork unit) {
        ThreadScope scope = THREAD_SCOPE.get();
        if (scope == null || scope.units.peek() != unit) {
            throw new IllegalStateException(
                    "A unit of work of " + unit.context().idIfBegun() + " is not running on this thread");
        }
        scope.units.pop();
    }
}
