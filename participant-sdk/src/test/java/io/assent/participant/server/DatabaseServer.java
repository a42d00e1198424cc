package io.assent.participant.server;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A database server that runs as long as the tests of this process, one of each kind for all of them. It listens on a free
 * port of 127.0.0.1 and can be killed.
 */
public abstract class DatabaseServer {

    /** The user of all databases: an ordinary one, who owns them. */
    public static final String USER = "service";

    public static final String PASSWORD = "its secret & more";

    private static final AtomicInteger DATABASES = new AtomicInteger();

    DatabaseServer() {}

    /** H2 in a process of its own. */
    public static DatabaseServer h2() {
        return H2Server.shared();
    }

    /** PostgreSQL, as it is installed on this machine; without it, the test is skipped, or fails in the full tier. */
    public static DatabaseServer postgres() {
        return PostgresServer.shared();
    }

    /** MariaDB, as it is installed on this machine; without it, the test is skipped, or fails in the full tier. */
    public static DatabaseServer mariaDb() {
        return MariaDbServer.shared();
    }

    /** MySQL. The test fails if it is not installed. */
    public static DatabaseServer mySql() {
        return MySqlServer.shared();
    }

    /** Makes an empty database; returns its JDBC URL. */
    public final String newDatabase() {
        String name = "test" + DATABASES.incrementAndGet();
        create(name).forEach(this::administer);
        return url(name);
    }

    /** JDBC URL of this database. */
    public abstract String url(String database);

    /** Statements that create a database for the {@link #USER}. */
    abstract List<String> create(String database);

    /** A connection that may do everything. */
    abstract Connection administrator() throws SQLException;

    /** Runs a statement that may do everything. */
    public final void administer(String statement) {
        try (Connection connection = administrator();
                Statement run = connection.createStatement()) {
            run.execute(statement);
        } catch (SQLException e) {
            throw new IllegalStateException(statement, e);
        }
    }

    /** Has the server end the session of this connection, as if its host had gone. */
    public void endSession(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet id = statement.executeQuery(sessionId())) {
            id.next();
            administer(endSession(id.getLong(1)));
        }
    }

    /** The query that tells the number of a session. */
    abstract String sessionId();

    /** The statement that ends the session with this number. */
    abstract String endSession(long id);

    /** Kills the server with all its processes (SIGKILL) and starts it again on the same port. */
    public abstract void crash();

    /** A connection of the {@link #USER} past all pools. */
    public static Connection connect(String url) throws SQLException {
        return DriverManager.getConnection(url, USER, PASSWORD);
    }
}
