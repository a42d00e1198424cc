package io.assent.participant.internal.xa.spring;

import io.assent.participant.BranchOutside;
import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.advice.MethodCache;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.context.CurrentCall;
import io.assent.participant.internal.context.MistakenDisconnects;
import io.assent.participant.internal.context.OptionalWork;
import io.assent.participant.internal.context.ThreadTransaction;
import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LostTransaction;
import io.assent.participant.internal.xa.branch.Rejections;
import io.assent.participant.internal.xa.spring.Destination.Fact;
import io.assent.participant.internal.xa.spring.Destination.Hook;
import io.assent.participant.internal.xa.spring.PendingRetries.FailedAttempt;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Runs a {@code @Branch} method as a unit of work in the branch. The unit is a Spring transaction of the application's
 * own transaction manager on the branch's connection, and the coordinator decides whether it commits.
 */
public final class BranchInterceptor implements MethodInterceptor {

    private final UnitOfWorkTracker units;
    private final MethodCache<BranchMethod> methods;
    private final Supplier<LocalCallObserver> localCalls;

    public BranchInterceptor(
            UnitOfWorkTracker units,
            SpringTransactions spring,
            Supplier<OrmSupport> orm,
            Supplier<LocalCallObserver> localCalls) {
        this.localCalls = localCalls;
        this.units = units;
        this.methods = new MethodCache<>(invocation -> BranchMethod.of(invocation, spring, orm));
    }

    /** Returns the advice of a disabled SDK, which runs every method in a local transaction. */
    public static MethodInterceptor local(SpringTransactions spring) {
        MethodCache<BranchMethod> methods =
                new MethodCache<>(call -> BranchMethod.of(call, spring, () -> OrmSupport.NONE));
        return invocation -> methods.get(invocation).invokeLocally(invocation);
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        BranchMethod method = methods.get(invocation);
        if (TransactionContext.current() != null) {
            if (method.annotation().outside() == BranchOutside.LOCAL) {
                localCalls.get().onCall(method.name(), /* local= */ false);
            }
            // An earlier unit can outlast its Spring transaction, and units.position() would still count that unit.
            units.endCompletedUnit();
        }
        Predicate<Fact> facts = new ThreadFacts(units, method.manager(), method.definition())
                .with(Fact.MAY_RUN_LOCALLY, () -> mayRunLocally(method));
        Destination destination = Destination.of(Hook.BRANCH, units.position(), method.definition(), facts);
        return switch (destination) {
            case LOCAL -> invokeLocally(invocation, method);
            case JOIN_UNIT -> method.invokeJoining(invocation);
            case BEGIN_UNIT -> invokeInNewUnit(invocation, method);
            default -> {
                DestinationLog.rejected(destination, method);
                throw rejection(destination, method);
            }
        };
    }

    private static RuntimeException rejection(Destination destination, BranchMethod method) {
        return switch (destination) {
            case REJECT_NO_DISTRIBUTED_TRANSACTION ->
                new BranchRefusedException(
                        ProblemType.TRANSACTION_REQUIRED,
                        null,
                        method.name() + " requires a distributed transaction, but " + explainMissingTransaction());
            case REJECT_NO_PARTICIPANT ->
                new WorkOutsideBranchException(
                        method.name() + " is annotated with @Branch, but this service has no participant ID. Set"
                                + " assent.participant.id.");
            case REJECT_OTHER_THREAD ->
                new WorkOutsideBranchException(method.name()
                        + " was called on another thread. The transaction is propagated to other threads, but its"
                        + " branch is not. Call the method on the thread that handles the request, and in a coroutine"
                        + " before it first suspends or changes its dispatcher.");
            case REJECT_INSIDE_LOCAL_TRANSACTION ->
                ErrorMessages.illegalState(method.name()
                        + " is annotated with @Branch and was called inside a local transaction, whose changes"
                        + " would commit outside the branch. Add @Branch to the outermost @Transactional method."
                        + ThreadTransaction.RULE_HINT);
            default -> new IllegalStateException("A @Branch method cannot have the destination " + destination);
        };
    }

