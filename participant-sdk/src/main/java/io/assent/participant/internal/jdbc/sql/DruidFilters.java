package io.assent.participant.internal.jdbc.sql;

import com.alibaba.druid.filter.FilterChain;
import com.alibaba.druid.filter.FilterChainImpl;
import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.pool.DruidPooledConnection;
import com.alibaba.druid.proxy.jdbc.ConnectionProxy;
import com.alibaba.druid.proxy.jdbc.ConnectionProxyImpl;
import io.assent.participant.TransactionContext.Scope;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Wrapper;
import java.util.Optional;
import java.util.Properties;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Applies the filters of a Druid pool to the application's statements, and keeps the SDK's commands away from them.
 *
 * <p>A branch uses a connection of the SDK's own pool, so its statements would skip the filters without {@link #apply}.
 *
 * <p>One filter, the SQL firewall {@code wall}, rejects the commands with which the SDK inspects the server and limits
 * lock waits. The SDK avoids it in one of two ways:
 *
 * <ul>
 *   <li>{@link #bypass} goes straight to the driver's connection.
 *   <li>{@link #exempt} is for statements in the application's transaction, which must still pass through the wrappers
 *       in front of the pool. It works on the connections that {@link #apply} and {@link #allowExemptions} return.
 * </ul>
 *
 * <p>The methods have no effect on other pools.
 */
public final class DruidFilters {

    private static final boolean PRESENT =
            ClassUtils.isPresent("com.alibaba.druid.pool.DruidDataSource", DruidFilters.class.getClassLoader());

    private static final ThreadLocal<@Nullable Boolean> EXEMPT = new ThreadLocal<>();

    private DruidFilters() {}

    /** Puts the pool's filters in front of a connection that is not from that pool. They see it as a new connection. */
    public static Connection apply(DataSource pool, Connection connection) throws SQLException {
        return PRESENT ? Library.apply(pool, connection) : connection;
    }

    /** Returns a view of a pooled connection whose statements skip the filters. Closing it closes that connection. */
    public static Connection bypass(Connection pooled) throws SQLException {
        return PRESENT ? Library.bypass(pooled) : pooled;
    }

    /** Exempts the statements that this thread prepares from the filters, until the scope is closed. */
    public static Scope exempt() {
        EXEMPT.set(true);
        return EXEMPT::remove;
    }

    private static boolean isExempt() {
        return EXEMPT.get() != null;
    }

    /**
     * Returns a view on which {@link #exempt} takes effect. The connection must come directly from its pool, without a
     * wrapper, or it is returned unchanged.
     */
    public static Connection allowExemptions(Connection pooled) {
        return PRESENT ? Library.allowExemptions(pooled) : pooled;
    }

    /**
     * Returns the class of a custom filter that acts when a connection is borrowed. A branch would skip that action,
     * because it does not borrow from the pool.
     */
    public static Optional<Class<?>> actingOnBorrow(DataSource pool) {
        return PRESENT ? Library.actingOnBorrow(pool) : Optional.empty();
    }

    /** Loaded only if Druid is present. */
    private static final class Library {

        // Each of these creates proxies that divert the selected methods, and leave all others to their target.
        private static final PartialProxies UNWRAPPING =
                new PartialProxies(method -> method.getDeclaringClass() == Wrapper.class);

        private static final PartialProxies PREPARING =
                new PartialProxies(method -> method.getName().equals("prepareStatement"));

        /**
         * Selects the methods that {@link #bypass} sends to the driver's connection. They include {@code rollback},
         * because Druid ignores a rollback unless it has seen a statement, and it does not see the bypassing ones.
         */
        private static final PartialProxies BYPASSING = new PartialProxies(
                method -> method.getName().matches("createStatement|prepareStatement|getMetaData|rollback"));

        static Connection apply(DataSource pool, Connection connection) throws SQLException {
            if (!(pool instanceof DruidDataSource druid)
                    || druid.getProxyFilters().isEmpty()) {
                return connection;
            }
            Connection filtered = connectThroughFilters(druid, connection);
            Connection exempting = PREPARING.of(
                    Connection.class,
                    filtered,
                    (proxy, method, args) -> JdbcProxies.forward(isExempt() ? connection : filtered, method, args));
            // The SDK recognizes its own connections by unwrapping them. The firewall can forbid that, so those calls
            // skip the filters.
            return UNWRAPPING.of(
                    Connection.class,
                    exempting,
                    (proxy, method, args) -> JdbcProxies.forward(connection, method, args));
        }

        /** Runs each filter's hook for a new connection, and supplies this one where Druid would ask the driver. */
        private static Connection connectThroughFilters(DruidDataSource druid, Connection connection)
                throws SQLException {
            FilterChain chain = new FilterChainImpl(druid) {
                @Override
                public ConnectionProxy connection_connect(Properties info) throws SQLException {
                    boolean hasMoreFilters = getPos() < getFilterSize();
                    return hasMoreFilters
                            ? super.connection_connect(info)
                            : new ConnectionProxyImpl(druid, connection, info, druid.createConnectionId());
                }
            };
            return chain.connection_connect(
                    (Properties) druid.getConnectProperties().clone());
        }

        static Connection bypass(Connection pooled) throws SQLException {
            if (!pooled.isWrapperFor(ConnectionProxyImpl.class)) {
                return pooled;
            }
            Connection raw = pooled.unwrap(ConnectionProxyImpl.class).getRawObject();
            return BYPASSING.of(
                    Connection.class, pooled, (proxy, method, args) -> JdbcProxies.forward(raw, method, args));
        }

        static Connection allowExemptions(Connection connection) {
            // A subclass of DruidPooledConnection is one of the SDK's own connections (see ConnectionSubclass), which a
            // routing data source has passed on.
            if (!(connection instanceof DruidPooledConnection pooled)
                    || pooled.getClass() != DruidPooledConnection.class
                    || !(pooled.getConnection() instanceof ConnectionProxy filtered)) {
                return connection;
            }
            return PREPARING.of(Connection.class, pooled, (proxy, method, args) -> {
                if (!isExempt()) {
                    return JdbcProxies.forward(pooled, method, args);
                }
                if (pooled.getTransactionInfo() == null) {
                    // Druid ignores a rollback unless it has seen a statement, and it will not see the exempt one.
                    Sql.execute(pooled, "SELECT 1");
                }
                return JdbcProxies.forward(filtered.getRawObject(), method, args);
            });
        }

        static Optional<Class<?>> actingOnBorrow(DataSource pool) {
            if (!(pool instanceof DruidDataSource druid)) {
                return Optional.empty();
            }
            return druid.getProxyFilters().stream()
                    .<Class<?>>map(filter -> ClassUtils.getMethod(
                                    ClassUtils.getUserClass(filter),
                                    "dataSource_getConnection",
                                    FilterChain.class,
                                    DruidDataSource.class,
                                    long.class)
                            .getDeclaringClass())
                    .filter(type -> !type.getName().startsWith("com.alibaba.druid."))
                    .findFirst();
        }
    }
}
