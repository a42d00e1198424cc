package io.assent.participant.internal.jdbc.dialect;

import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.BranchResource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Reads from a database which of its sessions wait for which. */
@FunctionalInterface
public interface LockWaits {

    /** The maximum number of pairs that is read. A queue of n sessions can have a pair for any two of them. */
    int MAX_PAIRS = 20_000;

    /** Reads a row whose columns are a waiter and a blocker. */
    Sql.RowReader<BlockedSession> PAIR = row -> new BlockedSession(row.getString(1), row.getString(2), null);

    /** Reads nothing. */
    LockWaits NONE = (connection, database, traits) -> List.of();

    List<BlockedSession> read(Connection connection, BranchResource database, DatabaseTraits traits)
            throws SQLException;

    /** Warns at startup about a setting with which {@link #read} finds nothing and does not fail. */
    default void checkServer(Connection connection) throws SQLException {}

    /** Returns the name of the connection's session, or null if it can differ between transactions. */
    default @Nullable String sessionOf(Connection connection) throws SQLException {
        return null;
    }

    /** Returns what an administrator must do if {@link #read} is not permitted. */
    default String remedy() {
        return "Let the database user read the server's lock tables.";
    }

    /** Ends a lock wait of the thread that {@link java.sql.Statement#cancel} does not end. */
    default void wake(Connection connection, Thread thread) throws SQLException {}

    /**
     * Cancels a session's lock wait from another connection, because a proxy may drop the driver's cancel request.
     *
     * @param stillRunning returns whether the session still runs the statement that is to be cancelled
     */
    default void cancel(DataSource spares, String session, BooleanSupplier stillRunning) throws SQLException {}

    /** Runs a query whose columns are a waiter and a blocker. */
    static List<BlockedSession> query(Connection connection, String query) throws SQLException {
        return Sql.rows(connection, MAX_PAIRS, PAIR, query);
    }
}
