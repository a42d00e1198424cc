package io.assent.participant.internal.xa.connection;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.xa.branch.Rejections;
import io.assent.participant.internal.xa.spring.ErrorMessages;
import io.assent.protocol.AbortReason;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransactionRollbackException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records what has gone wrong during one {@link BranchSession}, and explains later exceptions with it. The facts are
 * independent of each other, and any thread may record them.
 */
final class SessionFailure {

    /**
     * The driver's first exception, as text. Even if the application catches the exception, the database may have
     * rolled back work because of it (rule P10).
     */
    private volatile @Nullable String error;

    /** Why the work must not commit, even if its method returns normally. */
    private volatile @Nullable String violation;

    /** The exception with which the connection was lost, and with it all work of the branch. */
    private volatile @Nullable SQLException connectionLoss;

    /** The description of a deadlock between services, if this transaction has been chosen as its victim. */
    private volatile @Nullable String deadlock;

    private volatile boolean cancelled;

    /** Whether the deadline has ended the work. */
    private volatile boolean timedOut;

    @Nullable
    String error() {
        return error;
    }

    @Nullable
    String violation() {
        return violation;
    }

    boolean isConnectionLost() {
        return connectionLoss != null;
    }

    /** Returns whether another thread has cancelled the work, because the transaction is aborting. */
    boolean isCancelled() {
        return cancelled;
    }

    void record(SQLException failure) {
        if (error == null) {
            error = FailureText.of(failure);
        }
        String state = Objects.requireNonNullElse(failure.getSQLState(), "");
        // Class 08 is a connection error. MariaDB's driver reports 25S03 after it has reconnected.
        if (state.startsWith("08") || state.equals("25S03") || failure instanceof SQLRecoverableException) {
            connectionLoss = failure;
            recordViolation("the database connection was lost: " + FailureText.of(failure));
        }
    }

    void recordViolation(String reason) {
        violation = reason;
    }

    /** Forgets the violation, because the work that caused it has been undone. */
    void clearViolation() {
        violation = null;
    }

    void recordDeadlock(AbortReason reason) {
        deadlock = reason.message();
        violation = reason.message();
    }

    void recordCancellation() {
        cancelled = true;
    }

    void recordTimeout() {
        timedOut = true;
        cancelled = true;
        violation = Rejections.TIMED_OUT.message();
    }

    /**
     * Throws if no further statement may run.
     *
     * @param session the branch's session, or null if it has not been needed yet
     */
    void checkUsable(@Nullable XaSession session) throws SQLException {
        if (cancelled) {
            throw explain(
                    new SQLException(ErrorMessages.withId("The distributed transaction is aborting. Begin a new one.")),
                    session);
        }
        if (connectionLoss != null) {
            throw new SQLNonTransientConnectionException(
                    ErrorMessages.withId(
                            "The branch has lost its database connection and its earlier work. Retry the whole"
                                    + " distributed transaction instead of the statement."),
                    "08003",
                    connectionLoss);
        }
    }

    /**
     * Returns the exception that the application receives for a failure. If a deadlock, the deadline or an earlier
     * error has led to the failure, the result names that reason.
     */
    SQLException explain(SQLException failure, @Nullable XaSession session) {
        if (deadlock != null) {
            // The failure is attached as suppressed, because Spring would translate a cause and report a timeout.
            SQLException victim = new SQLTransactionRollbackException(deadlock, "40001");
            victim.addSuppressed(failure);
            return victim;
        }
        if (timedOut) {
            // The rejection is wrapped, because libraries clean up only after an SQLException. As the cause, it still
            // determines a participant's HTTP response, or the exception that an initiator receives.
            TransactionContext context = TransactionContext.current();
            BranchRefusedException rejection = Rejections.transactionOver(
                    context == null ? null : context.idIfBegun().orElse(null),
                    "The transaction has timed out, and its branch has been rolled back");
            SQLException timeout = new SQLException(rejection.getMessage(), rejection);
            timeout.addSuppressed(failure);
            return timeout;
        }
        return session == null ? failure : session.engine().explain(failure, error);
    }
}