    /**
     * Passes a rollback-only mark from the method's {@code @Transactional} transaction to the transaction that this
     * interceptor has begun. This is a second advice, which runs inside both transactions.
     *
     * <p>If a {@code @Branch} method also has {@code @Transactional}, the transaction of that annotation only joins the
     * interceptor's. Without this advice, marking it rollback-only would therefore make Spring throw
     * {@code UnexpectedRollbackException}, which the same method does not cause without {@code @Branch}.
     */
    public static @Nullable Object passOnRollbackOnly(MethodInvocation invocation) throws Throwable {
        try {
            return invocation.proceed();
        } finally {
            Object status = ((ProxyMethodInvocation) invocation).getUserAttribute(BranchMethod.STATUS);
            if (status instanceof TransactionStatus outer
                    && TransactionAspectSupport.currentTransactionStatus() instanceof DefaultTransactionStatus inner
                    && inner.isLocalRollbackOnly()
                    && onlyJoins(inner)) {
                outer.setRollbackOnly();
            }
        }
    }

    private static boolean onlyJoins(DefaultTransactionStatus status) {
        return status.hasTransaction() && !status.isNewTransaction() && !status.hasSavepoint();
    }

    /**
     * Returns whether the method may run without a distributed transaction. A method that can write must not do so if
     * the caller has a transaction but has not sent it, because the write would survive that transaction's abort.
     */
    private static boolean mayRunLocally(BranchMethod method) {
        return method.annotation().outside() == BranchOutside.LOCAL
                && (method.readOnly() || (!hasCallerWithheldItsTransaction() && !rejectsLostTransaction()));
    }

    private static boolean rejectsLostTransaction() {
        LostTransaction lost = LostTransaction.current();
        return lost != null && lost.rejectWork();
    }

    /** Returns whether this thread serves a request whose caller says that it has a transaction but has not sent it. */
    private static boolean hasCallerWithheldItsTransaction() {
        return CurrentCall.findHeader(Headers.UNPROPAGATED) != null;
    }

    private static boolean isInRequestWithoutTransactionHeader() {
        CurrentCall call = CurrentCall.get();
        return call != null && call.header(Headers.TRANSACTION) == null;
    }

    private static String explainMissingTransaction() {
        LostTransaction lost = LostTransaction.current();
        if (lost != null && lost.asyncMethod() != null) {
            return lost.explanation();
        }
        if (hasCallerWithheldItsTransaction()) {
            return "its caller has not sent its own. If the caller sets assent.propagation.hosts, list this host there, or its"
                    + " service name behind a load balancer. Also create the HTTP client with Spring Boot's builder, and make"
                    + " the call on the transaction's thread, before it ends. For independent work, use outside = LOCAL"
                    + " and make the call within TransactionContext.suspend().";
        }
        if (isInRequestWithoutTransactionHeader()) {
            return "the request has no Assent-Transaction header. If the caller is in a @DistributedTransactional method, then its"
                    + " HTTP client does not come from Spring Boot's builder, it calls from another thread (@Async or an executor"
                    + " without context propagation), that method was called from its own class, or a gateway removes the"
                    + " header. To serve callers without a transaction, use outside = LOCAL.";
        }
        return "this thread has none. Call it on the thread of the request or the @DistributedTransactional method,"
                + " not in an executor or on a coroutine dispatcher.";
    }

    private @Nullable Object invokeLocally(MethodInvocation invocation, BranchMethod method) throws Throwable {
        localCalls.get().onCall(method.name(), /* local= */ true);
        try {
            return method.invokeLocally(invocation);
        } catch (Throwable failure) {
            MistakenDisconnects.record(failure);
            throw failure;
        }
    }

    private @Nullable Object invokeInNewUnit(MethodInvocation invocation, BranchMethod method) throws Throwable {
        XaParticipant participant = units.participants().of(method.manager()).orElseThrow();
        // The unit uses the request's persistence context. If that context cannot switch to the branch's connection, it
        // is set aside until the scope is closed.
        TransactionContext.Scope lent =
                participant.requestResources(method.manager()).lend();
        try (lent) {
            return invokeInUnit(invocation, method, participant);
        }
    }

