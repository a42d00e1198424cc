package io.assent.participant.internal.jdbc.pool;

import java.lang.reflect.Constructor;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.XAConnection;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.util.ClassUtils;

/**
 * Opens connections through a JDBC driver, as the application's pool does, and adds XA to them.
 *
 * <p>The SDK uses this class in two cases: for a driver that wraps another driver, and for PostgreSQL. PostgreSQL's own
 * XA data source discards the properties of plug-ins, such as {@code cloudSqlInstance}.
 */
final class DriverXaDataSource extends AbstractDriverBasedDataSource implements XADataSource {

    /**
     * The classes with which a database's own driver adds XA to a connection. They are given by name, because the SDK
     * does not depend on the drivers.
     *
     * @param connectionType the name of the driver's connection class or interface
     * @param xaType the name of the driver's {@link XAConnection} class
     * @param arguments returns the constructor arguments for {@code xaType}. Their number selects the constructor.
     */
    private record XaAdapter(String connectionType, String xaType, Function<Connection, List<Object>> arguments) {

        XAConnection adapt(Connection connection) throws SQLException {
            List<Object> values = arguments.apply(connection);
            Constructor<?> constructor = Stream.of(load(xaType).getDeclaredConstructors())
                    .filter(candidate -> candidate.getParameterCount() == values.size())
                    .findFirst()
                    .orElseThrow(() ->
                            new SQLFeatureNotSupportedException("this version of " + xaType + " is not supported"));
            return (XAConnection) BeanUtils.instantiateClass(constructor, values.toArray());
        }
    }

    private static final List<XaAdapter> ADAPTERS = List.of(
            new XaAdapter("org.postgresql.core.BaseConnection", "org.postgresql.xa.PGXAConnection", List::of),
            new XaAdapter("org.mariadb.jdbc.Connection", "org.mariadb.jdbc.MariaDbPoolConnection", List::of),
            new XaAdapter(
                    "com.mysql.cj.jdbc.JdbcConnection",
                    "com.mysql.cj.jdbc.MysqlXAConnection",
                    DriverXaDataSource::mySqlArguments),
            new XaAdapter(
                    "org.h2.jdbc.JdbcConnection", "org.h2.jdbcx.JdbcXAConnection", DriverXaDataSource::h2Arguments));

    private final Driver driver;
    private final Supplier<Credentials> credentials;

    /**
     * Creates the data source.
     *
     * @param defaults the driver properties that apply unless the pool sets them
     */
    DriverXaDataSource(Driver driver, PoolSettings pool, Map<String, String> defaults) {
        Properties properties = new Properties();
        properties.putAll(defaults);
        pool.properties().forEach((name, value) -> properties.setProperty(name.toString(), value.toString()));
        setConnectionProperties(properties);
        this.driver = driver;
        setUrl(pool.url());
        this.credentials = pool.credentials();
    }

    private static List<Object> mySqlArguments(Connection connection) {
        boolean logXaCommands = false;
        return List.of(connection, logXaCommands);
    }

    private static List<Object> h2Arguments(Connection connection) {
        Object factory = BeanUtils.instantiateClass(load("org.h2.jdbcx.JdbcDataSourceFactory"));
        int traceId = 0;
        return List.of(factory, traceId, connection);
    }

    private static Class<?> load(String name) {
        return ClassUtils.resolveClassName(name, null);
    }

    @Override
    protected Connection getConnectionFromDriver(Properties properties) throws SQLException {
        return Objects.requireNonNull(
                driver.connect(getUrl(), properties), "The driver does not accept the pool's URL");
    }

    @Override
    public XAConnection getXAConnection() throws SQLException {
        Credentials current = credentials.get();
        return getXAConnection(current.user(), current.password());
    }

    @Override
    public XAConnection getXAConnection(@Nullable String user, @Nullable String password) throws SQLException {
        Connection connection = getConnectionFromDriver(user, password);
        try {
            return withXa(connection);
        } catch (SQLException | RuntimeException e) {
            JdbcUtils.closeConnection(connection);
            throw e;
        }
    }

    private static XAConnection withXa(Connection connection) throws SQLException {
        for (XaAdapter adapter : ADAPTERS) {
            if (!ClassUtils.isPresent(adapter.connectionType(), null)) {
                continue;
            }
            Class<? extends Connection> type = load(adapter.connectionType()).asSubclass(Connection.class);
            if (type.isInstance(connection)) {
                return adapter.adapt(connection);
            }
            if (connection.isWrapperFor(type)) {
                Connection inner = connection.unwrap(type);
                return new WrappedXaConnection(connection, type, inner, adapter.adapt(inner));
            }
        }
        throw new SQLFeatureNotSupportedException(
                "its connections do not unwrap to those of the PostgreSQL, MariaDB, MySQL or H2 driver");
    }
}
