package io.assent.participant.internal.branch;

import io.assent.participant.internal.jdbc.JdbcProxies;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.StringUtils;

/**
 * The connection of a branch as one unit of work sees it. Commit, rollback, close and the like do nothing, because only
 * the coordinator's decision ends the branch; savepoints work as usual. It is of no use after its unit, and the schema and
 * the catalog are then what they were before: the rows of the participant are read there. Statements are watched: an error
 * is remembered, and the one that runs can be cancelled.
 */
final class BranchConnection {

    private static final Logger LOG = LoggerFactory.getLogger(BranchConnection.class);

    /** A statement that chooses another schema, in the words of any engine. */
    private static final Pattern CHOOSING = Pattern.compile(
            "\\s*(USE|SET\\s+((SESSION|LOCAL)\\s+)?(SCHEMA|CATALOG|SEARCH_PATH))\\b", Pattern.CASE_INSENSITIVE);

    private final Connection target;
    private final Connection proxy;
    private volatile @Nullable Statement running;
    private volatile @Nullable String trouble;
    private volatile boolean cancelled;
    private volatile boolean over;
    private @Nullable Place before;

    /** Where names without a schema lead. */
    private record Place(@Nullable String catalog, @Nullable String schema) {}

    BranchConnection(Connection target) {
        this.target = target;
        this.proxy = JdbcProxies.of(Connection.class, target, this::onConnection);
    }

    /** What the application works with. */
    Connection proxy() {
        return proxy;
    }

    /** Whether this connection, perhaps inside of wrappers, is the one of this unit. */
    boolean isBehind(Connection connection) {
        try {
            return connection == proxy
                    || connection.isWrapperFor(BranchConnection.class)
                            && connection.unwrap(BranchConnection.class) == this;
        } catch (SQLException e) {
            LOG.debug("A connection could not be asked what it wraps", e);
            return false;
        }
    }

    /** For people: the first error of a statement, which may have undone some of the branch's work (rule P10), or null. */
    @Nullable
    String trouble() {
        return trouble;
    }

    /** Cancels the statement that runs now and refuses further ones. May be called by any thread. */
    void cancel() {
        cancelled = true;
        Statement current = running;
        if (current != null) {
            try {
                current.cancel();
            } catch (SQLException e) {
                LOG.debug("A statement could not be cancelled", e);
            }
        }
    }

    /** The unit is over: nothing more can be done with the connection. */
    void end() {
        over = true;
        Place place = before;
        if (place == null) {
            return;
        }
        try {
            if (StringUtils.hasLength(place.catalog)) {
                target.setCatalog(place.catalog);
            }
            if (StringUtils.hasLength(place.schema)) {
                target.setSchema(place.schema);
            }
        } catch (SQLException e) {
            LOG.warn("A branch stays in another schema and will not be able to commit: {}", e.getMessage());
        }
    }

    /** Remembers where names lead, before that is changed for the first time. */
    private void leavePlace() throws SQLException {
        if (before == null) {
            before = new Place(target.getCatalog(), target.getSchema());
        }
    }

    private @Nullable Object onConnection(Object self, Method method, Object @Nullable [] args) throws Throwable {
        return switch (method.getName()) {
            case "isClosed" -> over;
            case "getAutoCommit" -> false;
            case "close", "abort", "commit", "setAutoCommit", "setReadOnly", "clearWarnings" -> null;
            case "rollback" -> args == null ? null : onTarget(method, args);
            case "setTransactionIsolation" ->
                throw new SQLException("The isolation level of a branch is chosen when it"
                        + " is opened: name it in @Branch(isolation = ...) of the first method that works in it");
            case "setSchema", "setCatalog" -> {
                if (over) {
                    yield null; // Who has chosen a tenant's schema puts it back when the unit has done so already.
                }
                leavePlace();
                yield onTarget(method, args);
            }
            case "unwrap" -> isOwn(args) ? this : onTarget(method, args);
            case "isWrapperFor" -> isOwn(args) ? true : onTarget(method, args);
            default -> onTarget(method, args);
        };
    }

    private static boolean isOwn(Object @Nullable [] args) {
        return args != null && args[0] == BranchConnection.class;
    }

    private @Nullable Object onTarget(Method method, Object @Nullable [] args) throws Throwable {
        refuseWhenOver();
        Object result = call(target, method, args);
        return result instanceof Statement statement
                ? JdbcProxies.of(
                        method.getReturnType().asSubclass(Statement.class),
                        statement,
                        (self, called, with) -> onStatement(statement, args, called, with))
                : result;
    }

    private void refuseWhenOver() throws SQLException {
        if (over) {
            throw new SQLException("The unit of work is over: finish everything that uses the database before the"
                    + " method annotated with @Branch or @DistributedTransactional returns");
        }
        if (cancelled) {
            throw new SQLException("The distributed transaction aborts: this unit of work will be rolled back");
        }
    }

    private @Nullable Object onStatement(
            Statement statement, Object @Nullable [] prepared, Method method, Object @Nullable [] args)
            throws Throwable {
        if ("getConnection".equals(method.getName())) {
            return proxy;
        }
        if (!method.getName().startsWith("execute")) {
            return call(statement, method, args);
        }
        Object @Nullable [] text = args == null ? prepared : args;
        if (text != null
                && text[0] instanceof String sql
                && CHOOSING.matcher(sql).lookingAt()) {
            leavePlace();
        }
        running = statement;
        try {
            // After it has become visible to cancel(): either that one sees the statement or this one its flag.
            refuseWhenOver();
            return call(statement, method, args);
        } finally {
            running = null;
        }
    }

    private @Nullable Object call(Object on, Method method, Object @Nullable [] args) throws Throwable {
        try {
            return JdbcProxies.pass(on, method, args);
        } catch (SQLException failure) {
            if (trouble == null) {
                trouble = failure.toString();
            }
            throw failure;
        }
    }
}
