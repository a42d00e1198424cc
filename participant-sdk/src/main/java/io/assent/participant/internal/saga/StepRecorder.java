package io.assent.participant.internal.saga;

import io.assent.participant.internal.jdbc.TenantWatch;
import io.assent.participant.internal.jdbc.WriteConfinement;
import io.assent.participant.internal.value.CallerContext;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.internal.value.ResultCodec;
import io.assent.participant.internal.value.StoredResult;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaException;
import io.assent.protocol.saga.EquivalentStep;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.UnexpectedRollbackException;

/**
 * Runs the part of a step that lies inside its transaction, so that the step's row commits if and only if its work
 * does. {@link StepRunner} runs the part outside, and catches {@link Repeated} and {@link Declined}.
 */
final class StepRecorder {

    /**
     * Rolls back the transaction of a step that has already run. The row that shows this is either the step's own, or
     * that of an {@link EquivalentStep}, which is an earlier attempt in another nested saga.
     */
    static final class Repeated extends RuntimeException {

        final transient StepTable table;
        final String rowId;

        Repeated(StepTable table, String rowId) {
            super("The step has already run", null, true, false);
            this.table = table;
            this.rowId = rowId;
        }
    }

    /** Rolls back the transaction of a step that has returned an error response, which its caller then receives. */
    static final class Declined extends RuntimeException {

        final transient @Nullable Object response;

        Declined(@Nullable Object response) {
            super("The step responded with an error status", null, true, false);
            this.response = response;
        }
    }

    private final List<StepTable> tables;
    private final LraRequests coordinators;
    private final RecordedTransaction transaction;
    private final CallerContext callerContext;

    StepRecorder(
            List<StepTable> tables,
            LraRequests coordinators,
            RecordedTransaction transaction,
            CallerContext callerContext) {
        this.callerContext = callerContext;
        this.tables = List.copyOf(tables);
        this.coordinators = coordinators;
        this.transaction = transaction;
    }

    /** Inserts the step's row, joins the saga, calls the method and stores its result. */
    @Nullable
    Object run(StepCall call, MethodInvocation invocation) throws Throwable {
        return transaction.run(invocation, () -> {
            StepTable table = tableInTransaction(call);
            WriteConfinement confinement = WriteConfinement.begin(dataSource -> rejectWrite(call, dataSource));
            try (confinement) {
                Runnable writeRow = () -> insertAndJoin(call, table);
                Object result =
                        transaction.callWithRecord(invocation, table, writeRow, () -> callMethod(call, invocation));
                storeResultNowAndAfterFlush(call, invocation, table, result);
                requireCarriedTenant(call, table);
                call.beforeCommit(table);
                return result;
            }
        });
    }

    /**
     * Rejects a step whose compensation could miss its rows, as under row security. A schema needs no rejection, because
     * {@link StepCallbacks} compares it.
     */
    private void requireCarriedTenant(StepCall call, StepTable table) throws SQLException {
        if (TenantWatch.of(table.connection()).hasSelectedRoleOrParameter() && !callerContext.isDeclared()) {
            throw new IllegalTransactionStateException(call + " has selected a role or parameter, but its compensation"
                    + " runs on a thread without the caller's tenant. " + TenantWatch.REMEDY);
        }
    }

    /** Inserts the row and joins the saga, or throws if another attempt has run the step. */
    private void insertAndJoin(StepCall call, StepTable table) {
        if (!table.insert(call.row.inSchema(table.currentSchema()))) {
            throw alreadyRun(call, table, call.row.id());
        }
        String failureReceipt = call.receipt(); // The call has not succeeded yet.
        List<EquivalentStep> earlierAttempts = join(call, table, failureReceipt);
        earlierAttempts.forEach(other -> requireNotRun(call, table, other));
    }

    /**
     * Returns the exception for a call that has met the row of another attempt. That is normally {@link Repeated}, so
     * that the caller receives the stored result. However, {@link #insertAndJoin} runs again if the transaction
     * restarts at another isolation level. The method has begun by then, so it is too late to return that result.
     */
    private static RuntimeException alreadyRun(StepCall call, StepTable table, String rowId) {
        if (!call.hasMethodStarted()) {
            return new Repeated(table, rowId);
        }
        return new SagaException(
                call + " has run in another attempt while this one changed its isolation level. Repeat"
                        + " the call to receive the stored result.",
                null);
    }

    /**
     * Joins the saga for a retry of a step that has already committed. The receipt for the step's success also takes
     * the place of the receipt for a failure, so an initiator that checks receipts must have seen the result.
     */
    void joinAsCommitted(StepCall call, StepTable table) {
        join(call, table, StepReceipts.ofSuccess(table, call.row));
    }

    /**
     * Joins the saga, and leaves the call's two {@linkplain StepReceipts receipts} at the coordinator, one for its
     * success and one for its failure.
     *
     * @return the steps that have joined other nested sagas with the same {@link StepCall#lastingId}, if the call has
     *     one
     */
    private List<EquivalentStep> join(StepCall call, StepTable table, String failureReceipt) {
        String receipts = call.work.receipts().dataOf(StepReceipts.ofSuccess(table, call.row), failureReceipt);
        String lastingId = call.lastingId == null ? "" : " " + EquivalentStep.CALL_MARK + call.lastingId.id();
        return coordinators.join(
                call.saga, call.step.name(), table.linkOf(call.row), table.identity(), receipts + lastingId);
    }

