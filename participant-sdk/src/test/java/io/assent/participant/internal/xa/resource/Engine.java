package io.assent.participant.internal.xa.resource;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.pool.PoolSettings;
import io.assent.participant.internal.jdbc.pool.XaDataSourceFactory;
import io.assent.participant.internal.jdbc.pool.XaPool;
import io.assent.participant.internal.xa.store.BranchRecordStore;
import io.assent.participant.server.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** The database components of one participant instance: its pools, its branch table and its XA branches. */
final class Engine implements AutoCloseable {

    static final String PARTICIPANT = "bank-a";

    private final HikariDataSource pool = new HikariDataSource();
    private final Dialect dialect;
    private final DataSource dataSource;
    private final BranchRecordStore records;
    private final XaPool branches;
    private final XaDatabase database;

    Engine(String url) throws SQLException {
        this(url, 8);
    }

    Engine(String url, int connections) throws SQLException {
        this(url, connections, null);
    }

    /** Creates an instance whose pool has the named isolation level, or the database's default if it is null. */
    Engine(String url, int connections, @Nullable String isolation) throws SQLException {
        pool.setTransactionIsolation(isolation);
        pool.setJdbcUrl(url);
        pool.setUsername(DatabaseServer.USER);
        pool.setPassword(DatabaseServer.PASSWORD);
        pool.setMaximumPoolSize(4);
        try (Connection connection = pool.getConnection()) {
            dialect = DialectSelector.of(connection);
            dialect.makeReady(connection, connections);
        }
        dataSource = new DelegatingDataSource(pool) {
            @Override
            public Connection getConnection() throws SQLException {
                return dialect.guard().connection(super.getConnection());
            }
        };
        PoolSettings settings = PoolSettings.of(pool);
        Duration timeout = Duration.ofSeconds(60);
        branches = new XaPool(
                XaDataSourceFactory.forPool(settings, "bank", timeout),
                dialect,
                "branches",
                connections,
                settings,
                timeout);
        Schema.CREATE.apply(branches.spares(), dialect, Schema.BRANCH_TABLES);
        try (Connection connection = branches.spares().getConnection()) {
            records = new BranchRecordStore(
                    PARTICIPANT, branches.spares(), dialect, DatabaseTraits.of(dialect, connection));
        }
        database = new XaDatabase(PARTICIPANT, branches, records, dialect);
        database.requireRecovery();
    }

    Dialect dialect() {
        return dialect;
    }

    DataSource dataSource() {
        return dataSource;
    }

    BranchRecordStore records() {
        return records;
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
