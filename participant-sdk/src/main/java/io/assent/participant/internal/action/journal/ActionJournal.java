package io.assent.participant.internal.action.journal;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.xa.connection.BranchSession;
import io.assent.participant.internal.xa.spring.BranchAccess;
import io.assent.participant.internal.xa.store.BranchRecordStore;
import io.assent.participant.internal.xa.store.DatabaseLedger;
import io.assent.participant.internal.xa.store.ParticipantTables;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.util.function.ThrowingSupplier;

/**
 * The durable record of a participant's actions in the tables {@code assent_action} and {@code assent_action_result},
 * which all of its instances share.
 *
 * <p>An action is work outside the database, which is reserved during a branch, and later confirmed or cancelled:
 *
 * <ol>
 *   <li>{@link #writeIntent} precedes the reservation. It writes outside the branch, so the intent survives any outcome
 *       (rule R1).
 *   <li>{@link #writeResult} follows it. It writes inside the branch, so the result is visible if and only if that
 *       work has committed (R2).
 *   <li>Once the {@linkplain #hasBranchEnded branch has ended}, an instance {@linkplain #claim claims} the action. It
 *       confirms an action that has a result, and cancels any other.
 *   <li>That instance then {@linkplain #delete deletes} the action, or {@linkplain #recordFailure records the failure}.
 * </ol>
 *
 * <p>Everything but the result is written through the spare connections of the SDK's pool, which neither branches nor
 * the application can take. No branch locks an intent, so a branch that waits for a spare connection cannot deadlock.
 *
 * <p>The journal also gives the handler for files access to {@linkplain #sharedValue values that all instances share}.
 * This class is thread-safe, reads only committed data, and reports failures as a {@link DataAccessException}.
 */
public class ActionJournal {

    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_ERROR_LENGTH = 500;
    private static final int ALL_ROWS = 0;

    /** A numeric parameter that is bound as a string, in a form that every engine accepts. */
    private static final String NUMBER = "CAST(? AS DECIMAL(19))";

    private static final String BY_KEY = " WHERE transaction_id = ? AND action_id = ?";

    private final Dialect dialect;
    private final BranchRecordStore records;
    private final DatabaseLedger ledger;
    private final LocalTransactions transactions;
    private final String intents;
    private final String results;

    /** The FROM clause that joins each intent, {@code a}, with any result, {@code r}. */
    private final String fromBoth;

    /** An action that is about to be tried. The argument is JSON. */
    public record Intent(
            TransactionId transaction,
            UUID id,
            String handler,
            String argument,
            Instant createdAt,
            Instant nextAttemptAt) {}

    /**
     * The JSON values of an action.
     *
     * @param result the result, or null if none is visible
     */
    public record Payload(String argument, @Nullable String result) {}

    /**
     * The actions of one handler.
     *
     * @param pending the number of actions that have not failed permanently
     * @param retrying the number of pending actions that have had an unsuccessful attempt
     * @param oldest the creation time of the oldest action, whether pending or failed
     */
    public record Backlog(String handler, long pending, long retrying, long failed, Instant oldest) {}

    /**
     * The actions that have failed at least once or have no handler.
     *
     * @param total their number, including those that are not listed
     * @param failed the number of those that have failed permanently
     */
    public record Troubled(List<PendingAction> oldest, long total, long failed) {

        /** The result for a journal without such actions. */
        public static final Troubled NONE = new Troubled(List.of(), 0, 0);
    }

    /** Creates the journal of one participant, which is usable only if the tables of actions exist. */
    public ActionJournal(ParticipantTables tables) {
        this.dialect = tables.dialect();
        this.records = tables.records();
        this.ledger = tables.ledger();
        this.transactions = new LocalTransactions(tables.spares(), tables.dialect());
        this.intents = tables.traits().tablePrefix() + "assent_action";
        this.results = tables.traits().tablePrefix() + "assent_action_result";
        this.fromBoth = " FROM " + intents + " a LEFT JOIN " + results
                + " r ON r.transaction_id = a.transaction_id AND r.action_id = a.action_id";
    }