    /**
     * Throws, and thereby rolls back the transaction, if an earlier attempt has committed the step in another nested
     * saga. That attempt's result can serve this call only if its saga has closed. An active nested saga could still be
     * cancelled on its own, which would compensate the step.
     */
    private static void requireNotRun(StepCall call, StepTable table, EquivalentStep other) {
        if (table.lockIfAbsent(other.rowId())) {
            return; // That attempt is not in effect, and the lock keeps it from running beside this one.
        }
        boolean itsSagaHasClosed = other.kept();
        if (itsSagaHasClosed) {
            throw alreadyRun(call, table, other.rowId());
        }
        throw new SagaException(
                call + " has run in another attempt of this request, whose nested saga is still active."
                        + " Repeat the request when that saga has ended or timed out, or cancel the top-level saga.",
                null);
    }

    /**
     * Calls the method, and throws if it responds with an error, because a step that reports a failure must not commit.
     */
    private static @Nullable Object callMethod(StepCall call, MethodInvocation invocation) throws Throwable {
        call.beforeMethod();
        call.recordRun();
        Predicate<@Nullable Object> respondedWithError = ErrorResponses.watchForError(invocation);
        Object result = MethodOutcomes.proceedAndRequireSuccess(invocation);
        if (ErrorResponses.isError(result)) {
            throw new Declined(result);
        }
        // The status comes from the servlet response or an annotation. The result does not show it, so
        // a caller in the same service would take it for a success.
        if (respondedWithError.test(result)) {
            throw new IllegalStateException(call + " set an error status and was rolled"
                    + " back, because its caller would consider it failed. Throw a ResponseStatusException instead.");
        }
        return result;
    }

    /** Stores the result, and arranges for {@link #updateResult} to run when the transaction's changes are flushed. */
    private void storeResultNowAndAfterFlush(
            StepCall call, MethodInvocation invocation, StepTable table, @Nullable Object result) {
        StoredResult stored = call.step.result().write(result, call.step.resultReader());
        rejectUnseenChange(call, invocation, stored);
        storeResult(call, table, stored);
        transaction.afterFlush(invocation, () -> updateResult(call, invocation, table, result, stored));
    }

    private static void rejectUnseenChange(StepCall call, MethodInvocation invocation, StoredResult result) {
        findUnseenChange(call, invocation, result, JsonCodec::write).ifPresent(message -> {
            throw new IllegalStateException(message);
        });
    }

    /**
     * Stores the result again, with the versions and IDs that the flush has assigned. The step fails if the flush has
     * changed an argument, because its compensation would miss those values.
     */
    private static void updateResult(
            StepCall call, MethodInvocation invocation, StepTable table, @Nullable Object result, StoredResult stored) {
        StoredResult flushed = call.step.result().rewrite(result, call.step.resultReader(), stored);
        if (!flushed.equals(stored)) {
            storeResult(call, table, flushed);
        }
        findUnseenChange(call, invocation, flushed, JsonCodec::writeApproximately)
                .ifPresent(message -> {
                    throw new IllegalStateException("A step received generated values when it flushed. " + message);
                });
    }

    /**
     * Describes a change of an argument that the compensation would miss. The compensation receives each argument as it
     * was before the step, so it would not see an ID that the step has set. A change is not missed if the step returns
     * the changed argument and the compensation takes the result.
     *
     * @param writer converts an argument to JSON. After a flush, it must tolerate generated values that JSON cannot
     *     hold exactly, such as timestamps.
     */
    private static Optional<String> findUnseenChange(
            StepCall call,
            MethodInvocation invocation,
            StoredResult result,
            BiFunction<JsonCodec, @Nullable Object, String> writer) {
        boolean takesResult = call.step.resultReader() == ResultCodec.Reader.COMPENSATION;
        return call.step
                .arguments()
                .findUnseenChange(
                        CallerContext.argumentOf(call.row.argument()),
                        invocation.getArguments(),
                        writer,
                        json -> takesResult && json.equals(result.value()))
                .map(argument -> call + " changed its argument \"" + argument + "\", and its"
                        + " compensation would not see the change. Return the changed argument, and let the compensation"
                        + " read it from an additional last parameter. Otherwise, work on a copy.");
    }

    private static void storeResult(StepCall call, StepTable table, StoredResult result) {
        if (!table.setResult(call.row.id(), result.format())) {
            throw new UnexpectedRollbackException(call + " returned normally,"
                    + " but the database has rolled back its transaction, for example after a failed statement."
                    + " Let the exception propagate.");
        }
    }

    private StepTable tableInTransaction(StepCall call) {
        List<StepTable> found =
                tables.stream().filter(StepTable::isInTransaction).toList();
        if (found.size() != 1) {
            throw new IllegalTransactionStateException(call + " must run in a transaction of"
                    + " exactly one participant's database, but has " + found.size() + ". Use the transaction manager"
                    + " of the main database or of one in assent.participant.databases, outside other transactions.");
        }
        return found.getFirst();
    }

    /** Rejects a write outside the step's transaction, unless the application has suspended the saga for it. */
    private static void rejectWrite(StepCall call, String dataSource) {
        if (SagaContext.current() != null) {
            throw new IllegalTransactionStateException(call + " writes to \"" + dataSource
                    + "\" outside its transaction, so the change would stay if the step failed. Make it a separate"
                    + " step, or add @DistributedTransactional. For independent work, use SagaContext.suspend().");
        }
    }
}
