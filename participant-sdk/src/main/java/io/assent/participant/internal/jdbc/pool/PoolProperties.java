package io.assent.participant.internal.jdbc.pool;

import com.zaxxer.hikari.HikariConfig;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ClassUtils;

/**
 * Reads the settings of Tomcat JDBC, Commons DBCP2 and Druid as bean properties. All three follow the names of the
 * original DBCP. Where they differ, this class tries each name in turn.
 */
record PoolProperties(Object pool) {

    private static final List<String> TYPES = List.of(
            "org.apache.tomcat.jdbc.pool.DataSourceProxy",
            "org.apache.commons.dbcp2.BasicDataSource",
            "com.alibaba.druid.pool.DruidDataSource");

    /** HikariCP accepts no shorter lifetime or keep-alive interval. */
    private static final long MIN_INTERVAL_MILLIS = 30_000;

    private static final long MIN_WAIT_MILLIS = 250;

    /** Returns the settings, or null if the data source neither is nor wraps such a pool. */
    static @Nullable PoolSettings settingsOf(DataSource dataSource) {
        ClassLoader loader = PoolProperties.class.getClassLoader();
        for (String type : TYPES) {
            Object pool = ClassUtils.isPresent(type, loader)
                    ? DataSourceChain.unwrap(dataSource, ClassUtils.resolveClassName(type, loader))
                    : null;
            if (pool != null) {
                // Tomcat's pool reveals its password only in this nested object.
                Object nested = new PoolProperties(pool).first("poolProperties").orElse(pool);
                return new PoolProperties(nested).settings();
            }
        }
        return null;
    }

    private PoolSettings settings() {
        long size = number("maxTotal", "maxActive");
        long wait = number("maxWaitDuration", "maxWait");
        Collection<?> initSql = (Collection<?>) first("connectionInitSqls").orElse(List.of());
        return new PoolSettings(
                text("url"),
                text("driverClassName"),
                driverProperties(),
                this::credentials,
                // These pools can allow many more connections by default than PostgreSQL can prepare.
                size > 0 ? (int) Math.min(size, PoolSettings.DEFAULT_SIZE) : PoolSettings.DEFAULT_SIZE,
                wait > 0 ? Duration.ofMillis(Math.max(wait, MIN_WAIT_MILLIS)) : PoolSettings.DEFAULT_WAIT,
                initSql.stream().map(Object::toString).toList(),
                this::copyTo);
    }

    private Credentials credentials() {
        return new Credentials(text("userCallback.name", "username"), text("passwordCallback.password", "password"));
    }

    /** Returns a copy without the login that the pool has added, which would be stale after a rotation. */
    private Properties driverProperties() {
        Properties copy = new Properties();
        first("dbProperties", "connectProperties")
                // DBCP2 has no public getter.
                .or(() -> Optional.ofNullable(new DirectFieldAccessor(pool).getPropertyValue("connectionProperties")))
                .ifPresent(properties -> copy.putAll((Properties) properties));
        Credentials credentials = credentials();
        if (credentials.user() != null) {
            copy.remove("user");
        }
        if (credentials.password() != null) {
            copy.remove("password");
        }
        return copy;
    }

    private void copyTo(HikariConfig config) {
        config.setConnectionInitSql(text("initSQL"));
        config.setCatalog(text("defaultCatalog"));
        config.setSchema(text("defaultSchema"));
        config.setConnectionTestQuery(text("validationQuery"));
        long isolation = number("defaultTransactionIsolation");
        if (isolation > 0) {
            config.setTransactionIsolation(Long.toString(isolation));
        }
        long lifetime = number("maxConnDuration", "maxAge", "phyTimeoutMillis");
        if (lifetime > 0) {
            config.setMaxLifetime(Math.max(lifetime, MIN_INTERVAL_MILLIS));
        }
        if (Boolean.parseBoolean(text("testWhileIdle"))) {
            long interval = number("durationBetweenEvictionRuns", "timeBetweenEvictionRunsMillis");
            config.setKeepaliveTime(Math.max(interval, MIN_INTERVAL_MILLIS));
        }
    }

    private @Nullable String text(String... names) {
        return first(names)
                .map(value -> value instanceof char[] characters ? new String(characters) : value.toString())
                .orElse(null);
    }

    /** Returns a number, a duration in milliseconds, or 0 if none of the properties is set. */
    private long number(String... names) {
        return first(names)
                .map(value -> value instanceof Duration duration ? duration.toMillis() : ((Number) value).longValue())
                .orElse(0L);
    }

    /** Returns the value of the first of these properties that exists and is set. */
    private Optional<Object> first(String... names) {
        BeanWrapper properties = new BeanWrapperImpl(pool);
        return Stream.of(names)
                .filter(properties::isReadableProperty)
                .flatMap(name -> Stream.ofNullable(properties.getPropertyValue(name)))
                .findFirst();
    }
}
