package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.StartupRefusedException;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyNameAliases;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.jdbc.DatabaseDriver;
import org.springframework.util.ClassUtils;

/**
 * Builds the XA data source of the database behind the application's pool. That is normally the driver's own class. For
 * PostgreSQL, and for a driver that wraps another one, it is a {@link DriverXaDataSource}.
 */
public final class XaDataSourceFactory {

    private static final Logger LOG = LoggerFactory.getLogger(XaDataSourceFactory.class);

    private XaDataSourceFactory() {}

    /**
     * Returns a supplier of XA data sources that connect like the pool, with its credentials at the time of the call.
     *
     * @param name the bean name of the data source, for messages
     * @param loginTimeout applies unless the URL sets one
     * @throws StartupRefusedException if the URL is unknown, or the driver leads to no XA connection
     */
    public static Supplier<XADataSource> forPool(PoolSettings pool, String name, Duration loginTimeout)
            throws SQLException {
        String url = pool.url();
        if (url == null) {
            throw unsupported(
                    name,
                    "it is not a HikariCP, Druid, Tomcat JDBC or DBCP2 pool with a JDBC URL",
                    "Use one of these pools with spring.datasource.url.");
        }
        String type = xaClassName(pool.driver(), url);
        if (type == null) {
            // The driver has no known XA class, but it may wrap a driver that has one.
            XADataSource wrapping = throughWrappingDriver(pool, url, name);
            return () -> wrapping;
        }
        if (type.equals(DatabaseDriver.POSTGRESQL.getXaDataSourceClassName())) {
            XADataSource postgres = new DriverXaDataSource(
                    newDriver("org.postgresql.Driver"),
                    pool,
                    Map.of("loginTimeout", Long.toString(Math.max(1, loginTimeout.toSeconds()))));
            return () -> postgres;
        }
        Class<?> xaType = ClassUtils.resolveClassName(type, null);
        String fullUrl = JdbcUrl.withProperties(url, pool.properties(), type);
        return () -> {
            XADataSource created = BeanUtils.instantiateClass(xaType, XADataSource.class);
            bind(created, fullUrl, pool.credentials().get());
            limitLogin(created, loginTimeout);
            return created;
        };
    }

    /** Opens one connection to see whether the driver wraps one that supports XA. */
    private static XADataSource throughWrappingDriver(PoolSettings pool, String url, String name) throws SQLException {
        Driver driver = pool.driver() == null ? DriverManager.getDriver(url) : newDriver(pool.driver());
        XADataSource dataSource = new DriverXaDataSource(driver, pool, Map.of());
        try {
            dataSource.getXAConnection().close();
        } catch (SQLFeatureNotSupportedException e) {
            throw unsupported(
                    name,
                    "it uses " + driver.getClass().getName() + ", and " + e.getMessage(),
                    "Give the pool the URL and the driver class of the database's own driver.");
        }
        return dataSource;
    }

    private static Driver newDriver(String type) {
        return BeanUtils.instantiateClass(ClassUtils.resolveClassName(type, null), Driver.class);
    }

    private static StartupRefusedException unsupported(String name, String problem, String remedy) {
        return new StartupRefusedException(
                "Unable to open XA connections for the data source \"" + name + "\": " + problem + ".",
                remedy + " Otherwise define two beans for the same database: your javax.sql.DataSource, marked"
                        + " @Primary, and the driver's javax.sql.XADataSource. Branches then use only the latter.");
    }

    private static void limitLogin(XADataSource dataSource, Duration timeout) {
        try {
            if (dataSource.getLoginTimeout() == 0) {
                dataSource.setLoginTimeout((int) Math.max(1, timeout.toSeconds()));
            }
        } catch (SQLException e) {
            LOG.debug("The driver does not support a login timeout", e);
        }
    }

    /**
     * Returns the name of the XA data source class, or null if none is known. The pool's driver class takes precedence
     * over the URL, because the MariaDB and MySQL drivers can stand in for each other.
     */
    private static @Nullable String xaClassName(@Nullable String driver, String url) {
        DatabaseDriver byClass = Arrays.stream(DatabaseDriver.values())
                .filter(known -> driver != null && driver.equals(known.getDriverClassName()))
                .findFirst()
                .orElse(DatabaseDriver.UNKNOWN);
        // With this option, MariaDB's driver accepts a URL that starts with jdbc:mysql.
        DatabaseDriver byOption = url.contains("permitMysqlScheme") ? DatabaseDriver.MARIADB : DatabaseDriver.UNKNOWN;
        return Stream.of(byClass, byOption, DatabaseDriver.fromJdbcUrl(url))
                .map(DatabaseDriver::getXaDataSourceClassName)
                .filter(type -> type != null && ClassUtils.isPresent(type, null))
                .findFirst()
                .orElse(null);
    }

    /** Sets the URL and the login as bean properties, because {@link XADataSource} has no setters for them. */
    private static void bind(XADataSource target, String url, Credentials credentials) {
        MapConfigurationPropertySource source = new MapConfigurationPropertySource();
        source.put("url", url);
        Optional.ofNullable(credentials.user()).ifPresent(user -> source.put("user", user));
        Optional.ofNullable(credentials.password()).ifPresent(password -> source.put("password", password));
        ConfigurationPropertyNameAliases aliases = new ConfigurationPropertyNameAliases();
        aliases.addAliases("user", "username");
        new Binder(source.withAliases(aliases)).bind(ConfigurationPropertyName.EMPTY, Bindable.ofInstance(target));
    }
}
