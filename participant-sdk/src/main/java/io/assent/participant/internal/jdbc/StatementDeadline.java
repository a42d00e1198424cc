package io.assent.participant.internal.jdbc;

import io.assent.participant.Deadline;
import io.assent.participant.internal.advice.ThrowingCall;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionTimedOutException;

/**
 * Applies the timeout of a Spring transaction that joins an {@link EnclosingTransaction} to the statements of one
 * connection. Spring itself ignores the timeout of a joining transaction. As under a Spring timeout, a statement may
 * take the remaining time, and is rejected once that has run out. Spring's own deadline is not used, because it would
 * stay in effect until the enclosing transaction ends.
 *
 * <p>Each connection of the SDK has an instance, which it returns from {@code unwrap}. One thread uses it at a time.
 */
public final class StatementDeadline {

    private static final Logger LOG = LoggerFactory.getLogger(StatementDeadline.class);

    private record Limit(int seconds, Deadline deadline, BooleanSupplier ended, Runnable onExpiry) {}

    private @Nullable Limit limit;

    /**
     * Limits the statements of a transaction that begins now.
     *
     * @param ended reports whether that transaction has ended
     * @param onExpiry runs before a statement is rejected
     */
    void begin(int seconds, BooleanSupplier ended, Runnable onExpiry) {
        limit = new Limit(seconds, Deadline.in(Duration.ofSeconds(seconds)), ended, onExpiry);
    }

    /** Runs a call that executes the statement. */
    public @Nullable Object execute(Statement statement, ThrowingCall call) throws Throwable {
        Limit current = limit;
        if (current == null || current.ended().getAsBoolean()) {
            return call.run();
        }
        Duration left = current.deadline().left();
        if (left.isZero()) {
            current.onExpiry().run();
            throw new TransactionTimedOutException(
                    "Transaction timed out: its timeout was " + current.seconds() + " s");
        }
        int seconds = secondsRoundedUp(left);
        int ownTimeout = statement.getQueryTimeout();
        statement.setQueryTimeout(ownTimeout == 0 ? seconds : Math.min(ownTimeout, seconds));
        try {
            return call.run();
        } finally {
            restore(statement, ownTimeout);
        }
    }

    /** Rounding down could give a query timeout of 0, which means no limit. */
    private static int secondsRoundedUp(Duration duration) {
        return (int) duration.plusSeconds(1).minusNanos(1).toSeconds();
    }

    /** H2 keeps the timeout in the session, where it would affect the next user of the connection. */
    private static void restore(Statement statement, int seconds) {
        try {
            statement.setQueryTimeout(seconds);
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Failed to restore the timeout of a statement", e);
        }
    }
}
