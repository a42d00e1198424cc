package io.assent.participant.internal.jdbc.pool;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.util.Credentials;
import java.util.List;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.tomcat.jdbc.pool.DataSourceProxy;
import org.apache.tomcat.jdbc.pool.PoolConfiguration;
import org.jspecify.annotations.Nullable;

/** Reads the settings of a Tomcat JDBC pool. This class is loaded only if that library is present. */
final class TomcatPoolSettings {

    static final String TYPE = "org.apache.tomcat.jdbc.pool.DataSourceProxy";

    private TomcatPoolSettings() {}

    /** Returns the settings, or null if the data source is not such a pool. */
    static @Nullable PoolSettings of(DataSource dataSource) {
        DataSourceProxy found = DataSourceChain.unwrap(dataSource, DataSourceProxy.class);
        if (found == null) {
            return null;
        }
        PoolConfiguration pool = found.getPoolProperties();
        Supplier<Credentials> credentials = () -> Credentials.of(pool.getUsername(), pool.getPassword());
        return new PoolSettings(
                pool.getUrl(),
                pool.getDriverClassName(),
                PoolSettings.withoutLogin(pool.getDbProperties(), credentials.get()),
                credentials,
                PoolSettings.sizeOf(pool.getMaxActive()),
                PoolSettings.waitOf(pool.getMaxWait()),
                List.of(),
                config -> copy(pool, config));
    }

    private static void copy(PoolConfiguration pool, HikariConfig config) {
        config.setConnectionInitSql(pool.getInitSQL());
        config.setCatalog(pool.getDefaultCatalog());
        config.setConnectionTestQuery(pool.getValidationQuery());
        if (pool.getDefaultTransactionIsolation() > 0) {
            config.setTransactionIsolation(Integer.toString(pool.getDefaultTransactionIsolation()));
        }
        if (pool.getMaxAge() > 0) {
            config.setMaxLifetime(Math.max(pool.getMaxAge(), PoolSettings.MIN_INTERVAL_MILLIS));
        }
        if (pool.isTestWhileIdle()) {
            config.setKeepaliveTime(
                    Math.max(pool.getTimeBetweenEvictionRunsMillis(), PoolSettings.MIN_INTERVAL_MILLIS));
        }
    }
}
