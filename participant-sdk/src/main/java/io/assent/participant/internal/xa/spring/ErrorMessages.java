package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.ContextState;
import java.util.Optional;
import org.springframework.transaction.IllegalTransactionStateException;

/** Builds the parts that the error messages about units of work have in common. */
public final class ErrorMessages {

    /** The maximum number of characters of a statement that an error message quotes. */
    private static final int MAX_SQL_LENGTH = 80;

    static final String INDEPENDENT_WORK_HINT =
            ". If it must commit regardless of the outcome, as an access log or an ID allocator must, run it in"
                    + " another bean's method with @Transactional(propagation = REQUIRES_NEW).";

    private ErrorMessages() {}

    /** Returns the error for a misuse of the thread's transaction. */
    static IllegalTransactionStateException illegalState(String message) {
        Optional.ofNullable(TransactionContext.current())
                .ifPresent(context -> ContextState.of(context).incoming().recordRejection(message));
        return new IllegalTransactionStateException(withId(message));
    }

    /** Appends the ID of the thread's transaction, if that has begun. */
    public static String withId(String message) {
        TransactionContext context = TransactionContext.current();
        return context == null
                ? message
                : message
                        + context.idIfBegun()
                                .map(id -> " (transaction " + id + ")")
                                .orElse("");
    }

    /** Returns the beginning of a statement on one line, without the literals that can be a customer's data. */
    public static String abbreviate(String sql) {
        String line = sql.strip().replaceAll("\\s+", " ").replaceAll("'[^']*'?|\\b\\d{5,}\\b", "?");
        return line.length() > MAX_SQL_LENGTH ? line.substring(0, MAX_SQL_LENGTH) + "..." : line;
    }
}