    /**
     * Returns a value in {@code assent_meta} that all instances of the participant share, such as the ID of its file
     * volume, after storing the initial one if there is none yet.
     *
     * @param initial supplies at most 64 ASCII characters
     */
    public String sharedValue(String name, Supplier<String> initial) {
        return translating("store \"" + name + "\" in assent_meta", () -> ledger.computeIfAbsent(name, initial));
    }

    /** Replaces an existing shared value if the given one sorts after it. */
    public void raiseSharedValue(String name, String value) {
        translating("update \"" + name + "\" in assent_meta", () -> ledger.raise(name, value));
    }

    /**
     * Durably writes the intent in a separate transaction. Fails if the branch no longer accepts work.
     *
     * @param lockKey a key that no other intent may have at the same time (rule R7), or null
     * @throws DuplicateKeyException if another intent has the key
     * @throws CannotAcquireLockException after a lock timeout or a deadlock
     */
    public void writeIntent(BranchAccess branch, Intent intent, @Nullable String lockKey) {
        String insert = "INSERT INTO " + intents
                + " (transaction_id, action_id, handler_name, argument_json, created_at, next_attempt_at, lock_key)"
                + " VALUES (?, ?, ?, ?, " + NUMBER + ", " + NUMBER + ", NULLIF(?, ''))";
        ensureBranchRow(branch, intent);
        write("record the action \"" + intent.handler() + "\"", connection -> {
            dialect.insert(
                    connection,
                    LOCK_TIMEOUT,
                    insert,
                    intent.transaction().toString(),
                    intent.id().toString(),
                    intent.handler(),
                    intent.argument(),
                    millis(intent.createdAt()),
                    millis(intent.nextAttemptAt()),
                    Objects.requireNonNullElse(lockKey, "")); // The statement turns an empty key into NULL.
            return true;
        });
    }

    /**
     * Ensures that the branch has inserted its own row, which it may defer until it is needed. {@link #hasBranchEnded}
     * tests the lock on that row. Without the row, a running branch would count as ended, and its action would be
     * cancelled. Fails if the branch no longer accepts work.
     */
    private static void ensureBranchRow(BranchAccess branch, Intent intent) {
        try (Connection connection = openConnection(branch)) {
            connection.createStatement().close(); // Fails if the branch is aborting or has lost its connection.
            XaSession _ = XaSession.of(connection); // Inserts the row if it is still deferred.
        } catch (SQLException e) {
            throw failure("start the action \"" + intent.handler() + "\"", e);
        }
    }

    /** Returns a handle of the branch's own connection, whose statements commit or roll back with the branch. */
    private static Connection openConnection(BranchAccess branch) throws SQLException {
        return ((BranchSession) branch).open(/* user= */ null);
    }

    /** Writes the result inside the branch. */
    public void writeResult(BranchAccess branch, Intent intent, String result) {
        try (Connection connection = openConnection(branch)) {
            Sql.execute(
                    connection,
                    "INSERT INTO " + results + " (transaction_id, action_id, result_json) VALUES (?, ?, ?)",
                    intent.transaction().toString(),
                    intent.id().toString(),
                    result);
        } catch (SQLException e) {
            throw failure("record the result of the action \"" + intent.handler() + "\"", e);
        }
    }

    /**
     * Returns true only if every branch that the transaction opened before this call has ended (rule R3). May wait for
     * about a second if a branch is open.
     */
    public boolean hasBranchEnded(TransactionId transaction) {
        return translating("check whether a branch has ended", () -> records.hasEnded(transaction));
    }

    /** Sets the next attempt time of the transaction's actions that have had no attempt. */
    public void postpone(TransactionId transaction, Instant nextAttemptAt) {
        String update =
                "UPDATE " + intents + " SET next_attempt_at = " + NUMBER + " WHERE transaction_id = ? AND attempts = 0";
        write(
                "postpone actions",
                connection -> Sql.execute(connection, update, millis(nextAttemptAt), transaction.toString()));
    }

