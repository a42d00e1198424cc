package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.xa.branch.CacheChanges;
import io.assent.participant.internal.xa.spring.ThreadScope.EntryPoint;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Work;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Begins and ends the units of work of each thread, and computes the thread's {@link WorkPosition} from them.
 *
 * <p>A transaction's context may be propagated to other threads, but its branch is not. Only the thread on which the
 * request or the initiating method entered the transaction may work in the branch.
 *
 * <p>That thread has a {@link ThreadScope}, in which its units form a stack with at most one unit for each database.
 * The <em>innermost</em> unit is on top. It is also the <em>active</em> one, unless Spring has suspended its
 * transaction. One tracker serves the whole application.
 */
public final class UnitOfWorkTracker {

    // Thread-bound, like Spring's own transaction.
    private static final ThreadLocal<@Nullable ThreadScope> THREAD_SCOPE = new ThreadLocal<>();

    /**
     * Marks work that the application has declared independent of the transaction's outcome.
     *
     * @param context the transaction in which the work runs
     * @param unit the innermost unit when the independent work began, or null. A unit that begins later is not
     *     independent, and works in the branch
     */
    private record IndependentScope(
            TransactionContext context, @Nullable UnitOfWork unit) {

        boolean appliesTo(@Nullable TransactionContext currentContext, @Nullable UnitOfWork innermostUnit) {
            return Objects.equals(context, currentContext) && unit == innermostUnit;
        }
    }

    private static final ThreadLocal<@Nullable IndependentScope> INDEPENDENT_SCOPE = new ThreadLocal<>();

    private final Supplier<OwnParticipants> participants;

    private final Supplier<Optional<Supplier<Executor>>> contextCarrier;

    /**
     * Creates an instance for one service.
     *
     * @param participants supplies the service's participants, whose beans are created after this one
     * @param contextCarrier supplies the {@linkplain #contextCarrier() carrier} of a thread's values
     */
    public UnitOfWorkTracker(
            Supplier<OwnParticipants> participants, Supplier<Optional<Supplier<Executor>>> contextCarrier) {
        this.participants = participants;
        this.contextCarrier = contextCarrier;
    }

    /** Returns the position of this thread, which determines where its work goes now. */
    public WorkPosition position() {
        TransactionContext context = TransactionContext.current();
        if (context == null && THREAD_SCOPE.get() == null) {
            return WorkPosition.NO_TRANSACTION;
        }
        UnitOfWork unit = innermost().orElse(null);
        IndependentScope independent = INDEPENDENT_SCOPE.get();
        if (independent != null && independent.appliesTo(context, unit)) {
            return WorkPosition.INDEPENDENT;
        }
        // TransactionContext.suspend() does not suspend a unit, whose work stays in the branch. The unit is therefore
        // checked before the context.
        if (unit != null) {
            return unit.isSuspended() ? WorkPosition.SUSPENDED_UNIT : WorkPosition.IN_UNIT;
        }
        if (context == null) {
            return WorkPosition.NO_TRANSACTION;
        }
        return switch (entryInto(context)) {
            case METHOD -> WorkPosition.BETWEEN_UNITS;
            case REQUEST -> WorkPosition.IN_REQUEST;
            case NONE -> WorkPosition.OTHER_THREAD;
        };
    }

    /**
     * Returns whether {@code REQUIRES_NEW} or {@code NOT_SUPPORTED} has made this thread's work independent.
     *
     * <p>{@link #position} cannot report why a unit is suspended. Finding that out can fetch a connection, and the data
     * source would then call {@code position} recursively.
     */
    public boolean isDeclaredIndependent() {
        return switch (position()) {
            case INDEPENDENT -> true;
            case SUSPENDED_UNIT -> innermost().orElseThrow().isSuspendedByPropagation();
            case NO_TRANSACTION, IN_UNIT, BETWEEN_UNITS, IN_REQUEST, OTHER_THREAD -> false;
        };
    }

    /**
     * Returns whether this thread's work is independent and runs inside a unit or an initiating method, whose
     * transaction it has suspended. Returns false for independent work in a request that has neither.
     */
    public boolean hasSuspendedTransaction() {
        return isDeclaredIndependent()
                && (innermost().isPresent() || entryInto(TransactionContext.current()) == EntryPoint.METHOD);
    }

    /** Returns the way in which this thread has entered the transaction. */
    EntryPoint entryInto(@Nullable TransactionContext context) {
        return scopeOf(context).map(ThreadScope::entry).orElse(EntryPoint.NONE);
    }

    /** Returns whether this thread runs a received request or an initiating method of the transaction. */
    boolean hasEntered(@Nullable TransactionContext context) {
        return entryInto(context) != EntryPoint.NONE;
    }

