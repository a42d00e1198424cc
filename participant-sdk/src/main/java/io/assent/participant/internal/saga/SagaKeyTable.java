package io.assent.participant.internal.saga;

import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.SqlAccess;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.saga.SagaContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.springframework.dao.DataAccessException;

/**
 * The table {@code assent_saga_key}, which maps each idempotency key to its latest saga. An <i>execution</i> is one run
 * of the application's work in that saga. It holds a <i>lease</i> by renewing the row's {@code runningAt} time. When
 * the lease has expired, the saga counts as abandoned, and a later call with the same key can resume it.
 *
 * <p>A row does not hold the saga's outcome, because only the coordinators know the outcome. An update or a delete
 * applies only if the row still names the saga that the caller has read (rule S18). The methods that allow an execution
 * to begin, {@link #insert}, {@link #replace} and {@link #take}, return true only once any synchronous standby has the
 * change (P14).
 */
public final class SagaKeyTable {

    /** The scripts that create the table. */
    static final Schema.Tables SCHEMA = new Schema.Tables("-saga-keys.sql", List.of("assent_saga_key"));

    /** The placeholder for a number. It needs a cast, because {@link Sql} binds every value as a string. */
    private static final String NUMBER = "CAST(? AS DECIMAL(19))";

    private static final String SAME_SAGA = " WHERE key_hash = ? AND saga_url = ?";

    /** The SQL state of a transaction that has lost a deadlock, or a conflict with another node of a Galera cluster. */
    private static final String CONFLICT = "40001";

    private final SqlAccess database;
    private final String table;
    private final String select;

    /**
     * A row. The times are in epoch milliseconds.
     *
     * @param key the hash of the application's name and the idempotency key
     * @param operation the hash of the saga's name and the fingerprint
     * @param resumptions how often the saga has been resumed. Each resumption adds an empty nested saga as a mark
     * @param runningAt when an execution was last known to run, or 0 if it has given up the saga
     * @param checkAt the earliest time at which the cleanup asks about the saga
     */
    record Row(String key, String operation, String url, int resumptions, long runningAt, long checkAt) {

        SagaContext saga() {
            return SagaContext.of(url);
        }
    }

    public SagaKeyTable(SqlAccess database) {
        this.database = database;
        this.table = database.tablePrefix() + "assent_saga_key";
        this.select = "SELECT key_hash, operation_hash, saga_url, resumptions, running_at, check_at FROM " + table;
    }

    Optional<Row> find(String key) {
        return query(select + " WHERE key_hash = ?", key).stream().findFirst();
    }

    /** Returns the rows that are next to be checked, in that order. */
    List<Row> oldest(int limit) {
        return query(select + " ORDER BY check_at, key_hash LIMIT " + limit);
    }

    /** Inserts the row, and returns false if another call was faster. */
    boolean insert(Row row) {
        return compete(
                "INSERT INTO " + table + " (key_hash, operation_hash, saga_url, resumptions, running_at, check_at)"
                        + " VALUES (?, ?, ?, 0, " + NUMBER + ", " + NUMBER + ")",
                row.key(),
                row.operation(),
                row.url(),
                Long.toString(row.runningAt()),
                Long.toString(row.checkAt()));
    }

    /** Replaces the saga of a key, and returns false if the row no longer names the previous one. */
    boolean replace(Row previous, Row next) {
        return compete(
                "UPDATE " + table + " SET operation_hash = ?, saga_url = ?, resumptions = 0, running_at = " + NUMBER
                        + ", check_at = " + NUMBER + SAME_SAGA,
                next.operation(),
                next.url(),
                Long.toString(next.runningAt()),
                Long.toString(next.checkAt()),
                previous.key(),
                previous.url());
    }

    /**
     * Takes over an abandoned saga, and returns false if another execution has run in it since the row was read. The
     * new {@code runningAt} always differs from the old one, so only one of several concurrent calls succeeds.
     */
    boolean take(Row row, long now) {
        return compete(
                "UPDATE " + table + " SET running_at = " + NUMBER + SAME_SAGA + " AND running_at = " + NUMBER,
                Long.toString(Math.max(now, row.runningAt() + 1)),
                row.key(),
                row.url(),
                Long.toString(row.runningAt()));
    }

    void setResumptions(Row row, int resumptions) {
        write(connection ->
                Sql.execute(connection, update("resumptions"), Integer.toString(resumptions), row.key(), row.url()));
    }

    /**
     * Renews or gives up a lease. The update goes through {@link LocalTransactions#read}, because that method uses
     * auto-commit mode if it can. A process that freezes during the update then keeps no lock on the row.
     */
    void setRunningAt(Row row, long time) {
        try {
            database.transactions()
                    .read(connection ->
                            Sql.execute(connection, update("running_at"), Long.toString(time), row.key(), row.url()));
        } catch (SQLException e) {
            throw translate(e);
        }
    }

    private String update(String column) {
        return "UPDATE " + table + " SET " + column + " = " + NUMBER + SAME_SAGA;
    }

    /** Deletes some rows, and postpones the check of others, in one transaction. */
    void clean(List<Row> forgotten, List<Row> postponed, long checkAt) {
        write(connection -> {
            for (Row row : forgotten) {
                Sql.execute(connection, "DELETE FROM " + table + SAME_SAGA, row.key(), row.url());
            }
            for (Row row : postponed) {
                Sql.execute(connection, update("check_at"), Long.toString(checkAt), row.key(), row.url());
            }
            return forgotten.size();
        });
    }

    private List<Row> query(String query, String... values) {
        try {
            return database.transactions()
                    .read(connection -> Sql.rows(connection, 0, SagaKeyTable::read, query, values));
        } catch (SQLException e) {
            throw translate(e);
        }
    }

    private static Row read(ResultSet row) throws SQLException {
        return new Row(
                row.getString(1), row.getString(2), row.getString(3), row.getInt(4), row.getLong(5), row.getLong(6));
    }

    /** Runs a statement that only one of several concurrent calls can apply, and returns whether this one has. */
    private boolean compete(String statement, String... values) {
        try {
            return database.transactions().run(connection -> Sql.execute(connection, statement, values)) == 1;
        } catch (SQLException e) {
            if (database.dialect().isDuplicateKey(e) || CONFLICT.equals(e.getSQLState())) {
                return false;
            }
            throw translate(e);
        }
    }

    private void write(LocalTransactions.Work<Integer> work) {
        try {
            database.transactions().run(work);
        } catch (SQLException e) {
            throw translate(e);
        }
    }

    private static DataAccessException translate(SQLException failure) {
        return StepTable.translate("Accessing assent_saga_key", failure);
    }
}