    /**
     * Claims the next attempt to confirm or cancel an action. The claim raises the number of attempts from the one that
     * the caller has read, so only one of several instances succeeds.
     *
     * <p>It then reads the intent and the result in one statement, whose answer decides between confirm and cancel
     * (rule R4). Because the claim is a write, its commit waits until a synchronous standby has both rows, so a
     * failover cannot reverse that decision (rule P14).
     *
     * @return the values, or empty if the action has meanwhile been claimed, completed or marked as failed
     */
    public Optional<Payload> claim(PendingAction action, Instant nextAttemptAt) {
        String transaction = action.transaction().toString();
        String id = action.id().toString();
        String update = "UPDATE " + intents + " SET attempts = attempts + 1, next_attempt_at = " + NUMBER + BY_KEY
                + " AND failed = 0 AND attempts = " + NUMBER;
        String query =
                "SELECT a.argument_json, r.result_json" + fromBoth + " WHERE a.transaction_id = ? AND a.action_id = ?";
        return write("claim an action", connection -> {
            String attempts = Integer.toString(action.attempts());
            if (Sql.execute(connection, update, millis(nextAttemptAt), transaction, id, attempts) == 0) {
                return Optional.empty();
            }
            Sql.RowReader<Payload> payload = row -> new Payload(row.getString(1), row.getString(2));
            return Sql.rows(connection, ALL_ROWS, payload, query, transaction, id).stream()
                    .findFirst();
        });
    }

