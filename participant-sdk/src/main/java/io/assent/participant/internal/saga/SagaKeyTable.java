package io.assent.participant.internal.saga;

import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.SqlAccess;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.saga.SagaContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;

/**
 * The table {@code assent_saga_key}, which maps each idempotency key to its latest saga. An <i>execution</i> is one run
 * of the application's work in that saga. It holds a <i>lease</i> by renewing the row's {@code runningAt} time. When
 * the lease has expired, the saga counts as abandoned, and a later call with the same key can resume it. All of these
 * times are on the database's clock. {@link WaitingCalls} maintains the columns of the calls that the service repeats
 * by itself.
 *
 * <p>Only the coordinators know whether a saga has closed. The row adds the {@link SagaOutcome} of its work. An update
 * or a delete applies only if the row still names the saga that the caller has read (rule S18). The methods that return
 * a boolean return true only once any synchronous standby has the change (P14).
 */
public final class SagaKeyTable {

    /** The script that creates the table, as release 0.0.10 has it. */
    private static final Schema.Tables BASE = new Schema.Tables("-saga-keys.sql", List.of("assent_saga_key"));

    /** The script that adds the columns for outcomes and waiting calls. */
    public static final Schema.Tables EXTENSION = BASE.extension("-saga-keys-2.sql", "due_at");

    static final List<Schema.Tables> SCHEMA = List.of(BASE, EXTENSION);

    /** The placeholder for a number. It needs a cast, because {@link Sql} binds every value as a string. */
    static final String NUMBER = "CAST(? AS DECIMAL(19))";

    private static final String SAME_SAGA = " WHERE key_hash = ? AND saga_url = ?";

    /** The SQL state of a transaction that has lost a deadlock, or a conflict with another node of a Galera cluster. */
    private static final String CONFLICT = "40001";

    private final SqlAccess database;
    private final String table;
    private final Duration leaseTime;

    /**
     * A row. The times are in epoch milliseconds.
     *
     * @param key the hash of the application's name and the idempotency key
     * @param operation the hash of the saga's name and the fingerprint
     * @param resumptions how often the saga has been resumed. Each resumption adds an empty nested saga as a mark
     * @param runningAt when an execution was last known to run, or 0 if it has given up the saga
     * @param checkAt the earliest time at which the cleanup asks about the saga
     * @param readAt when the row was read
     * @param isWaiting whether the service is to repeat the call until it has ended
     */
    record Row(
            String key,
            String operation,
            String url,
            int resumptions,
            long runningAt,
            long checkAt,
            long readAt,
            OutcomeColumns stored,
            boolean isWaiting) {

        SagaContext saga() {
            return SagaContext.of(url);
        }

        /** Returns the outcome of this saga's work, or null if no execution has stored one. */
        @Nullable
        SagaOutcome outcome() {
            String text = stored.text();
            return text != null && isAboutThisSaga() ? SagaOutcome.parse(text) : null;
        }

        /** Returns whether the work is known to have returned, or has run in a release that does not store that. */
        boolean mayHaveReturned() {
            return outcome() instanceof ReturnedOutcome || executions() <= resumptions;
        }

        private int executions() {
            return isAboutThisSaga() ? stored.executions() : 0;
        }

        private boolean isAboutThisSaga() {
            return saga().toString().equals(stored.saga());
        }
    }

    /**
     * The columns of the outcome. An instance of release 0.0.10 replaces or resumes a saga without changing them.
     *
     * @param saga the ID of the saga that they describe
     * @param executions the number of that saga's executions that store their outcome
     */
    record OutcomeColumns(
            @Nullable String saga, int executions, @Nullable String text) {}

    /**
     * A call that is about to run in a new saga.
     *
     * @param operation the hash of the saga's name and the fingerprint
     */
    record Start(String key, String operation, SagaContext saga, KeyedCall call) {}

    /** Creates the table's statements. A saga counts as abandoned one lease time after its lease was last renewed. */
    public SagaKeyTable(SqlAccess database, Duration leaseTime) {
        this.database = database;
        this.table = database.tablePrefix() + "assent_saga_key";
        this.leaseTime = leaseTime;
    }

    String name() {
        return table;
    }

    Duration leaseTime() {
        return leaseTime;
    }

    /** Returns the SQL for the database's time. */
    String now() {
        return BuiltInDialect.of(database.dialect()).currentMillis();
    }

    /** Returns the SQL for the time at which a lease expires that begins now. */
    String leaseEnd() {
        return now() + " + " + leaseTime.toMillis();
    }

    Optional<Row> find(String key) {
        return query(SagaKeyTable::read, select() + " WHERE key_hash = ?", key).stream()
                .findFirst();
    }

    /** Returns the rows that are next to be checked, in that order. */
    List<Row> oldest(int limit) {
        return query(SagaKeyTable::read, select() + " ORDER BY check_at, key_hash LIMIT " + limit);
    }

    private String select() {
        return "SELECT key_hash, operation_hash, saga_url, resumptions, running_at, check_at, " + now()
                + ", outcome_saga, executions, outcome, due_at FROM " + table;
    }

    private static Row read(ResultSet row) throws SQLException {
        return new Row(
                row.getString(1),
                row.getString(2),
                row.getString(3),
                row.getInt(4),
                row.getLong(5),
                row.getLong(6),
                row.getLong(7),
                new OutcomeColumns(row.getString(8), row.getInt(9), row.getString(10)),
                row.getObject(11) != null);
    }

    /** Inserts the row, and returns false if another call was faster. */
    boolean insert(Start start) {
        Assignments columns = columnsOf(start).text("key_hash", start.key());
        return compete(columns.asInsert(table), columns.values());
    }

