package io.assent.participant.internal.jdbc.dialect.mysql;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The dialect for MySQL.
 *
 * <p>The service refuses to start with a server older than 8.0.30, the first version in which prepared transactions are
 * consistent with the binary log after a crash. A server older than 8.0.33 causes a warning if its binary log is on.
 * Such a server compares XIDs only up to their first zero byte when it recovers, and so mistakes different branches for
 * the same one.
 */
final class MySqlDialect extends AbstractMySqlDialect {

    private static final Logger LOG = LoggerFactory.getLogger(MySqlDialect.class);

    private volatile Prepared prepared = Prepared.BOUND_TO_CONNECTION;

    @Override
    public String name() {
        return "mysql";
    }

    @Override
    public String versions() {
        return "MySQL 8.0.33 and later";
    }

    @Override
    public boolean isFor(DatabaseMetaData database) throws SQLException {
        return "MySQL".equals(database.getDatabaseProductName()) && !MariaDbDialect.isMariaDb(database);
    }

    @Override
    public void makeReady(Connection connection, int branches) throws SQLException {
        String version = requireVersion(connection, 8, 0, 30);
        // Only a warning, because services already run on these versions and may have branches to recover.
        if (!isAtLeast(version, 8, 0, 33) && Sql.number(connection, "SELECT @@GLOBAL.log_bin") != 0) {
            LOG.warn(
                    "MySQL {} fails to start after a crash if its binary log contains concurrent branches."
                            + " Upgrade to 8.0.33 or later.",
                    version);
        }
        checkDurability(connection);
        try {
            Sql.execute(connection, "XA RECOVER");
        } catch (SQLException e) {
            throw new StartupRefusedException(
                    "The database user is not permitted to list prepared transactions (" + e.getMessage()
                            + "), so branches could not be recovered after a crash.",
                    "Run GRANT XA_RECOVER_ADMIN ON *.* TO <user> for the service's database user.");
        }
        if (Sql.number(connection, "SELECT @@xa_detach_on_prepare") != 0) {
            prepared = Prepared.FREE;
        }
    }

    /**
     * Returns which connection may complete a prepared branch. Any connection may if {@code xa_detach_on_prepare} is
     * on, which is the default.
     */
    @Override
    public Prepared prepared() {
        return prepared;
    }

    /**
     * Sets {@code innodb_lock_wait_timeout} for the session and restores it after the INSERT, because MySQL ignores an
     * optimizer hint for that variable.
     */
    @Override
    public void insert(Connection connection, Duration timeout, String insert, String... values) throws SQLException {
        String restore = "SET SESSION innodb_lock_wait_timeout = @assent_lock_wait_timeout";
        Sql.execute(
                connection,
                "SET @assent_lock_wait_timeout = @@SESSION.innodb_lock_wait_timeout,"
                        + " SESSION innodb_lock_wait_timeout = " + wholeSeconds(timeout));
        try {
            Sql.execute(connection, insert, values);
        } catch (SQLException failure) {
            try {
                Sql.execute(connection, restore);
            } catch (SQLException e) {
                failure.addSuppressed(e);
            }
            throw failure;
        }
        Sql.execute(connection, restore);
    }

    /**
     * Tells Connector/J that the connection no longer has a branch. MySQL detaches a branch at prepare, but the driver
     * would reject local transactions until the same connection has committed or rolled back a branch.
     */
    @Override
    public void afterBranch(Connection connection) {
        Method setter = ClassUtils.getMethodIfAvailable(connection.getClass(), "setInGlobalTx", boolean.class);
        if (setter != null) {
            ReflectionUtils.invokeMethod(setter, connection, false);
        }
    }

    @Override
    public LockWaits lockWaits() {
        return InnoDbLockWaits.MYSQL;
    }
}
