package io.assent.checkout;

import com.zaxxer.hikari.HikariDataSource;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** The second database. Its beans are not default candidates, so Spring Boot still configures the first. */
@Configuration(proxyBeanMethods = false)
class StockDatabase {

    @Bean(defaultCandidate = false)
    @ConfigurationProperties("stock.datasource")
    HikariDataSource stockDataSource() {
        return new HikariDataSource();
    }

    @Bean(defaultCandidate = false)
    JdbcTransactionManager stockTransactionManager(@Qualifier("stockDataSource") DataSource dataSource) {
        return new JdbcTransactionManager(dataSource);
    }

    @Bean
    DataSourceScriptDatabaseInitializer stockSchema(@Qualifier("stockDataSource") DataSource dataSource) {
        DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
        settings.setSchemaLocations(List.of("classpath:stock.sql"));
        settings.setMode(DatabaseInitializationMode.ALWAYS);
        return new DataSourceScriptDatabaseInitializer(dataSource, settings);
    }
}