    /**
     * Replaces the saga of a key. Returns false if the row no longer names the previous one, or if an execution has
     * stored an outcome or ended a waiting call since the row was read.
     */
    boolean replace(Row previous, Start start) {
        Assignments columns = columnsOf(start);
        return compete(
                columns.asUpdate(table) + SAME_SAGA + " AND resumptions = " + NUMBER + " AND outcome IS "
                        + (previous.stored().text() == null ? "NULL" : "NOT NULL")
                        + (start.call().isRepeatedByService() ? " AND due_at IS NOT NULL" : ""),
                columns.values(previous.key(), previous.url(), Integer.toString(previous.resumptions())));
    }

    private Assignments columnsOf(Start start) {
        Assignments columns = new Assignments()
                .text("operation_hash", start.operation())
                .text("saga_url", start.saga().url())
                .sql("resumptions", "0")
                .sql("running_at", now())
                .number("check_at", Instant.now().toEpochMilli())
                .text("outcome_saga", start.saga().toString())
                .sql("executions", "1")
                .sql("outcome", "NULL");
        return addWaitingCall(columns, start.call());
    }

    /** Stores the arguments of an application's call that the service is to finish. Its attempts begin anew. */
    private Assignments addWaitingCall(Assignments columns, KeyedCall call) {
        String arguments = call.arguments();
        return arguments == null
                ? columns
                : columns.text("saga_name", call.definition().name())
                        .text("argument_json", arguments)
                        .sql("attempts", "0")
                        .sql("due_at", leaseEnd())
                        .sql("last_error", "NULL");
    }

    /**
     * Takes over an abandoned saga, and returns false if another execution has run in it since the row was read. The
     * new {@code runningAt} always differs from the old one, so only one of several concurrent calls succeeds.
     */
    boolean take(Row row) {
        return compete(
                "UPDATE " + table + " SET running_at = GREATEST(" + now() + ", running_at + 1)" + SAME_SAGA
                        + " AND running_at = " + NUMBER,
                row.key(),
                row.url(),
                Long.toString(row.runningAt()));
    }

    /** Counts the resumption of a saga that the caller has {@linkplain #take taken}. */
    void countResumption(Row row, KeyedCall call) {
        Assignments columns = new Assignments()
                .number("resumptions", row.resumptions() + 1L)
                .number("executions", row.executions() + 1L)
                .text("outcome_saga", row.saga().toString());
        if (!row.isAboutThisSaga()) {
            columns.sql("outcome", "NULL");
        }
        addWaitingCall(columns, call);
        write(columns.asUpdate(table) + SAME_SAGA, columns.values(row.key(), row.url()));
    }

    /** Stores the outcome, and returns false if the saga already has one or is no longer the key's (rule S22). */
    boolean storeOutcome(String key, SagaContext saga, SagaOutcome outcome) {
        String statement = "UPDATE " + table + " SET outcome = ?" + SAME_SAGA + " AND outcome IS NULL";
        return write(statement, outcome.format(), key, saga.url()) == 1;
    }

    /** Renews a lease, and keeps the service from repeating the call before that has expired. */
    void renew(String key, SagaContext saga) {
        writeBriefly(
                "UPDATE " + table + " SET running_at = " + now() + ", due_at = CASE WHEN due_at < " + leaseEnd()
                        + " THEN " + leaseEnd() + " ELSE due_at END" + SAME_SAGA,
                key,
                saga.url());
    }

    /** Ends a lease at once. */
    void giveUp(String key, SagaContext saga) {
        writeBriefly("UPDATE " + table + " SET running_at = 0" + SAME_SAGA, key, saga.url());
    }

    /** Deletes some rows, and postpones the check of others, in one transaction. */
    void clean(List<Row> forgotten, List<Row> postponed, long checkAt) {
        translating(() -> database.transactions().run(connection -> {
            for (Row row : forgotten) {
                Sql.execute(connection, "DELETE FROM " + table + SAME_SAGA, row.key(), row.url());
            }
            for (Row row : postponed) {
                String update = "UPDATE " + table + " SET check_at = " + NUMBER + SAME_SAGA;
                Sql.execute(connection, update, Long.toString(checkAt), row.key(), row.url());
            }
            return forgotten.size();
        }));
    }

    <T> List<T> query(Sql.RowReader<T> reader, String query, String... values) {
        return translating(
                () -> database.transactions().read(connection -> Sql.rows(connection, 0, reader, query, values)));
    }

    /** Runs a statement that only one of several concurrent calls can apply, and returns whether this one has. */
    boolean compete(String statement, String... values) {
        try {
            return database.transactions().run(connection -> Sql.execute(connection, statement, values)) == 1;
        } catch (SQLException e) {
            if (database.dialect().isDuplicateKey(e) || CONFLICT.equals(e.getSQLState())) {
                return false;
            }
            throw translate(e);
        }
    }

    int write(String statement, String... values) {
        return translating(() -> database.transactions().run(connection -> Sql.execute(connection, statement, values)));
    }

    /**
     * Runs an update on which safety does not depend. It goes through {@link LocalTransactions#read}, because that
     * method uses auto-commit mode if it can. A process that freezes during the update then keeps no lock on the row.
     */
    void writeBriefly(String statement, String... values) {
        translating(() -> database.transactions().read(connection -> Sql.execute(connection, statement, values)));
    }

    @FunctionalInterface
    private interface Access<T> {
        T run() throws SQLException;
    }

    private static <T> T translating(Access<T> access) {
        try {
            return access.run();
        } catch (SQLException e) {
            throw translate(e);
        }
    }

    private static DataAccessException translate(SQLException failure) {
        return StepTable.translate("Accessing assent_saga_key", failure);
    }
}