    /** Returns the state of this thread's innermost request or initiating method. */
    Optional<ThreadScope> scope() {
        return Optional.ofNullable(THREAD_SCOPE.get());
    }

    private Optional<ThreadScope> scopeOf(@Nullable TransactionContext context) {
        return scope().filter(scope -> Objects.equals(scope.context(), context));
    }

    /** Returns the state of a thread that must have entered the transaction. */
    private ThreadScope requireScope(TransactionContext context) {
        return scopeOf(context)
                .orElseThrow(() -> new IllegalStateException(
                        "A unit of work of " + context.idIfBegun() + " cannot run on this thread"));
    }

    /**
     * Returns the carrier that takes a thread's values, such as the tenant, to its after-commit callbacks, or empty if
     * the application has no {@code ActionContext} bean. Each call of the carrier captures the current values, and
     * returns an executor that runs tasks with them.
     */
    Optional<Supplier<Executor>> contextCarrier() {
        return contextCarrier.get();
    }

    /** Returns the {@link BranchAccess} of this thread's active unit. */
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
        return enter(ThreadScope.ofRequest(context, responseCommitted));
    }

    /**
     * Allows this thread to work in a transaction's branch, with every Spring transaction that it begins as a unit.
     *
     * @throws IllegalTransactionStateException if a unit of another transaction has begun on this thread
     */
    public Scope enterMethod(TransactionContext context) {
        return enter(ThreadScope.ofMethod(context, scopeOf(context).orElse(null)));
    }

    /** Binds the scope to this thread until the result is closed. Inside a unit, the thread keeps its current scope. */
    private Scope enter(ThreadScope scope) {
        ThreadScope before = THREAD_SCOPE.get();
        if (before != null && !before.units().isEmpty()) {
            if (!Objects.equals(before.context(), scope.context())) {
                throw new IllegalTransactionStateException(
                        "A distributed transaction cannot begin inside a local transaction of another, "
                                + before.context().idIfBegun().orElse(null)
                                + ", because its changes would become part of that one. Begin it before or after that"
                                + " local transaction.");
            }
            return () -> {}; // The running unit already covers all of the work.
        }
        THREAD_SCOPE.set(scope);
        return () -> {
            try {
                scope.rollBackOpenTransactions();
                endCompletedUnit();
                scope.closeReads();
            } finally {
                THREAD_SCOPE.set(before);
            }
        };
    }

    /**
     * Hides this thread's {@link ThreadScope}, with its units, until the result is closed. Those units must not be used
     * meanwhile. The {@link TransactionContext} must be suspended separately.
     */
    public Scope suspend() {
        ThreadScope before = THREAD_SCOPE.get();
        THREAD_SCOPE.remove();
        return () -> THREAD_SCOPE.set(before);
    }

    /**
     * Begins a unit of work on this thread, which may be inside a unit of another participant.
     *
     * @param isolation the isolation level of the branch, which applies only to its first unit
     * @throws io.assent.participant.BranchRefusedException if the branch rejects the work
     */
    UnitOfWork begin(
            XaParticipant participant,
            TransactionContext context,
            PlatformTransactionManager manager,
            boolean readOnly,
            Isolation isolation) {
        makeReadyForUnit(participant, context, manager);
        UnitOfWork unit = newUnit(participant, context, manager);
        unit.enter(readOnly, isolation);
        if (ContextState.of(context).incoming().optionalWork().isPresent()) {
            unit.attempt().setSavepoint(); // An optional call undoes its units if it fails.
        }
        requireScope(context).addUnit(unit);
        return unit;
    }

    /** Begins a writing unit with the default isolation level, which enters the branch on first use. */
    UnitOfWork beginLazily(XaParticipant participant, TransactionContext context, PlatformTransactionManager manager) {
        makeReadyForUnit(participant, context, manager);
        UnitOfWork unit = newUnit(participant, context, manager);
        // Begins the distributed transaction at the coordinator now. If that failed only at the first statement, a data
        // access library would wrap the exception.
        TransactionId _ = context.id();
        requireScope(context).addUnit(unit);
        return unit;
    }

    /** Checks that a unit of the participant can begin on this thread, and deals with what earlier work has left. */
    private void makeReadyForUnit(
            XaParticipant participant, TransactionContext context, PlatformTransactionManager manager) {
        if (!hasEntered(context) || unitOf(participant).isPresent()) {
            throw new IllegalStateException("Cannot begin a unit of work on this thread");
        }
        participant.requireEndpoint();
        if (innermost().isPresent()) {
            // The request's persistence context must change to the branch's connection.
            participant.requestResources(manager).releaseConnection();
        }
        // If this unit is the retry of a failed method, that failure is no longer pending. A failure that is still
        // pending has not been retried, and the branch would commit without the method's work.
        participant.retries().abortIfPending(participant.memberIn(context));
    }

    private UnitOfWork newUnit(
            XaParticipant participant, TransactionContext context, PlatformTransactionManager manager) {
        // Only a local transaction of another participant can enclose a unit, so a single participant skips the search.
        List<Object> enclosing =
                participants().all().size() > 1 ? participants().resourcesInTransactions() : List.of();
        return new UnitOfWork(
                participant,
                context,
                manager,
                enclosing,
                () -> requireScope(context).isResponseCommitted());
    }

    /**
     * Ends this thread's innermost unit.
     *
     * @return whether the branch can still commit; if not, the transaction has been marked rollback-only
     */
    boolean end(UnitOfWork unit) {
        requireScope(unit.context()).removeUnit(unit);
        BooleanSupplier inLaterUnit = () -> unitOf(unit.owner()).isPresent();
        boolean canCommit = unit.end(inLaterUnit);
        // If the unit's work is in the branch, the branch has taken over the callbacks. Callbacks that remain belong to
        // work that will not commit, so they see a rollback now.
        UnitCallbacks rolledBack = unit.drainCallbacks();
        if (!rolledBack.isEmpty()) {
            // As after a local rollback, a transaction that a callback begins is independent.
            Scope independent = enterIndependentScope();
            try (independent) {
                rolledBack.afterCompletion(TransactionSynchronization.STATUS_ROLLED_BACK);
            }
        }
        return canCommit;
    }

    /**
     * Ends the innermost unit if its Spring transaction has completed. A unit outside {@code @Branch} normally ends
     * when the manager releases the connection, but a manager may keep the connection after the transaction.
     */
    void endCompletedUnit() {
        innermost()
                .filter(unit -> unit.isCompleted() && !unit.isOfBranchMethod())
                .ifPresent(this::end);
    }

    /** Keeps a callback until the outcome is known. The thread must be {@linkplain WorkPosition#IN_UNIT in a unit}. */
    public void addCallback(TransactionSynchronization callback) {
        active().orElseThrow().addCallbacks(List.of(callback));
    }

    /**
     * Returns the {@link BranchAccess} of the participant's unit, if this thread works in that unit or in one inside
     * it.
     */
    public Optional<BranchAccess> activeAccess(String participant) {
        return position() == WorkPosition.IN_UNIT
                ? participants().named(participant).flatMap(this::activeUnitOf).map(UnitOfWork::access)
                : Optional.empty();
    }

    /** Makes units that begin within the scope open their branch with this isolation level. */
    Scope requestIsolation(Isolation isolation) {
        return scope().map(scope -> scope.requestIsolation(isolation)).orElse(() -> {});
    }

    /** Returns the cache changes of this thread's unit, unless the thread's work is independent of it. */
    public Optional<CacheChanges> cacheChanges() {
        return innermost().filter(unit -> !isDeclaredIndependent()).map(UnitOfWork::cacheChanges);
    }

    /** Returns the innermost unit that has begun on this thread, even if it is suspended. */
    Optional<UnitOfWork> innermost() {
        return scope().map(scope -> scope.units().peek());
    }

    /** Returns this thread's unit, unless it is suspended. */
    Optional<UnitOfWork> active() {
        return innermost().filter(unit -> !unit.isSuspended());
    }

    /** Returns all units that have begun on this thread, innermost first. */
    Collection<UnitOfWork> all() {
        return scope().<Collection<UnitOfWork>>map(ThreadScope::units).orElse(List.of());
    }

    /** Returns the participant's unit on this thread, even if it is suspended. */
    Optional<UnitOfWork> unitOf(XaParticipant participant) {
        for (UnitOfWork unit : all()) {
            if (unit.owner() == participant) {
                return Optional.of(unit);
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the participant's unit if it is the active unit or encloses the active unit. Spring suspends the
     * callbacks of an enclosing unit, but that unit's connection stays bound to the thread.
     */
    Optional<UnitOfWork> activeUnitOf(XaParticipant participant) {
        return active().flatMap(innermost -> unitOf(participant)
                .filter(unit -> unit == innermost || unit.access().isUsedByCurrentTransaction()));
    }

    /** Returns whether this instance may have changed the participant's data in the transaction. */
    boolean hasChanges(XaParticipant participant, TransactionContext context) {
        // A unit that has not entered the branch may have entities to flush.
        return participant.workIn(context).filter(Work::writing).isPresent()
                || unitOf(participant).filter(unit -> !unit.hasEnteredBranch()).isPresent();
    }

    /** Marks this thread's work as independent of the transaction's outcome until the scope is closed. */
    Scope enterIndependentScope() {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            return () -> {};
        }
        IndependentScope before = INDEPENDENT_SCOPE.get();
        INDEPENDENT_SCOPE.set(new IndependentScope(context, innermost().orElse(null)));
        return () -> INDEPENDENT_SCOPE.set(before);
    }
}
