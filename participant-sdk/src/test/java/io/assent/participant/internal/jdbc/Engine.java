package io.assent.participant.internal.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.facts.Dialect;
import io.assent.participant.server.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.xa.PGXADataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** One instance of a participant at a database: its pools, its facts, and the branches that it opens. */
final class Engine implements AutoCloseable {

    static final String PARTICIPANT = "bank-a";

    private final HikariDataSource pool = new HikariDataSource();
    private final Dialect dialect;
    private final DataSource dataSource;
    private final FactStore facts;
    private final XaPool branches;
    private final XaDatabase database;

    Engine(String url) throws SQLException {
        this(url, 8);
    }

    Engine(String url, int connections) throws SQLException {
        pool.setJdbcUrl(url);
        pool.setUsername(DatabaseServer.USER);
        pool.setPassword(DatabaseServer.PASSWORD);
        pool.setMaximumPoolSize(4);
        try (Connection connection = pool.getConnection()) {
            dialect = Dialects.of(connection);
            dialect.makeReady(connection, connections);
        }
        dataSource = new DelegatingDataSource(pool) {
            @Override
            public Connection getConnection() throws SQLException {
                return dialect.guard().connection(super.getConnection());
            }
        };
        Schema.CREATE.apply(dataSource, dialect);
        facts = new FactStore(PARTICIPANT, dataSource, dialect);
        branches = new XaPool(xaDataSource(url), dialect, "branches", connections, Duration.ofSeconds(30), null);
        database = new XaDatabase(PARTICIPANT, branches, facts, dialect);
        database.requireRecovery();
    }

    private static XADataSource xaDataSource(String url) throws SQLException {
        if (url.startsWith("jdbc:postgresql:")) {
            PGXADataSource source = new PGXADataSource();
            source.setUrl(url);
            source.setUser(DatabaseServer.USER);
            source.setPassword(DatabaseServer.PASSWORD);
            return source;
        }
        if (url.startsWith("jdbc:mariadb:")) {
            MariaDbDataSource source = new MariaDbDataSource(url);
            source.setUser(DatabaseServer.USER);
            source.setPassword(DatabaseServer.PASSWORD);
            return source;
        }
        JdbcDataSource source = new JdbcDataSource();
        source.setURL(url);
        source.setUser(DatabaseServer.USER);
        source.setPassword(DatabaseServer.PASSWORD);
        return source;
    }

    Dialect dialect() {
        return dialect;
    }

    DataSource dataSource() {
        return dataSource;
    }

    FactStore facts() {
        return facts;
    }

    XaDatabase database() {
        return database;
    }

    @Override
    public void close() {
        branches.close();
        pool.close();
    }
}