    /** Begins a unit, invokes the method in it, and ends the unit whether or not the method has failed. */
    private @Nullable Object invokeInUnit(MethodInvocation invocation, BranchMethod method, XaParticipant participant)
            throws Throwable {
        TransactionContext context = Objects.requireNonNull(TransactionContext.current());
        // If this call retries a failed attempt, that attempt must be removed first. Beginning a unit rolls back the
        // branch while a failed attempt is pending.
        Optional<FailedAttempt> previous = participant.retries().takeRetriedBy(context, invocation);
        UnitOfWork unit = beginUnit(method, participant, context);
        boolean canCommit;
        Object result;
        try {
            if (mayRelyOnCallerLock(method, context)) {
                unit.access().onReadModifyWrite(method.callerLock()::raiseIsolation);
            }
            if (isRetryable(method, context)) {
                previous.ifPresent(unit::beforeRetry);
                unit.attempt().setSavepoint();
            }
            result = method.invoke(invocation, () -> checkConnection(unit, method));
        } catch (Throwable failure) {
            handleFailure(unit, invocation, method, failure);
            throw failure;
        } finally {
            canCommit = endUnit(unit);
        }
        // If the method has set rollback-only, its Spring transaction has not committed. The method returns normally,
        // as it does in Spring, and the distributed transaction aborts. If the Spring transaction has committed,
        // however, an exception must tell the caller that the branch has rolled back the work.
        if (!canCommit && unit.isLocallyCommitted()) {
            throw rolledBackMeanwhile(unit, context);
        }
        return result;
    }

    private UnitOfWork beginUnit(BranchMethod method, XaParticipant participant, TransactionContext context) {
        Isolation isolation = method.callerLock().isolation(method.isolation());
        UnitOfWork unit = units.begin(participant, context, method.manager(), method.readOnly(), isolation);
        unit.markOfBranchMethod();
        if (method.readOnly()) {
            unit.access().declareReadOnly();
        }
        return unit;
    }

    /**
     * Records the method's exception. The work is then undone for a retry, or kept as a rollback rule asks. In any
     * other case, the end of the unit decides what becomes of it.
     */
    private static void handleFailure(
            UnitOfWork unit, MethodInvocation invocation, BranchMethod method, Throwable failure) {
        TransactionContext context = unit.context();
        unit.failed(failure);
        boolean undone = isRetryable(method, context) && unit.undoForRetry();
        if (undone) {
            XaParticipant participant = unit.owner();
            participant.retries().add(participant.memberIn(context), invocation, failure);
        } else if (isKeptByRollbackRule(unit, method, failure)) {
            // The error response to an optional call would otherwise undo the work.
            ContextState.of(context).incoming().optionalWork().ifPresent(OptionalWork::keepUnlessFailed);
        }
    }

    /** Releases the persistence context's connection, ends the unit, and returns whether the branch can commit. */
    private boolean endUnit(UnitOfWork unit) {
        boolean canCommit;
        try {
            unit.resources().releaseConnection();
        } finally {
            canCommit = units.end(unit);
        }
        return canCommit;
    }

    /** An initiator cannot retry, because a failed method marks its whole transaction rollback-only, as in Spring. */
    private static boolean isRetryable(BranchMethod method, TransactionContext context) {
        return method.retryable() && !context.isInitiated();
    }

    /** Checks that the method's Spring transaction uses the branch's connection, at the isolation level it needs. */
    private static void checkConnection(UnitOfWork unit, BranchMethod method) {
        unit.requireBranchConnection();
        unit.access().requireIsolation(method.isolation().value());
    }

    /** Returns whether a rule such as {@code noRollbackFor} has asked to keep the work despite the exception. */
    private static boolean isKeptByRollbackRule(UnitOfWork unit, BranchMethod method, Throwable failure) {
        return unit.isLocallyCommitted() && !method.commitsOnlyByDefault(failure);
    }

    /**
     * Returns whether the method may rely on a Java or distributed lock that its caller holds. That lock is released
     * before the branch commits, so the method could lose an update.
     */
    private static boolean mayRelyOnCallerLock(BranchMethod method, TransactionContext context) {
        return !method.readOnly()
                && method.isolation() == Isolation.DEFAULT
                && !context.isInitiated()
                && method.callerLock().isHeld();
    }

    private static BranchRefusedException rolledBackMeanwhile(UnitOfWork unit, TransactionContext context) {
        return Rejections.transactionOver(
                unit.enterBranchIfNeeded().transaction(),
                "The branch was rolled back while the method was running"
                        + context.rollbackOnlyReason()
                                .map(why -> " (" + why.message() + ")")
                                .orElse(""));
    }
}
