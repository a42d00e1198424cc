package io.assent.participant.internal.xa.connection;

import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.jdbc.IsolationControl;
import io.assent.participant.internal.jdbc.StatementDeadline;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement.Call;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import io.assent.participant.internal.jdbc.sql.SqlText;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.InterceptedDataSource;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A handle on the connection of a branch, as the application sees it. Only the coordinator's decision ends a branch,
 * so {@code commit} and {@code close} do not reach the database. Only the transaction manager may call {@code commit}
 * after a change. Savepoints work as usual.
 */
final class BranchConnection {

    private final BranchSession session;
    private final Connection proxy;
    private final StatementDeadline deadline = new StatementDeadline();

    /** Whether the handle was opened during the manager's commit, for example by an entity listener. */
    private final boolean openedDuringCommit;

    private boolean closed;

    /** Whether this handle has changed data since its last {@code commit}. */
    private boolean changed;

    /** Whether this handle has run SQL, or has exposed the driver's connection, in a way that may change data. */
    private boolean mayHaveChanged;

    /**
     * Whether a library has opened this handle that skips its own rollback unless it finds auto-commit mode. That mode
     * is then imitated, so that the rollback is seen. The library's commit leaves its work in the branch.
     */
    private final boolean imitatesAutoCommit;

    private boolean autoCommit;

    BranchConnection(BranchSession session) {
        this.imitatesAutoCommit = session.firstHandle() != null && KnownCaller.JDBI.isOnStack();
        this.autoCommit = imitatesAutoCommit;
        this.session = session;
        this.openedDuringCommit = session.isCommitting();
        this.proxy = JdbcProxies.of(Connection.class, "connection of a branch", this::onConnection);
    }

    Connection proxy() {
        return proxy;
    }

    boolean isClosed() {
        return closed;
    }

    private @Nullable Object onConnection(Object self, Method method, Object @Nullable [] args) throws Throwable {
        Object argument = args == null ? null : args[0];
        switch (method.getName()) {
            case "isClosed" -> {
                return session.isEnded();
            }
            case "getAutoCommit" -> {
                return autoCommit;
            }
            case "setAutoCommit" -> autoCommit = imitatesAutoCommit && Boolean.TRUE.equals(argument);
            case "setReadOnly", "clearWarnings" -> {}
            case "getWarnings" -> {
                // Hibernate asks when it releases a connection, which must not open the branch.
                return session.isUsed() ? delegate(method, args) : null;
            }
            case "close", "abort" -> close();
            case "commit" -> commit();
            case "setTransactionIsolation" -> session.checkIsolation((Integer) Objects.requireNonNull(argument));
            default -> {
                boolean own = argument == BranchSession.class
                        || argument == InterceptedDataSource.class
                        || argument == IsolationControl.class
                        || argument == StatementDeadline.class;
                return own ? unwrap(method, argument) : delegate(method, args);
            }
        }
        return null;
    }

    private Object unwrap(Method method, @Nullable Object type) throws SQLException {
        if (!"unwrap".equals(method.getName())) {
            return true;
        }
        if (type == IsolationControl.class) {
            return session.xaSession().isolationControl();
        }
        return type == StatementDeadline.class ? deadline : session;
    }

    private void close() {
        if (!closed) {
            closed = true;
            session.released(this);
        }
    }

    private void commit() throws Throwable {
        if (session.isCommitting() && !openedDuringCommit) {
            session.managerCommits();
            if (mayHaveChanged) {
                session.beforeCommit();
            }
        } else if (changed && !imitatesAutoCommit) {
            String problem = "the application called commit() on the branch's connection, whose changes cannot commit"
                    + " before the distributed transaction does. Remove the call, or use"
                    + " @Transactional(propagation = NOT_SUPPORTED) for independent work. If a library makes the call,"
                    + " give it the application's transaction manager";
            session.failure.recordViolation(problem);
            throw new WorkOutsideBranchException("The transaction aborts, because " + problem + ".");
        }
        changed = false;
        mayHaveChanged = false;
    }

    private void rollBack() {
        if (mayHaveChanged && session.failure.violation() == null) {
            session.failure.recordViolation(
                    "the application called rollback() on the branch's connection. Use a savepoint to undo"
                            + " part of the work, or @Transactional(propagation = REQUIRES_NEW) for independent work");
        }
    }

    private @Nullable Object delegate(Method method, Object @Nullable [] args) throws Throwable {
        if (args == null && "rollback".equals(method.getName())) {
            rollBack();
            return null;
        }
        if (session.isEnded()
                && (method.getName().equals("setSchema") || method.getName().equals("setCatalog"))) {
            return null; // A wrapper resets the schema, which the session has restored already.
        }
        mayHaveChanged = mayHaveChanged || "unwrap".equals(method.getName());
        return InterceptedStatement.wrap(session.onConnection(method, args), proxy, method, args, this::onStatement);
    }

    private @Nullable Object onStatement(Call call) throws Throwable {
        SqlText sql = call.text();
        session.check(call, sql);
        Object result = call.addsToBatch()
                ? call.proceed()
                : deadline.execute(call.statement(), () -> session.execute(call, sql));
        changed = changed || sql.effect() == SqlEffect.CHANGES;
        mayHaveChanged = mayHaveChanged || changed || sql.callsFunctions();
        return result;
    }
}
