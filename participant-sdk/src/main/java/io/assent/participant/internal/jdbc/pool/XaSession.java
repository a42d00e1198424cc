package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.IsolationControl;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.sql.JdbcCall;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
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
 * One pooled XA connection, with a JDBC proxy that protects its branch.
 *
 * <p>While a branch is associated, no call on the {@link #connection} ends it. While the session must keep a prepared
 * branch, no call closes the connection, even if the pool tries to (rule P8).
 */
public final class XaSession {

    private static final Logger LOG = LoggerFactory.getLogger(XaSession.class);

    private final XAConnection xaConnection;
    private final Dialect dialect;
    private final BuiltInDialect engine;
    private final XAResource resource;
    private final Connection handle;
    private final Connection connection;
    private final ReentrantLock lock = new ReentrantLock();
    private final NetworkTimeout networkTimeout;
    private final TransactionEndDetector endDetector = new TransactionEndDetector();
    private final IsolationControl isolationControl = new IsolationControl();
    private volatile boolean inBranch;
    private boolean autoCommitOff;
    private boolean holdsPreparedBranch;
    private boolean closed;
    private boolean closeRequested;
    private boolean unusedSelection;
    private @Nullable String id;
    private @Nullable BranchPermit permit;
    private @Nullable JdbcCall deferredRow;

    /** Inserts a deferred row again, after a rollback to a savepoint has removed it. */
    private @Nullable JdbcCall reinsertRow;

    /** The number of the last savepoint that precedes the deferred row, or 0 until that has been inserted. */
    private int savepointsBeforeRow;

    /** The number of the last savepoint. */
    private int savepoints;

    /** The session's cached isolation level, or {@link Connection#TRANSACTION_NONE} if it is unknown. */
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
        XAResource driver = xaConnection.getXAResource();
        this.handle = xaConnection.getConnection();
        this.resource = engine.resource(driver, handle);
        this.connection = JdbcProxies.of(Connection.class, handle, this::invoke);
        this.networkTimeout = new NetworkTimeout(handle, timeout);
    }

    /** Returns the session behind a pooled connection. */
    public static XaSession of(Connection pooled) throws SQLException {
        return pooled.unwrap(XaSession.class);
    }

    /** Returns the session's JDBC connection, on which {@code unwrap(XaSession.class)} returns this session. */
    public Connection connection() {
        return connection;
    }

    /** Returns the session's XA interface, whose calls have a time limit. */
    public XAResource resource() {
        networkTimeout.limitOwnCalls();
        return resource;
    }

    /** Returns the network timeout of the session. */
    public NetworkTimeout networkTimeout() {
        return networkTimeout;
    }

    /** Returns the control over the isolation level of the session's branch. */
    public IsolationControl isolationControl() {
        return isolationControl;
    }

    /** Gives the session to the branch that is about to begin. */
    public void assignTo(BranchPermit next) throws SQLException {
        if (id == null) {
            id = engine.lockWaits().sessionOf(handle);
        }
        next.setSession(id, false);
        permit = next;
    }

    /** Returns the permit of the session's branch. */
    public BranchPermit permit() {
        return Objects.requireNonNull(permit);
    }

    /** Starts a branch. From now on, no call on the {@link #connection} ends it. */
    public void begin(Xid branch) throws XAException, SQLException {
        endDetector.reset();
        if (!autoCommitOff && (dialect.needsAutoCommitOff() || engine.mayReconnect())) {
            handle.setAutoCommit(false);
            autoCommitOff = true;
        }
        resource().start(branch, XAResource.TMNOFLAGS);
        inBranch = true;
        unusedSelection = false;
        deferredRow = null;
        savepointsBeforeRow = 0;
    }

    /** Records that the branch has been rolled back in order to {@link #begin} again, so that its level may change. */
    public void leaveForRestart() {
        inBranch = false;
    }

    /** Returns whether the branch may have lost work in a way that its prepare would not reveal (rule P10). */
    public boolean needsIntegrityCheck() {
        return !engine.endsTransactionsOnlyOnCommand() || endDetector.mayHaveEnded();
    }

    /**
     * Keeps the insert of a new branch's row for {@link #insertDeferredRow}. The caller has tried that insert and rolled
     * it back.
     *
     * @param reinsert inserts the row when the branch already has a snapshot
     */
    public void deferRow(JdbcCall insert, JdbcCall reinsert) {
        deferredRow = insert;
        reinsertRow = reinsert;
        endDetector.reset();
    }

    public boolean hasDeferredRow() {
        return deferredRow != null && inBranch;
    }

    /**
     * Inserts the branch's row if that has been deferred. It must precede the first query and action, and the
     * prepare. After a failure, the next call tries again, so the branch cannot continue without its row.
     */
    public void insertDeferredRow() throws SQLException {
        if (deferredRow != null && inBranch) {
            deferredRow.run();
            deferredRow = null;
            savepointsBeforeRow = savepoints;
        }
    }

    public BuiltInDialect engine() {
        return engine;
    }

    /** Returns whether the last unit of work that selected a schema, role or parameter did nothing else. */
    public boolean hasUnusedSelection() {
        return unusedSelection;
    }

    public void setUnusedSelection(boolean unused) {
        unusedSelection = unused;
    }

    /**
     * Records that no branch is associated with the session any more.
     *
     * @return whether the session is reusable
     */
    boolean endBranch() {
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
            LOG.debug("Discarding a connection that could not be reset", e);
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

    /** Records that the session holds a prepared branch, which defers any close until {@link #clearPrepared}. */
    public void markPrepared() {
        lock.lock();
        try {
            holdsPreparedBranch = true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Records that the prepared branch has been decided, and closes the session if a close was deferred.
     *
     * @return whether the session is still open
     */
    boolean clearPrepared() {
        lock.lock();
        try {
            holdsPreparedBranch = false;
            if (closeRequested) {
                terminate();
            }
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns whether the driver considers the connection open. Sends nothing to the database, because a prepared
     * branch allows no statements.
     */
    public boolean isOpen() {
        try {
            return !handle.isClosed();
        } catch (SQLException e) {
            return false;
        }
    }

    /** Closes the physical connection unconditionally. On H2, this rolls back even a prepared branch. */
    public void terminate() {
        lock.lock();
        try {
            if (closed) {
                return;
            }
            closed = true;
            holdsPreparedBranch = false;
            inBranch = false;
            closeQuietly(handle::close);
            closeQuietly(xaConnection::close);
        } finally {
            lock.unlock();
        }
    }

    private static void closeQuietly(JdbcCall closing) {
        try {
            closing.run();
        } catch (SQLException e) {
            LOG.debug("An XA connection was already broken when it was closed", e);
        }
    }

    /** Handles a close by the pool or another caller, deferring it while a prepared branch must be kept. */
    private void close() {
        lock.lock();
        try {
            if (holdsPreparedBranch) {
                closeRequested = true;
                LOG.info("A connection holds a prepared branch and will be closed when the branch is decided");
            } else {
                terminate();
            }
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
        boolean own = args != null && args[0] == XaSession.class;
        // A savepoint is set again after a restart.
        if (!own && IsolationControl.isUse(method) && !method.getName().equals("setSavepoint")) {
            isolationControl.markUsed();
        }
        return switch (method.getName()) {
            case "close", "abort" -> {
                close();
                yield null;
            }
            case "unwrap" -> own ? this : forward(method, args);
            case "isWrapperFor" -> own ? (Object) true : forward(method, args);
            case "getMetaData" -> isolationControl.observe(forward(method, args));
            case "getAutoCommit" -> {
                restoreAutoCommit();
                yield inBranch ? false : forward(method, args);
            }
            case "createStatement", "prepareStatement" -> {
                restoreAutoCommit();
                yield forward(method, args);
            }
            case "commit", "setAutoCommit", "setReadOnly" -> inBranch ? null : forward(method, args);
            case "setSavepoint" -> inBranch ? setSavepoint(args) : forward(method, args);
            case "rollback" -> inBranch ? rollBackTo(args) : forward(method, args);
            case "releaseSavepoint" -> inBranch ? release(args) : forward(method, args);
            case "getTransactionIsolation" -> isolation(method);
            case "setTransactionIsolation" -> {
                // On H2 this would commit what the branch has done so far.
                if (inBranch) {
                    throw new SQLException("The isolation level of an open branch cannot be changed");
                }
                isolation = Connection.TRANSACTION_NONE;
                yield forward(method, args);
            }
            default -> forward(method, args);
        };
    }

    /** Returns the isolation level from a cache, because it is queried for every branch and costs a round trip. */
    private int isolation(Method method) throws Throwable {
        if (isolation == Connection.TRANSACTION_NONE) {
            isolation = (Integer) Objects.requireNonNull(forward(method, null));
        }
        return isolation;
    }

    private Savepoint setSavepoint(Object @Nullable [] args) throws SQLException {
        savepoints++;
        BranchSavepoint savepoint = new BranchSavepoint(
                savepoints, "assent_savepoint_" + savepoints, args == null ? null : (String) args[0]);
        isolationControl.runRepeatably(() -> dialect.setSavepoint(handle, savepoint.identifier()));
        return savepoint;
    }

    /** Rolls back to a savepoint. A full rollback is ignored, because only the decision may end the branch. */
    private @Nullable Object rollBackTo(Object @Nullable [] args) throws SQLException {
        if (args != null) {
            endDetector.suspect(); // The savepoint may precede the branch's row.
            BranchSavepoint savepoint = BranchSavepoint.of(args[0]);
            dialect.rollBackTo(handle, savepoint.identifier());
            if (savepoint.number() <= savepointsBeforeRow) {
                deferredRow = reinsertRow;
                insertDeferredRow();
            }
        }
        return null;
    }

    private @Nullable Object release(Object @Nullable [] args) throws SQLException {
        dialect.releaseSavepoint(
                handle, BranchSavepoint.of(Objects.requireNonNull(args)[0]).identifier());
        return null;
    }

    private @Nullable Object forward(Method method, Object @Nullable [] args) throws Throwable {
        return inBranch && engine.endsTransactionsOnlyOnCommand()
                ? endDetector.forward(handle, method, args)
                : JdbcProxies.forward(handle, method, args);
    }
}
