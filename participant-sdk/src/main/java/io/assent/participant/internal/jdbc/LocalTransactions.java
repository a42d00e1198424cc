package io.assent.participant.internal.jdbc;

import io.assent.participant.facts.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Short transactions of the participant's own, each on a connection of its own, outside of Spring and of branches. Their
 * queries see what others have committed, whatever isolation level the application has chosen for its connections.
 */
final class LocalTransactions {

    /** Work inside of one transaction. */
    @FunctionalInterface
    interface Work<T extends @Nullable Object> {
        T on(Connection connection) throws SQLException;
    }

    private final DataSource dataSource;
    private final Dialect dialect;

    /** Isolation level of the data source's connections, {@link Connection#TRANSACTION_NONE} before it is known. */
    private volatile int usualIsolation = Connection.TRANSACTION_NONE;

    LocalTransactions(DataSource dataSource, Dialect dialect) {
        this.dataSource = dataSource;
        this.dialect = dialect;
    }

    /**
     * Runs the work and commits it; rolls back when it throws.
     *
     * @throws SQLException from the work, or when it is not certain that it was committed
     */
    <T extends @Nullable Object> T run(Work<T> work) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            if (usualIsolation == Connection.TRANSACTION_NONE) {
                usualIsolation = connection.getTransactionIsolation();
            }
            if (dialect.seesLatest(usualIsolation)) {
                return run(connection, work);
            }
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            try {
                return run(connection, work);
            } finally {
                connection.setTransactionIsolation(usualIsolation);
            }
        }
    }

    /**
     * Runs one query, which needs no transaction around it.
     *
     * @throws SQLException from the query
     */
    <T extends @Nullable Object> T read(Work<T> query) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            if (connection.getAutoCommit()) {
                return query.on(connection);
            }
        }
        return run(query);
    }

    private static <T extends @Nullable Object> T run(Connection connection, Work<T> work) throws SQLException {
        boolean autoCommit = connection.getAutoCommit();
        connection.setAutoCommit(false);
        try {
            T result = work.on(connection);
            connection.commit();
            return result;
        } catch (SQLException | RuntimeException e) {
            rollBack(connection, e);
            throw e;
        } finally {
            connection.setAutoCommit(autoCommit);
        }
    }

    private static void rollBack(Connection connection, Exception cause) {
        try {
            connection.rollback();
        } catch (SQLException e) {
            cause.addSuppressed(e);
        }
    }
}
