package io.assent.participant.internal.xa.connection;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.WriteWatch;
import io.assent.participant.internal.jdbc.IsolationControl;
import io.assent.participant.internal.jdbc.StatementDeadline;
import io.assent.participant.internal.jdbc.WriteConfinement;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement.Call;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement.SqlHandler;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.jdbc.sql.PartialProxies;
import io.assent.participant.internal.jdbc.sql.ReadOnlySession;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import io.assent.participant.internal.jdbc.sql.SqlText;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.InterceptedDataSource;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Guards a connection that belongs to no branch against writes during a distributed transaction.
 *
 * <p>The check runs for each statement rather than when the connection is opened, because a thread may keep a
 * connection and enter a distributed transaction later.
 *
 * <p>The local transaction of a saga step or of {@code outside = LOCAL} also runs on such a connection, which therefore
 * offers an {@link IsolationControl} and a {@link StatementDeadline}.
 */
final class OutsideConnection implements SqlHandler {

    private static final Logger LOG = LoggerFactory.getLogger(OutsideConnection.class);

    /** {@link #onConnection} receives only these methods, and those that use the transaction. */
    private static final Set<String> WATCHED = Set.of("isWrapperFor", "getMetaData", "commit", "rollback", "close");

    private static final PartialProxies CONNECTIONS =
            new PartialProxies(method -> WATCHED.contains(method.getName()) || IsolationControl.isUse(method));

    private final Connection target;
    private final ReadOnlySession session;
    private final WatchedDataSource dataSource;
    private final boolean openedBeforeBranch;
    private final IsolationControl isolation = new IsolationControl();
    private final StatementDeadline deadline = new StatementDeadline();

    /** The level to restore when the transaction ends, or null if it has not been changed. */
    private @Nullable Integer previousIsolation;

    /** Whether the application has the driver's connection, whose own API bypasses the check of statements. */
    private boolean unwrapped;

    /** Whether {@link #restrictTransaction} has examined the connection's current transaction. */
    private boolean examined;

    private OutsideConnection(Connection target, WatchedDataSource dataSource) {
        this.target = target;
        this.session = new ReadOnlySession(target);
        this.dataSource = dataSource;
        this.openedBeforeBranch = !dataSource.readsFromBranch();
        isolation.begin(this::restartAt, false);
    }

    /** Returns a guarded proxy for a connection of the given data source. */
    static Connection watch(Connection connection, WatchedDataSource dataSource) {
        return CONNECTIONS.of(
                Connection.class, connection, new OutsideConnection(connection, dataSource)::onConnection);
    }

    private @Nullable Object onConnection(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
        String name = method.getName();
        if (args == null && (name.equals("commit") || name.equals("rollback"))) {
            endTransaction(name.equals("commit"));
            return null;
        }
        switch (name) {
            case "close" -> {
                try (target) {
                    session.reset();
                    restoreIsolation(); // The end of the transaction may have failed.
                }
                return null;
            }
            case "isWrapperFor", "unwrap" -> {
                Object own = ownObject(Objects.requireNonNull(args)[0]);
                if (own != null) {
                    return name.equals("unwrap") ? own : (Object) true;
                }
                if (name.equals("unwrap")) {
                    exposeDriver();
                }
            }
            case "getMetaData" -> {
                DatabaseMetaData metadata = target.getMetaData();
                return target.getAutoCommit() ? metadata : isolation.observe(metadata);
            }
            case "rollback" -> {} // The argument is a savepoint.
            case "setSavepoint" -> {
                restrictTransaction();
                markUsedInTransaction();
            }
            default -> markUsedInTransaction();
        }
        return InterceptedStatement.wrap(JdbcProxies.forward(target, method, args), proxy, method, args, this);
    }

    private void exposeDriver() throws SQLException {
        if (TransactionContext.current() != null && !dataSource.mayChange()) {
            unwrapped = true;
            session.set(true);
        }
        isolation.markUsed();
    }

    private @Nullable Object ownObject(@Nullable Object type) {
        if (type == WatchedDataSource.class || type == InterceptedDataSource.class) {
            return dataSource;
        }
        return type == IsolationControl.class ? isolation : type == StatementDeadline.class ? deadline : null;
    }

    /** A wrapper can select a tenant in auto-commit mode, before the transaction begins. */
    private void markUsedInTransaction() throws SQLException {
        if (isolation.canChange() && !target.getAutoCommit()) {
            isolation.markUsed();
        }
    }

    private void restartAt(int level) throws SQLException {
        if (!target.getAutoCommit()) {
            target.rollback();
        }
        if (previousIsolation == null) {
            previousIsolation = target.getTransactionIsolation();
        }
        target.setTransactionIsolation(level);
    }

    /** Restores the level after every transaction, because a persistence context can keep its connection for the next. */
    private void endTransaction(boolean commit) throws SQLException {
        if (commit
                && unwrapped
                && !target.isReadOnly()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            dataSource.rejectChange("commit() of an unwrapped connection");
        }
        examined = false;
        if (commit) {
            target.commit();
        } else {
            target.rollback();
        }
        restoreIsolation();
        isolation.begin(this::restartAt, false);
    }

    private void restoreIsolation() {
        if (previousIsolation == null) {
            return;
        }
        try {
            restartAt(previousIsolation);
            previousIsolation = null;
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Failed to restore the isolation level of a connection", e);
        }
    }

    @Override
    public @Nullable Object handle(Call call) throws Throwable {
        markUsedInTransaction();
        String sql = call.sql();
        WriteWatch.outsideBranch(() -> call.text().effect() == SqlEffect.CHANGES
                && !KnownCaller.BEAN_CREATION.isOnStack()
                && !KnownCaller.ISOLATED_WORK.isOnStack());
        if (TransactionContext.current() == null) {
            WriteConfinement.check(target, sql, dataSource.name(), dataSource::mayChange);
            restrictTransaction();
            session.set(false);
            return deadline.execute(call.statement(), call::proceed);
        }
        SqlText text = call.text();
        SqlEffect effect = text.effect();
        if (effect == SqlEffect.CHANGES || call.isUpdatable()) {
            dataSource.rejectChange(sql);
        }
        if (effect == SqlEffect.READS && openedBeforeBranch) {
            dataSource.rejectStaleRead(target, sql);
        }
        if (effect == SqlEffect.READS) {
            dataSource.warnIfChangesAreMissed();
        }
        if (effect != SqlEffect.TOUCHES_NO_ROW) {
            restrictTransaction();
        }
        session.set((unwrapped || (effect == SqlEffect.READS && text.callsFunctions())) && !dataSource.mayChange());
        try {
            return call.proceed();
        } catch (SQLException e) {
            if (session.isReadOnlyViolation(e)) {
                dataSource.rejectChange(sql);
            }
            throw e;
        }
    }

    /**
     * Makes a read-write Spring transaction read-only in the database, so that no function can write in it. The choice
     * is made once, at its first access to data.
     */
    private void restrictTransaction() throws SQLException {
        if (examined || target.getAutoCommit()) {
            return;
        }
        if (TransactionContext.current() == null || dataSource.mayChange()) {
            examined = true;
        } else if (TransactionSynchronizationManager.isActualTransactionActive()) {
            if (!TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
                session.restrictTransaction();
            }
            examined = true;
        }
    }
}
