package io.assent.protocol.deadlock;

import io.assent.protocol.TransactionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A branch that waits or is waited for, as one instance of a participant has observed it.
 *
 * @param session the branch's session in the participant's database, or null if it has none
 * @param resource what the branch waits for, or null if it only blocks others
 * @param transactions the blockers whose transaction the instance knows
 * @param sessions the database sessions of the other blockers
 */
public record ObservedWait(
        TransactionId transaction,
        @Nullable String session,
        long ageMillis,
        @Nullable Resource resource,
        List<TransactionId> transactions,
        List<String> sessions) {

    /** The kinds of wait. The constant names are part of the wire format. */
    public enum Resource {
        /** A lock on a row, table or file. The wait ends when all blockers have ended. */
        LOCK,
        /** A connection of a full pool. The wait ends when any blocker has ended. */
        CONNECTION
    }

    public ObservedWait {
        transactions = transactions.stream().distinct().sorted().toList();
        sessions = sessions.stream().distinct().sorted().toList();
    }

    /** Returns the share of a report's limit that this branch takes. */
    public int size() {
        return 1 + transactions.size() + sessions.size();
    }

    ObservedWait withoutAge() {
        return new ObservedWait(transaction, session, 0, resource, transactions, sessions);
    }
}
