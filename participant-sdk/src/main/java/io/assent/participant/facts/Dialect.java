package io.assent.participant.facts;

import io.assent.participant.DatabaseGuard;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;

/**
 * Encapsulates the differences between database engines that affect branches. There is one instance for each database
 * of a service, and it must be thread-safe.
 *
 * <p>A branch is an XA transaction that holds one service's part of a distributed transaction. The SDK inserts the
 * <i>branch's row</i> into a table of its own inside the branch, so a visible row proves that the branch has committed.
 * The engine must keep a prepared branch when the process that prepared it dies, and must list prepared branches in
 * {@code recover}.
 *
 * <p>To add an engine, implement this interface with a no-argument constructor, and register the class under
 * {@code io.assent.participant.facts.Dialect} in {@code META-INF/spring.factories}. The SDK uses the first dialect that
 * matches the database, and ignores those later on the class path, so {@link #isFor} must match only one engine. Also
 * provide the scripts that create the SDK's tables, in {@code io/assent/participant/schema}. Their names begin with the
 * dialect's {@link #name}:
 *
 * <ul>
 *   <li>{@code [name].sql} for the participant
 *   <li>{@code [name]-actions.sql} for actions
 *   <li>{@code [name]-sagas.sql} for saga steps
 *   <li>{@code [name]-saga-keys.sql} for the idempotency keys of sagas
 * </ul>
 */
public interface Dialect {

    /** How the database treats a prepared branch when its connection closes, and which connection may complete it. */
    enum Prepared {
        /** Closing the connection rolls the branch back, so the connection stays open until the decision (rule P8). */
        LOST_WITH_CONNECTION,
        /** The branch outlives its connection, but no other connection can complete it while that one is open. */
        BOUND_TO_CONNECTION,
        /** Any connection of the same user can complete the branch, so its own is released right after the prepare. */
        FREE
    }

    /** Lets {@link Dialect#listPrepared} check whether a listed branch has in fact ended already. */
    @FunctionalInterface
    interface Ended {
        /** Returns whether the branch's row is visible, which it never is before the branch has ended. */
        boolean isSeen(Xid branch) throws SQLException;
    }

    /** Returns the engine's lowercase name, which also names its script in {@code io/assent/participant/schema}. */
    String name();

    /** Returns a description of the engine and its supported versions, such as {@code "PostgreSQL 13 and later"}. */
    String versions();

    /** Returns whether the database runs this dialect's engine, in any version. */
    boolean isFor(DatabaseMetaData database) throws SQLException;

    /**
     * Checks the version, settings and permissions that branches rely on, and adjusts those that the dialect may
     * change. Called once at startup.
     *
     * @param branches the maximum number of concurrent live branches at this instance, or 0 if the service declares
     *     only saga steps, which prepare nothing
     * @throws io.assent.participant.StartupRefusedException if branches would be unsafe or could not be prepared
     */
    void makeReady(Connection connection, int branches) throws SQLException;

    /**
     * Checks that the settings in the JDBC URL, which every new connection applies, do not undo {@link #makeReady}.
     *
     * @throws io.assent.participant.StartupRefusedException if they do
     */
    default void checkUrl(String url) {}

    /** Returns how a prepared branch depends on its connection. */
    Prepared prepared();

    /** Returns the wrapper for all of the service's connections, if the engine is not safe to use directly. */
    default DatabaseGuard guard() {
        return DatabaseGuard.NONE;
    }

    /**
     * Executes an INSERT with a lock timeout in the connection's open transaction. Later statements keep their previous
     * lock timeout. The dialect must also ensure that the transaction is durable as soon as its commit returns.
     *
     * @param lockTimeout the lock timeout, rounded up if the engine supports only whole seconds
     * @param values the values of the statement's parameters
     * @throws SQLException the error of the INSERT itself, never that of a statement that this method runs after it.
     *     The transaction may be unusable afterwards
     */
    void insert(Connection connection, Duration lockTimeout, String insert, String... values) throws SQLException;

    /** Returns whether the failure means that a committed row with the same key exists. */
    boolean isDuplicateKey(SQLException failure);

    /** Returns whether the failure is a lock timeout or a deadlock. */
    boolean isLockTimeout(SQLException failure);

    /**
     * Returns whether {@link #hasUncommittedChanges} gives an exact and immediate result. If it does not, every branch
     * inserts its row, even one that only reads, and no branch votes READ_ONLY.
     */
    default boolean knowsUncommittedChanges() {
        return true;
    }

    /**
     * Returns whether the connection's transaction has uncommitted changes.
     *
     * <p>This distinguishes a branch that only read from one that wrote, and detects that a statement has committed a
     * branch implicitly. If the engine cannot provide this information, it must reject such statements in a branch.
     */
    boolean hasUncommittedChanges(Connection connection) throws SQLException;

    /**
     * Returns whether a transaction that begins with an INSERT then sees the latest data. That is, a query after the
     * INSERT must see everything that other transactions had committed when the INSERT finished. This is not the case
     * if the engine takes the transaction's snapshot when the INSERT starts.
     *
     * @param isolation an isolation level constant of {@link Connection}
     */
    default boolean seesLatest(int isolation) {
        return isolation <= Connection.TRANSACTION_READ_COMMITTED;
    }

    /**
     * Returns whether the SDK must switch auto-commit off before it starts a branch. This is necessary if starting an
     * XA transaction leaves the driver in auto-commit mode, and the driver then ignores the fetch size and buffers
     * whole result sets.
     */
    default boolean needsAutoCommitOff() {
        return false;
    }

    /**
     * Sets a savepoint in a branch, where drivers may reject {@link Connection#setSavepoint()}.
     *
     * @param name a plain identifier that is unique within the branch
     */
    default void setSavepoint(Connection branch, String name) throws SQLException {
        execute(branch, "SAVEPOINT " + name);
    }

    /** Rolls the branch back to the savepoint. */
    default void rollBackTo(Connection branch, String name) throws SQLException {
        execute(branch, "ROLLBACK TO SAVEPOINT " + name);
    }

    /** Releases the savepoint. */
    default void releaseSavepoint(Connection branch, String name) throws SQLException {
        execute(branch, "RELEASE SAVEPOINT " + name);
    }

    /**
     * Lists the prepared branches.
     *
     * @param resource the XA resource of a connection that has no branch
     * @param wanted selects the relevant XIDs, because the database may also list those of other applications
     * @param ended tests whether a listed branch has already ended. A dialect needs it only if its engine can list such
     *     a branch, as H2 does after a crash
     */
    default List<Xid> listPrepared(XAResource resource, Predicate<Xid> wanted, Ended ended)
            throws XAException, SQLException {
        return Arrays.stream(resource.recover(XAResource.TMSTARTRSCAN | XAResource.TMENDRSCAN))
                .filter(wanted)
                .collect(Collectors.toList());
    }

    /**
     * Rolls back a branch that another connection has prepared.
     *
     * @param resource the XA resource of a connection that has no branch
     * @throws XAException if the rollback failed or the branch does not exist
     */
    default void rollBackPrepared(XAResource resource, Xid branch) throws XAException {
        resource.rollback(branch);
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
