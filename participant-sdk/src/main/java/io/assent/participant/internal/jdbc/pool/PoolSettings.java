package io.assent.participant.internal.jdbc.pool;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The settings of the application's connection pool, which the SDK's own pool follows.
 *
 * @param url the JDBC URL, or null if the pool is not configured by one
 * @param driver the class name of the driver, or null
 * @param properties further properties for the driver
 * @param credentials returns the current user and password; called for every new connection
 * @param size the default number of connections for branches
 * @param maxWait how long to wait for a free connection
 * @param initSql statements for every new connection, in addition to those that {@code copy} configures
 * @param copy copies the session, validation and lifetime settings to the configuration of the SDK's pool
 */
public record PoolSettings(
        @Nullable String url,
        @Nullable String driver,
        Properties properties,
        Supplier<Credentials> credentials,
        int size,
        Duration maxWait,
        List<String> initSql,
        Consumer<HikariConfig> copy) {

    static final int DEFAULT_SIZE = 10;
    static final Duration DEFAULT_WAIT = Duration.ofSeconds(30);

    /** The settings of a data source whose configuration the SDK cannot read. */
    static final PoolSettings UNKNOWN = withDefaults(null, null, new Properties(), () -> new Credentials(null, null));

    private static PoolSettings withDefaults(
            @Nullable String url, @Nullable String driver, Properties properties, Supplier<Credentials> credentials) {
        return new PoolSettings(
                url, driver, properties, credentials, DEFAULT_SIZE, DEFAULT_WAIT, List.of(), config -> {});
    }

    /** Reads the settings of the pool that the data source is or wraps. */
    public static PoolSettings of(DataSource dataSource) {
        HikariDataSource hikari = DataSourceChain.unwrap(dataSource, HikariDataSource.class);
        if (hikari != null) {
            return ofHikari(hikari);
        }
        PoolSettings other = PoolProperties.settingsOf(dataSource);
        if (other != null) {
            return other;
        }
        return dataSource instanceof AbstractDriverBasedDataSource unpooled ? ofUnpooled(unpooled) : UNKNOWN;
    }

    private static PoolSettings ofUnpooled(AbstractDriverBasedDataSource dataSource) {
        return withDefaults(
                dataSource.getUrl(),
                null,
                Objects.requireNonNullElseGet(dataSource.getConnectionProperties(), Properties::new),
                () -> new Credentials(dataSource.getUsername(), dataSource.getPassword()));
    }

    /** Returns whether both pools are known to open the same kind of session in the same database. */
    public boolean connectsLike(PoolSettings other) {
        return url != null && url.equals(other.url) && sessionSettings().equals(other.sessionSettings());
    }

    /** Lists the settings that shape a new session. Some can be read only by copying them to a configuration. */
    private List<@Nullable Object> sessionSettings() {
        HikariConfig config = newConfig("assent-comparison");
        copy.accept(config);
        return Arrays.<@Nullable Object>asList(
                properties,
                credentials.get().user(),
                initSql,
                config.getConnectionInitSql(),
                config.getCatalog(),
                config.getSchema());
    }

    /** Returns the configuration of a pool whose threads inherit nothing from a request. */
    static HikariConfig newConfig(String name) {
        HikariConfig config = new HikariConfig();
        config.setPoolName(name);
        config.setThreadFactory(BackgroundThreads.platform(name + "-"));
        return config;
    }

    private static PoolSettings ofHikari(HikariDataSource pool) {
        return new PoolSettings(
                pool.getJdbcUrl(),
                pool.getDriverClassName(),
                pool.getDataSourceProperties(),
                () -> currentCredentials(pool),
                pool.getMaximumPoolSize(),
                Duration.ofMillis(pool.getConnectionTimeout()),
                List.of(),
                config -> {
                    config.setConnectionInitSql(pool.getConnectionInitSql());
                    config.setCatalog(pool.getCatalog());
                    config.setSchema(pool.getSchema());
                    config.setTransactionIsolation(pool.getTransactionIsolation());
                    config.setConnectionTestQuery(pool.getConnectionTestQuery());
                    config.setValidationTimeout(pool.getValidationTimeout());
                    config.setKeepaliveTime(pool.getKeepaliveTime());
                    config.setMaxLifetime(pool.getMaxLifetime());
                    config.setIdleTimeout(pool.getIdleTimeout());
                });
    }

    /**
     * Reads the user and the password from the same sources as HikariCP, in the same order. This needs reflection,
     * because an application on Spring Boot 3.5 may have a version of HikariCP that lacks some of those sources.
     */
    private static Credentials currentCredentials(HikariDataSource pool) {
        // Providers exist since HikariCP 7.
        Method getProvider = ClassUtils.getMethodIfAvailable(HikariDataSource.class, "getCredentialsProvider");
        Object provider = getProvider == null ? null : ReflectionUtils.invokeMethod(getProvider, pool);
        if (getProvider != null && provider != null) {
            return readCredentials(ClassUtils.getMethod(getProvider.getReturnType(), "getCredentials"), provider);
        }
        // Before HikariCP 6, the user and the password could only be read separately.
        Method getCredentials = ClassUtils.getMethodIfAvailable(HikariDataSource.class, "getCredentials");
        return getCredentials == null
                        || Boolean.getBoolean("com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride")
                ? new Credentials(pool.getUsername(), pool.getPassword())
                : readCredentials(getCredentials, pool);
    }

    /** Calls a getter that returns HikariCP's own {@code Credentials}, and converts the result. */
    private static Credentials readCredentials(Method getter, Object source) {
        BeanWrapper result = new BeanWrapperImpl(Objects.requireNonNull(ReflectionUtils.invokeMethod(getter, source)));
        return new Credentials(
                (String) result.getPropertyValue("username"), (String) result.getPropertyValue("password"));
    }
}
