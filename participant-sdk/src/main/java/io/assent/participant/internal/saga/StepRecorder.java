package io.assent.participant.internal.saga;

import io.assent.participant.internal.context.WarnOnce;
import io.assent.participant.internal.jdbc.WriteConfinement;
import io.assent.participant.internal.value.CallerContext;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaException;
import io.assent.protocol.saga.EquivalentStep;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.UnexpectedRollbackException;

/**
 * Runs the part of a step that lies inside its transaction, so that the step's row commits if and only if its work does.
 * {@link StepRunner} runs the part outside, and catches the two exceptions that this class declares.
 */
final class StepRecorder {

    /** Rolls back the transaction of a step whose own row exists, or that of an equivalent step. */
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

    private static final Logger LOG = LoggerFactory.getLogger(StepRecorder.class);

    private final WarnOnce warn = new WarnOnce(LOG);
    private final List<StepTable> tables;
    private final LraRequests coordinators;
    private final RecordedTransaction transaction;
    private final RequestSessions sessions;

    StepRecorder(
            List<StepTable> tables,
            LraRequests coordinators,
            RecordedTransaction transaction,
            RequestSessions sessions) {
        this.sessions = sessions;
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
                Object result = transaction.callWithRecord(
                        invocation, table, () -> insertAndJoin(call, table), () -> callMethod(call, invocation));
                String stored = call.step.result().write(result, takesResult(call));
                findUnseenChange(call, invocation, stored, JsonCodec::write).ifPresent(message -> {
                    throw new IllegalStateException(message);
                });
                storeResult(call, table, stored);
                transaction.afterFlush(
                        invocation, sessions.orm().get(), () -> updateResult(call, invocation, table, result, stored));
                call.beforeCommit(table);
                return result;
            }
        });
    }

    /** Runs again if the transaction restarts. The method has then begun, so it is too late for the stored result. */
    private void insertAndJoin(StepCall call, StepTable table) {
        try {
            if (!table.insert(call.row.inSchema(table.currentSchema()))) {
                throw new Repeated(table, call.row.id());
            }
            join(call, table, call.receipt()).forEach(other -> requireNoRow(call, table, other));
        } catch (Repeated repeated) {
            throw call.hasMethodStarted()
                    ? new SagaException(
                            call + " has run in another attempt while this one changed its isolation level. Repeat"
                                    + " the call to receive the stored result.",
                            null)
                    : repeated;
        }
    }

    /** Joins the saga again for a step that has committed. Only the receipt of its success can account for it. */
    void joinAsCommitted(StepCall call, StepTable table) {
        join(call, table, StepReceipts.ofSuccess(table, call.row));
    }

    private List<EquivalentStep> join(StepCall call, StepTable table, String failureReceipt) {
        String data = call.work.receipts().dataOf(StepReceipts.ofSuccess(table, call.row), failureReceipt)
                + (call.lastingId == null ? "" : " " + EquivalentStep.CALL_MARK + call.lastingId.id());
        return coordinators.join(call.saga, call.step.name(), table.linkOf(call.row), data);
    }

    /** Ends the transaction if an equivalent step has committed. That step stays in its own nested saga. */
    private static void requireNoRow(StepCall call, StepTable table, EquivalentStep other) {
        if (table.lockIfAbsent(other.rowId())) {
            return;
        }
        if (other.kept()) {
            throw new Repeated(table, other.rowId());
        }
        throw new SagaException(
                call + " has run in another attempt of this request, whose nested saga is still active."
                        + " Repeat the request when that saga has ended or timed out, or cancel the top-level saga.",
                null);
    }

    /** A step that tells its caller of a failure must not commit. */
    private static @Nullable Object callMethod(StepCall call, MethodInvocation invocation) throws Throwable {
        call.beforeMethod();
        Predicate<@Nullable Object> isError = CurrentRequest.watchForError(invocation);
        Object result = MethodOutcomes.proceedAndRequireSuccess(invocation);
        if (CurrentRequest.isError(result)) {
            throw new Declined(result);
        }
        // The result does not show this error, so a caller in the same service would take it for a success.
        if (isError.test(result)) {
            throw new IllegalStateException(call + " set an error status and was rolled"
                    + " back, because its caller would consider it failed. Throw a ResponseStatusException instead.");
        }
        return result;
    }

    private static boolean takesResult(StepCall call) {
        return call.step.compensation().result() != null;
    }

    /**
     * Stores the versions and IDs that the flush has assigned. If it has changed an argument, that only causes a warning,
     * because released programs have such steps, and may not need those values.
     */
    private void updateResult(
            StepCall call, MethodInvocation invocation, StepTable table, @Nullable Object result, String stored) {
        String flushed = call.step.result().rewrite(result, takesResult(call), stored);
        if (!flushed.equals(stored)) {
            storeResult(call, table, flushed);
        }
        findUnseenChange(call, invocation, flushed, JsonCodec::writeApproximately)
                .ifPresent(message ->
                        warn.about(call.step.name(), "A step received generated values when it flushed. {}", message));
    }

    /** The compensation receives an argument as it was before the step, so it sees a change only in the result. */
    private static Optional<String> findUnseenChange(
            StepCall call,
            MethodInvocation invocation,
            String result,
            BiFunction<JsonCodec, @Nullable Object, String> writer) {
        return call.step
                .arguments()
                .findUnseenChange(
                        CallerContext.argumentOf(call.row.argument()),
                        invocation.getArguments(),
                        writer,
                        json -> takesResult(call) && StepResult.hasValue(result, json))
                .map(argument -> call + " changed its argument \"" + argument + "\", and its"
                        + " compensation would not see the change. Return the changed argument, and let the compensation"
                        + " read it from an additional last parameter. Otherwise, work on a copy.");
    }

    private static void storeResult(StepCall call, StepTable table, String result) {
        if (!table.setResult(call.row.id(), result)) {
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

    private static void rejectWrite(StepCall call, String dataSource) {
        if (SagaContext.current() != null) {
            throw new IllegalTransactionStateException(call + " writes to \"" + dataSource
                    + "\" outside its transaction, so the change would stay if the step failed. Make it a separate"
                    + " step, or add @DistributedTransactional. For independent work, use SagaContext.suspend().");
        }
    }
}
