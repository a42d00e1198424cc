package io.assent.participant.internal.jdbc.pool;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.util.Credentials;
import java.util.Objects;
import java.util.Properties;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;

/** Reads the settings of a Commons DBCP2 pool. This class is loaded only if that library is present. */
final class DbcpPoolSettings {

    static final String TYPE = "org.apache.commons.dbcp2.BasicDataSource";

    private DbcpPoolSettings() {}

    /** Returns the settings, or null if the data source is not such a pool. */
    static @Nullable PoolSettings of(DataSource dataSource) {
        BasicDataSource pool = DataSourceChain.unwrap(dataSource, BasicDataSource.class);
        if (pool == null) {
            return null;
        }
        // DBCP2 has no public accessor for the driver properties.
        Properties properties = (Properties) new DirectFieldAccessor(pool).getPropertyValue("connectionProperties");
        return new PoolSettings(
                pool.getUrl(),
                pool.getDriverClassName(),
                PoolSettings.withoutLogin(
                        Objects.requireNonNullElseGet(properties, Properties::new), credentials(pool)),
                () -> credentials(pool),
                PoolSettings.sizeOf(pool.getMaxTotal()),
                PoolSettings.waitOf(pool.getMaxWaitDuration().toMillis()),
                pool.getConnectionInitSqls(),
                config -> copy(pool, config));
    }

    @SuppressWarnings("deprecation") // The getters are deprecated without a replacement in every supported version.
    private static Credentials credentials(BasicDataSource pool) {
        return Credentials.of(pool.getUsername(), pool.getPassword());
    }

    private static void copy(BasicDataSource pool, HikariConfig config) {
        config.setCatalog(pool.getDefaultCatalog());
        config.setSchema(pool.getDefaultSchema());
        config.setConnectionTestQuery(pool.getValidationQuery());
        if (pool.getDefaultTransactionIsolation() > 0) {
            config.setTransactionIsolation(Integer.toString(pool.getDefaultTransactionIsolation()));
        }
        if (pool.getMaxConnDuration().isPositive()) {
            config.setMaxLifetime(Math.max(pool.getMaxConnDuration().toMillis(), PoolSettings.MIN_INTERVAL_MILLIS));
        }
        if (pool.getTestWhileIdle()) {
            config.setKeepaliveTime(
                    Math.max(pool.getDurationBetweenEvictionRuns().toMillis(), PoolSettings.MIN_INTERVAL_MILLIS));
        }
    }
}