    /** Records the error of an attempt. An action that has failed permanently stays failed. */
    public void recordFailure(PendingAction action, String error, boolean permanent) {
        String printable =
                error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH)).replaceAll("[^ -~]", "?");
        String update = "UPDATE " + intents + " SET last_error = ?" + (permanent ? ", failed = 1" : "") + BY_KEY
                + " AND failed = 0";
        String[] values = {
            printable, action.transaction().toString(), action.id().toString()
        };
        write("record the failure of an action", connection -> Sql.execute(connection, update, values));
    }

    /**
     * Deletes the intent and any result atomically (rule R5).
     *
     * @param hasResult whether the action has a result. Deleting a missing one would make InnoDB lock a gap into which
     *     branches insert.
     */
    public void delete(PendingAction action, boolean hasResult) {
        String[] key = {action.transaction().toString(), action.id().toString()};
        write("delete a completed action", connection -> {
            boolean deleted = Sql.execute(connection, "DELETE FROM " + intents + BY_KEY, key) > 0;
            if (deleted && hasResult) {
                Sql.execute(connection, "DELETE FROM " + results + BY_KEY, key);
            }
            return deleted;
        });
    }

    /** Returns the transaction whose action holds a lock. */
    public Optional<TransactionId> holderOf(String lockKey) {
        String query = "SELECT transaction_id FROM " + intents + " WHERE lock_key = ?";
        return read(connection -> Sql.text(connection, query, lockKey)).map(TransactionId::parse);
    }

    /** Returns the IDs of the handler's actions, in any state. */
    public Set<UUID> idsOf(String handler) {
        String query = "SELECT action_id FROM " + intents + " WHERE handler_name = ?";
        return read(connection -> Sql.column(connection, ALL_ROWS, query, handler)).stream()
                .map(UUID::fromString)
                .collect(Collectors.toSet());
    }

    /** Returns the actions of the transaction. */
    public List<PendingAction> ofTransaction(TransactionId transaction) {
        return select(ALL_ROWS, " WHERE a.transaction_id = ? ORDER BY a.created_at", transaction.toString());
    }

    /** Returns the handler's actions that have not failed and whose next attempt is due, longest overdue first. */
    public List<PendingAction> due(String handler, Instant now, int limit) {
        return select(
                limit,
                " WHERE a.handler_name = ? AND a.failed = 0 AND a.next_attempt_at <= " + NUMBER
                        + " ORDER BY a.next_attempt_at",
                handler,
                millis(now));
    }

    /** Returns the oldest actions, in any state. */
    public List<PendingAction> oldest(int limit) {
        return select(limit, " ORDER BY a.created_at");
    }

    /** Counts the actions that have failed at least once or belong to one of these handlers, and lists the oldest. */
    public Troubled troubled(List<String> unknownHandlers, int limit) {
        String[] names = unknownHandlers.toArray(String[]::new);
        String condition =
                " WHERE a.last_error IS NOT NULL OR a.failed <> 0" + " OR a.handler_name = ?".repeat(names.length);
        List<PendingAction> oldest = select(limit, condition + " ORDER BY a.created_at", names);
        long listedAsFailed = oldest.stream().filter(PendingAction::failed).count();
        if (oldest.size() < limit) {
            return new Troubled(oldest, oldest.size(), listedAsFailed); // The list is complete, so it gives the counts.
        }
        Counts counts = count(condition, names);
        // Listed actions may have completed between the two queries.
        return new Troubled(oldest, Math.max(counts.total(), oldest.size()), Math.max(counts.failed(), listedAsFailed));
    }

    private record Counts(long total, long failed) {}

    private Counts count(String condition, String... values) {
        String query = "SELECT COUNT(*), COUNT(NULLIF(a.failed, 0)) FROM " + intents + " a" + condition;
        Sql.RowReader<Counts> counts = row -> new Counts(row.getLong(1), row.getLong(2));
        return read(connection -> Sql.rows(connection, ALL_ROWS, counts, query, values))
                .getFirst();
    }

    private List<PendingAction> select(int limit, String condition, String... values) {
        String query = "SELECT a.transaction_id, a.action_id, a.handler_name, r.action_id, a.created_at, a.attempts,"
                + " a.next_attempt_at, a.failed, a.last_error" + fromBoth + condition;
        return read(connection -> Sql.rows(connection, limit, ActionJournal::pendingAction, query, values));
    }

    private static PendingAction pendingAction(ResultSet row) throws SQLException {
        TransactionId transaction = TransactionId.parse(row.getString(1));
        UUID id = UUID.fromString(row.getString(2));
        String handler = row.getString(3);
        boolean hasResult = row.getString(4) != null;
        Instant createdAt = Instant.ofEpochMilli(row.getLong(5));
        int attempts = row.getInt(6);
        Instant nextAttemptAt = Instant.ofEpochMilli(row.getLong(7));
        boolean failed = row.getInt(8) != 0;
        String lastError = row.getString(9);
        return new PendingAction(
                transaction, id, handler, hasResult, createdAt, attempts, nextAttemptAt, failed, lastError);
    }

    /** Returns the backlog of each handler that has actions. */
    public List<Backlog> backlogs() {
        String query = "SELECT handler_name, COUNT(*), SUM(failed), MIN(created_at),"
                + " COUNT(CASE WHEN failed = 0 AND last_error IS NOT NULL THEN 1 END) FROM " + intents
                + " GROUP BY handler_name";
        return read(connection -> Sql.rows(connection, ALL_ROWS, ActionJournal::backlog, query));
    }

    private static Backlog backlog(ResultSet row) throws SQLException {
        long total = row.getLong(2);
        long failed = row.getLong(3);
        Instant oldest = Instant.ofEpochMilli(row.getLong(4));
        long retrying = row.getLong(5);
        return new Backlog(row.getString(1), total - failed, retrying, failed, oldest);
    }

    private <T> T read(LocalTransactions.Work<T> query) {
        return translating("read the action journal", () -> transactions.read(query));
    }

    /** Runs the work in a transaction of its own, outside any branch, and commits it. */
    private <T> T write(String operation, LocalTransactions.Work<T> work) {
        try {
            return transactions.run(work);
        } catch (SQLException e) {
            String message = "Failed to " + operation + ": " + e.getMessage();
            if (dialect.isDuplicateKey(e)) {
                throw new DuplicateKeyException(message, e);
            }
            // InnoDB also reports a deadlock (class 40) when several inserts wait for a key that is being deleted.
            if (dialect.isLockTimeout(e) || String.valueOf(e.getSQLState()).startsWith("40")) {
                throw new CannotAcquireLockException(message, e);
            }
            throw failure(operation, e);
        }
    }

    private static String millis(Instant time) {
        return Long.toString(time.toEpochMilli());
    }

    /** Runs the work, and reports a checked exception as a {@link DataAccessException}. */
    private static <T> T translating(String operation, ThrowingSupplier<T> work) {
        return work.get((message, cause) -> failure(operation, cause));
    }

    private static DataAccessException failure(String operation, Exception cause) {
        return new DataAccessResourceFailureException("Failed to " + operation + ": " + cause.getMessage(), cause);
    }
}
