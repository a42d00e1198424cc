package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.jdbc.sql.PartialProxies;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.HandlerThread;
import java.sql.Connection;
import java.sql.SQLException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Commits the statements that an action handler runs through Spring without a transaction. A pool whose auto-commit is
 * disabled would roll them back.
 */
final class HandlerAutoCommit {

    private static final PartialProxies CLOSING =
            new PartialProxies(method -> method.getName().equals("close"));

    private HandlerAutoCommit() {}

    /** Returns the connection, in auto-commit mode until it is closed if it is for such statements. */
    static Connection apply(Connection connection) throws SQLException {
        if (!HandlerThread.isCurrent()
                || TransactionSynchronizationManager.isActualTransactionActive()
                || connection.getAutoCommit()
                || !KnownCaller.STATEMENT_TEMPLATE.isOnStack()) {
            return connection;
        }
        connection.setAutoCommit(true);
        return CLOSING.of(Connection.class, connection, (proxy, method, args) -> {
            try (connection) {
                if (!connection.isClosed()) {
                    connection.setAutoCommit(false);
                }
            }
            return null;
        });
    }
}
