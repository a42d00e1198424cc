package io.assent.participant.internal.jdbc;

import io.assent.participant.facts.Dialect;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.XAConnection;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One XA connection of the pool. JDBC on it is guarded: while a branch is associated, nothing that is called on the
 * {@link #connection} ends the branch, and while the branch is prepared nothing closes the connection, whatever the pool
 * believes of it (rule P8).
 */
final class XaSession {

    private static final Logger LOG = LoggerFactory.getLogger(XaSession.class);

    private final XAConnection xaConnection;
    private final Dialect dialect;
    private final BuiltInDialect engine;
    private final XAResource resource;
    private final Connection handle;
    private final Connection connection;
    private final ReentrantLock lock = new ReentrantLock();
    private final NetworkTimeout networkTimeout;
    private volatile boolean inBranch;
    private boolean autoCommitOff;
    private boolean promised;
    private boolean closed;
    private boolean closeWanted;

    /** Number of the last savepoint. */
    private int savepoints;

    /** Isolation level of the session, {@link Connection#TRANSACTION_NONE} while it is not known. */
    private int isolation = Connection.TRANSACTION_NONE;

    /**
     * Takes over the XA connection.
     *
     * @param timeout the time limit of XA calls and of the SDK's own statements
     */
    XaSession(XAConnection xaConnection, Dialect dialect, Duration timeout) throws SQLException {
        this.xaConnection = xaConnection;
        this.dialect = dialect;
        this.engine = BuiltInDialect.of(dialect);
        this.resource = xaConnection.getXAResource();
        this.handle = xaConnection.getConnection();
        this.connection = JdbcProxies.of(Connection.class, handle, this::invoke);
        this.networkTimeout = new NetworkTimeout(handle, timeout);
    }

    /** The session behind a connection of the pool. */
    static XaSession of(Connection pooled) throws SQLException {
        return pooled.unwrap(XaSession.class);
    }

    /** JDBC on this session; {@code unwrap(XaSession.class)} leads back here. */
    Connection connection() {
        return connection;
    }

    /** Returns the session's XA interface, whose calls have a time limit. */
    XAResource resource() {
        networkTimeout.limitOwnCalls();
        return resource;
    }

    /** Returns the network timeout of the session. */
    NetworkTimeout networkTimeout() {
        return networkTimeout;
    }

    /** Starts a branch: from now on nothing that is called on the {@link #connection} ends it. */
    void begin(Xid branch) throws XAException, SQLException {
        if (!autoCommitOff && (dialect.needsAutoCommitOff() || engine.mayReconnect())) {
            handle.setAutoCommit(false);
            autoCommitOff = true;
        }
        resource().start(branch, XAResource.TMNOFLAGS);
        inBranch = true;
    }

    /**
     * No branch is associated any more.
     *
     * @return whether the session can be used again
     */
    boolean leave() {
        inBranch = false;
        networkTimeout.limitOwnCalls();
        engine.afterBranch(handle);
        try {
            // On MariaDB and MySQL this costs a round trip, and the next branch would need another one.
            if (dialect.needsAutoCommitOff()) {
                restoreAutoCommit();
            }
            return true;
        } catch (SQLException e) {
            LOG.debug("A connection is not used again", e);
            return false;
        }
    }

    /** Prepares a session without a branch for ordinary statements. */
    void restoreAutoCommit() throws SQLException {
        if (autoCommitOff && !inBranch) {
            handle.setAutoCommit(true);
            autoCommitOff = false;
        }
    }

    /** The session holds a prepared branch from now on: it stays open. */
    void promise() {
        lock.lock();
        try {
            promised = true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * The prepared branch is decided: the session is closed now if that was asked for meanwhile.
     *
     * @return whether it is still open
     */
    boolean settle() {
        lock.lock();
        try {
            promised = false;
            if (closeWanted) {
                terminate();
            }
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the driver has not seen the connection break. Nothing is sent: a prepared branch allows no statement. */
    boolean isOpen() {
        try {
            return !handle.isClosed();
        } catch (SQLException e) {
            return false;
        }
    }

    /** Closes the physical connection, whatever it holds: on H2 that rolls back. */
    void terminate() {
        lock.lock();
        try {
            if (closed) {
                return;
            }
            closed = true;
            promised = false;
            inBranch = false;
            closeQuietly(handle::close);
            closeQuietly(xaConnection::close);
        } finally {
            lock.unlock();
        }
    }

    private interface Closing {
        void close() throws SQLException;
    }

    private static void closeQuietly(Closing closing) {
        try {
            closing.close();
        } catch (SQLException e) {
            LOG.debug("An XA connection was already broken when it was closed", e);
        }
    }

    /** The pool, or somebody, closes the connection. */
    private void close() {
        lock.lock();
        try {
            if (promised) {
                closeWanted = true;
                LOG.info("A connection is not closed because it holds a prepared branch; it is when that is decided");
            } else {
                terminate();
            }
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
        return switch (method.getName()) {
            case "close", "abort" -> {
                close();
                yield null;
            }
            case "unwrap", "isWrapperFor" -> wrapped(method, args);
            case "getAutoCommit" -> {
                restoreAutoCommit();
                yield inBranch ? false : pass(method, args);
            }
            case "createStatement", "prepareStatement" -> {
                restoreAutoCommit();
                yield pass(method, args);
            }
            case "commit", "setAutoCommit", "setReadOnly" -> inBranch ? null : pass(method, args);
            case "setSavepoint" -> inBranch ? setSavepoint(args) : pass(method, args);
            case "rollback" -> inBranch ? rollBackTo(args) : pass(method, args);
            case "releaseSavepoint" -> inBranch ? release(args) : pass(method, args);
            case "getTransactionIsolation" -> isolation(method);
            case "setTransactionIsolation" -> {
                // On H2 this would commit what the branch has done so far.
                if (inBranch) {
                    throw new SQLException("The isolation level of a branch is chosen when it is opened");
                }
                isolation = Connection.TRANSACTION_NONE;
                yield pass(method, args);
            }
            default -> pass(method, args);
        };
    }

    /** It is asked for whenever a branch begins, and costs a round trip. */
    private int isolation(Method method) throws Throwable {
        if (isolation == Connection.TRANSACTION_NONE) {
            isolation = (Integer) Objects.requireNonNull(pass(method, null));
        }
        return isolation;
    }

    private Savepoint setSavepoint(Object @Nullable [] args) throws SQLException {
        savepoints++;
        BranchSavepoint savepoint = new BranchSavepoint(
                savepoints, "assent_savepoint_" + savepoints, args == null ? null : (String) args[0]);
        dialect.setSavepoint(handle, savepoint.identifier());
        return savepoint;
    }

    /** Without a savepoint it means the whole transaction, which only a decision ends. */
    private @Nullable Object rollBackTo(Object @Nullable [] args) throws SQLException {
        if (args != null) {
            dialect.rollBackTo(handle, BranchSavepoint.of(args[0]).identifier());
        }
        return null;
    }

    private @Nullable Object release(Object @Nullable [] args) throws SQLException {
        dialect.releaseSavepoint(
                handle, BranchSavepoint.of(Objects.requireNonNull(args)[0]).identifier());
        return null;
    }

    private @Nullable Object wrapped(Method method, Object @Nullable [] args) throws Throwable {
        boolean own = args != null && args[0] == XaSession.class;
        if (!own) {
            return pass(method, args);
        }
        return "unwrap".equals(method.getName()) ? this : (Object) true;
    }

    private @Nullable Object pass(Method method, Object @Nullable [] args) throws Throwable {
        return JdbcProxies.pass(handle, method, args);
    }
}
