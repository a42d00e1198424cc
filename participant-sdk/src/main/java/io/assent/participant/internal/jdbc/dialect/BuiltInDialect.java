package io.assent.participant.internal.jdbc.dialect;

import io.assent.participant.facts.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;
import javax.sql.XAConnection;
import javax.transaction.xa.XAResource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.annotation.Isolation;

/** The engine-specific behavior of the SDK's own dialects that is not part of the public {@link Dialect}. */
public interface BuiltInDialect {

    /** The reason that is reported if the check before a prepare or commit finds that a branch has lost work. */
    String DAMAGED = "an error or a statement has rolled back or ended the branch's database transaction";

    /** Returns the behavior of the dialect. A third-party dialect gets the defaults. */
    static BuiltInDialect of(Dialect dialect) {
        return dialect instanceof BuiltInDialect own ? own : new BuiltInDialect() {};
    }

    /**
     * Returns why the database can lose acknowledged work, or empty if no reason is known.
     *
     * @param preparesBranches false if the service has only saga steps, which commit in local transactions
     */
    default Optional<DurabilityProblem> findDurabilityProblem(Connection connection, boolean preparesBranches)
            throws SQLException {
        return Optional.empty();
    }

    /** Sets up a new connection of the SDK's pool, after the application's initialization SQL has run. */
    default void initialize(Connection connection) throws SQLException {}

    /** Inspects a new connection of the SDK's pool, after the tables have been created. */
    default DatabaseTraits inspect(Connection connection) throws SQLException {
        return DatabaseTraits.standard(DatabaseTraits.prefix(connection, connection.getSchema()));
    }

    /**
     * Returns a view of the schemas in which to look for the participant's tables, or null if the engine has no search
     * path.
     */
    default @Nullable SchemaCatalog schemaCatalog() {
        return null;
    }

    /**
     * Returns true if the database's metadata shows that the table is missing, and false if it exists or the dialect
     * cannot tell. Unlike a query of the table itself, this causes no error in the logs.
     */
    default boolean lacksTable(Connection connection, String table) throws SQLException {
        return false;
    }

    /**
     * Returns an SQL expression for the server's time, in milliseconds since the epoch. SQL has no standard one, so the
     * default is this process's time as a literal.
     */
    default String currentMillis() {
        return Long.toString(Instant.now().toEpochMilli());
    }

    /** Returns whether the driver can reconnect by itself, after which it would commit each statement separately. */
    default boolean mayReconnect() {
        return false;
    }

    /** Returns whether other sessions can see a prepare or a commit that still waits for a synchronous standby. */
    default boolean showsUnreplicatedWrites() {
        return false;
    }

    /**
     * Returns the SQL that makes the commit of the current transaction durable, and lets {@link
     * #requireConfirmedCommit} check it. Returns empty if the database's defaults do both.
     */
    default Optional<String> commitSettings() {
        return Optional.empty();
    }

    /**
     * Checks that the database has confirmed every commit since the connection's warnings were last cleared (rule P14).
     * If PostgreSQL stops waiting for a synchronous standby, it reports success and only adds a warning.
     *
     * @throws SQLException if a synchronous standby may lack one of those commits
     */
    default void requireConfirmedCommit(Connection connection) throws SQLException {}

    /** Returns whether a locking read at REPEATABLE READ leaves the snapshot to the first plain query. */
    default boolean takesSnapshotAfterLockingReads() {
        return false;
    }

    /** Returns the weakest level at which a transaction cannot overwrite a change that it has not read. */
    default Isolation isolationAgainstLostUpdates() {
        return Isolation.SERIALIZABLE;
    }

    /**
     * Returns whether to update a saga step's row with {@code INSERT ... ON CONFLICT}. At SERIALIZABLE, an UPDATE's
     * search for the row could conflict with other transactions.
     */
    default boolean updatesByUpsert() {
        return false;
    }

    /**
     * Returns whether to detect a duplicate row with {@code ON DUPLICATE KEY UPDATE} instead of a failing insert,
     * because the driver logs each error.
     */
    default boolean detectsDuplicatesByUpdate() {
        return false;
    }

    /** Returns whether this error has ended the branch's work, so that the database would reject XA end. */
    default boolean endsBranch(SQLException failure) {
        return false;
    }

    /**
     * Returns the reader of the engine's lock waits. With the default, the SDK reports only waits for files and
     * connections.
     */
    default LockWaits lockWaits() {
        return LockWaits.NONE;
    }

    /** Returns the JDBC connection of a session. */
    default Connection connectionOf(XAConnection session) throws SQLException {
        return session.getConnection();
    }

    /**
     * Returns the XA interface of a session.
     *
     * @param driver the driver's own XA interface
     * @param connection the session's connection, for a dialect that prepares with its own SQL
     */
    default XAResource resource(XAResource driver, Connection connection) {
        return driver;
    }

    /**
     * Replaces a misleading error of a statement in a branch, and returns any other error as it is.
     *
     * @param firstError describes an earlier error in the branch, which may be the real cause
     */
    default SQLException explain(SQLException failure, @Nullable String firstError) {
        return failure;
    }

    /** Sets up a connection that is about to commit or roll back a branch that another connection has prepared. */
    default void beforeRecovery(Connection connection) throws SQLException {}

    /**
     * Returns the identity of the connection's server, or null if the driver does not cancel statements by session
     * number.
     *
     * <p>Some drivers cancel a statement by sending its session's number over a new connection. After a failover, that
     * connection leads to another server, where the same number belongs to someone else's session. The SDK therefore
     * compares the identities before it cancels.
     */
    default @Nullable String serverOf(Connection connection) throws SQLException {
        return null;
    }

    /**
     * Ends the session of a connection that another thread may be using, without committing anything (rule P15). If
     * possible, it also cancels operations that the SDK does not see, such as a cursor's fetch or a call of the
     * driver's own API.
     */
    default void disconnect(Connection connection) throws SQLException {
        connection.abort(Runnable::run);
    }

    /** Resets the driver's state once no branch is associated with the connection. */
    default void afterBranch(Connection connection) {}
}
