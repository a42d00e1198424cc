package io.assent.participant.internal.jdbc.dialect.mysql;

import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;

/** The dialect for MariaDB. It requires 10.5, the first version in which a prepared branch outlives its connection. */
final class MariaDbDialect extends AbstractMySqlDialect {

    private static final int MIN_MAJOR_VERSION = 10;
    private static final int MIN_MINOR_VERSION = 5;

    @Override
    public String name() {
        return "mariadb";
    }

    @Override
    public String versions() {
        return "MariaDB " + MIN_MAJOR_VERSION + "." + MIN_MINOR_VERSION + " and later";
    }

    @Override
    public boolean isFor(DatabaseMetaData database) throws SQLException {
        return isMariaDb(database);
    }

    /** Returns whether the server is MariaDB. MySQL's driver reports it as MySQL, so the version is checked too. */
    static boolean isMariaDb(DatabaseMetaData database) throws SQLException {
        return (database.getDatabaseProductName() + database.getDatabaseProductVersion())
                .toLowerCase(Locale.ROOT)
                .contains("mariadb");
    }

    @Override
    public void makeReady(Connection connection, int branches) throws SQLException {
        requireVersion(connection, MIN_MAJOR_VERSION, MIN_MINOR_VERSION, 0);
        checkDurability(connection);
    }

    @Override
    public Prepared prepared() {
        return Prepared.BOUND_TO_CONNECTION;
    }

    @Override
    public void insert(Connection connection, Duration timeout, String insert, String... values) throws SQLException {
        Sql.execute(
                connection,
                "SET STATEMENT innodb_lock_wait_timeout = " + wholeSeconds(timeout) + " FOR " + insert,
                values);
    }

    @Override
    public LockWaits lockWaits() {
        return InnoDbLockWaits.MARIADB;
    }
}
