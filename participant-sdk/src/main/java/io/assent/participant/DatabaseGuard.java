package io.assent.participant;

import java.sql.Connection;
import javax.sql.XAConnection;

/**
 * Wraps connections to a database that is not safe to use directly. Every connection of the service to that database
 * goes through the guard. Implementations must be thread-safe.
 */
public interface DatabaseGuard {

    /** A guard that returns connections unchanged. */
    DatabaseGuard NONE = new DatabaseGuard() {

        @Override
        public Connection connection(Connection connection) {
            return connection;
        }

        @Override
        public XAConnection xaConnection(XAConnection connection) {
            return connection;
        }
    };

    /** Returns a proxy to use in place of the given connection. Its {@code unwrap} method exposes the target. */
    Connection connection(Connection connection);

    /** Returns a proxy for the given XA connection that guards its connections and its XA resource. */
    XAConnection xaConnection(XAConnection connection);
}
