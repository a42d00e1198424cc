package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits how long a session waits for a database that has gone silent. The SDK's own calls get a fixed limit. The
 * application's statements may take until the transaction's deadline, plus that limit.
 */
public final class NetworkTimeout {

    private static final Logger LOG = LoggerFactory.getLogger(NetworkTimeout.class);

    private final Connection connection;
    private final Duration sdkTimeout;

    /** The driver's own socket timeout in milliseconds, or 0 if it has none. This class never sets a longer one. */
    private final int driverMillis;

    /** The timeout that this class has last set on the connection, or -1 if it has set none. */
    private int currentMillis = -1;

    NetworkTimeout(Connection connection, Duration limit) {
        this.connection = connection;
        this.sdkTimeout = limit;
        this.driverMillis = driverTimeout(connection);
        useSdkTimeout();
    }

    private static int driverTimeout(Connection connection) {
        try {
            return connection.getNetworkTimeout();
        } catch (SQLException e) {
            LOG.debug("The driver does not support network timeouts", e);
            return 0;
        }
    }

    /** Applies the limit for XA calls and the SDK's own statements. */
    public void useSdkTimeout() {
        set(sdkTimeout);
    }

    /** Applies the limit for the application's statements. */
    public void allowUntil(Deadline deadline) {
        set(deadline.left().plus(sdkTimeout));
    }

    private void set(Duration timeout) {
        int millis = (int) Math.min(timeout.toMillis(), driverMillis > 0 ? driverMillis : Integer.MAX_VALUE);
        if (millis != currentMillis) {
            try {
                connection.setNetworkTimeout(Runnable::run, millis);
                currentMillis = millis;
            } catch (SQLException e) {
                LOG.debug("Failed to set the network timeout", e); // The connection is closed, or has no such limit.
            }
        }
    }
}
