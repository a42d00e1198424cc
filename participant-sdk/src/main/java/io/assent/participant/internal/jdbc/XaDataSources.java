package io.assent.participant.internal.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import io.assent.participant.StartupRefusedException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.stream.Stream;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyNameAliases;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.jdbc.DatabaseDriver;
import org.springframework.util.ClassUtils;

/** Builds the XA data source of the database behind the application's pool. */
public final class XaDataSources {

    private XaDataSources() {}

    /** The application's pool behind its data source, or null when that is none of HikariCP's. */
    public static @Nullable HikariDataSource pool(DataSource dataSource) {
        try {
            return dataSource.isWrapperFor(HikariDataSource.class) ? dataSource.unwrap(HikariDataSource.class) : null;
        } catch (SQLException e) {
            throw new IllegalStateException("A data source could not be asked what it wraps", e);
        }
    }

    /**
     * An XA data source for the same database and user, which connects as the pool does.
     *
     * @param name of the data source, for people
     * @throws StartupRefusedException when it cannot be told which
     */
    public static XADataSource like(DataSource dataSource, String name) {
        HikariDataSource pool = pool(dataSource);
        String url = pool == null ? null : pool.getJdbcUrl();
        String type = pool == null || url == null ? null : typeFor(pool.getDriverClassName(), url);
        if (pool == null || url == null || type == null) {
            throw new StartupRefusedException(
                    "It cannot be told how to open XA connections to the database of the data source \""
                            + name + "\""
                            + (url == null ? "." : " (" + url.replaceAll("[;?].*", "") + ")."),
                    "Define a bean of type javax.sql.XADataSource for the same database, or configure the data source"
                            + " by spring.datasource.url.");
        }
        XADataSource made = BeanUtils.instantiateClass(ClassUtils.resolveClassName(type, null), XADataSource.class);
        bind(made, JdbcUrl.with(url, pool.getDataSourceProperties(), type), pool.getCredentials());
        return made;
    }

    /** That of the driver which the pool uses: those of MariaDB and MySQL may take each other's place. */
    private static @Nullable String typeFor(@Nullable String driver, String url) {
        DatabaseDriver ofPool = Arrays.stream(DatabaseDriver.values())
                .filter(known -> driver != null && driver.equals(known.getDriverClassName()))
                .findFirst()
                .orElse(DatabaseDriver.UNKNOWN);
        DatabaseDriver inPlace = url.contains("permitMysqlScheme") ? DatabaseDriver.MARIADB : DatabaseDriver.UNKNOWN;
        return Stream.of(ofPool, inPlace, DatabaseDriver.fromJdbcUrl(url))
                .map(DatabaseDriver::getXaDataSourceClassName)
                .filter(type -> type != null && ClassUtils.isPresent(type, null))
                .findFirst()
                .orElse(null);
    }

    private static void bind(XADataSource target, String url, Credentials credentials) {
        MapConfigurationPropertySource source = new MapConfigurationPropertySource();
        source.put("url", url);
        source.put("user", credentials.getUsername());
        source.put("password", credentials.getPassword());
        ConfigurationPropertyNameAliases aliases = new ConfigurationPropertyNameAliases();
        aliases.addAliases("user", "username");
        new Binder(source.withAliases(aliases)).bind(ConfigurationPropertyName.EMPTY, Bindable.ofInstance(target));
    }
}
