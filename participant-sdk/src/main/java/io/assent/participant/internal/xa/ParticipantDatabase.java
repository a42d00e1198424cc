package io.assent.participant.internal.xa;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.SqlAccess;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.jdbc.pool.PoolSettings;
import io.assent.participant.internal.jdbc.sql.DruidFilters;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.internal.xa.branch.WaitSource;
import io.assent.participant.internal.xa.connection.PoolLocator;
import io.assent.participant.internal.xa.connection.UnitSession;
import io.assent.participant.internal.xa.connection.WatchedDataSource;
import io.assent.participant.internal.xa.engine.EngineDatabase;
import io.assent.participant.internal.xa.spring.BranchAccess;
import io.assent.participant.internal.xa.store.ParticipantTables;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/**
 * A participant's database in a Spring application. It connects an {@link EngineDatabase} to the application's
 * intercepted data source, through which units of work reach their branches.
 *
 * <p>The auto-configuration sets it up in two steps. The constructor finds the application's pool and checks the
 * database. {@link #open} then creates or validates the tables, and returns the parts that a participant is built from.
 */
public final class ParticipantDatabase implements AutoCloseable {

    private static final Pattern EMBEDDED_H2 = Pattern.compile("jdbc:([\\w-]+:)?h2:(?!tcp:|ssl:)");
    private static final Logger LOG = LoggerFactory.getLogger(ParticipantDatabase.class);

    /**
     * The database once its tables exist.
     *
     * @param resource its branches
     * @param ledger its records of the coordinator groups that it has worked with, and of their horizons
     * @param access creates the view that a unit of work has of its branch's connection
     * @param tables its records of branches
     * @param waits reports what its branches are waiting for, so that deadlocks can be detected
     * @param sql runs the SQL of features that have tables of their own, such as sagas
     */
    public record Opened(
            BranchResource resource,
            Ledger ledger,
            Function<Supplier<ResourceBranch>, BranchAccess> access,
            ParticipantTables tables,
            WaitSource waits,
            SqlAccess sql) {}

    private final String participant;
    private final WatchedDataSource dataSource;
    private final EngineDatabase database;

    /**
     * Finds the pool behind the data source and checks the database.
     *
     * @param bean the participant's data source, with all of its wrappers
     * @param name its bean name, for messages
     * @param xaDataSource the application's own XA data source, or null to derive one from the pool
     * @param bypassWrappers whether to start although branches would bypass a wrapper of the data source
     * @throws StartupRefusedException if branches would not be safe or could not be opened
     */
    public ParticipantDatabase(
            DataSource bean,
            String name,
            @Nullable XADataSource xaDataSource,
            boolean bypassWrappers,
            EngineDatabase.Settings settings)
            throws SQLException {
        this.participant = settings.participant();
        this.dataSource = PoolLocator.locate(bean, name, bypassWrappers);
        this.database = new EngineDatabase(dataSource.target(), name, xaDataSource, settings);
        dataSource.guardWith(database.dialect().guard());
    }

    public EngineDatabase engineDatabase() {
        return database;
    }

    /**
     * Lets a {@link LazyConnectionDataSourceProxy} learn its defaults from an ordinary connection. The proxy would
     * otherwise remember the settings of the first branch's connection, and later local transactions would never switch
     * auto-commit off.
     */
    public static void initializeLazyProxy(DataSource bean) {
        LazyConnectionDataSourceProxy lazy = DataSourceChain.unwrap(bean, LazyConnectionDataSourceProxy.class);
        try {
            if (lazy != null) {
                lazy.checkDefaultConnectionProperties();
            }
        } catch (RuntimeException e) {
            LOG.debug("A lazy data source provides no connection at startup", e);
        }
    }

    /**
     * Returns whether the data source is known not to lead to a participant's database. Call this only after every
     * participant's database has been {@linkplain #open opened}. Until then, a participant's data source is not bound
     * to that participant, and would be reported as unrelated too.
     */
    public static boolean isUnrelated(DataSource dataSource) {
        if (DataSourceChain.isRouting(dataSource)) {
            return false; // One connection says nothing about the router's other targets.
        }
        try (Connection connection = dataSource.getConnection()) {
            return WatchedDataSource.wraps(connection, WatchedDataSource.class)
                    && !connection.unwrap(WatchedDataSource.class).hasParticipant();
        } catch (SQLException | RuntimeException e) {
            LOG.debug("A data source provides no connection at startup", e);
            return false;
        }
    }

    /** Returns the bean name of the intercepted data source. */
    public String dataSourceName() {
        return dataSource.name();
    }

    /** Returns whether the tables of a feature exist. */
    public boolean has(Schema.Tables tables) throws SQLException {
        return database.has(tables);
    }

    /**
     * Creates or validates the tables, and binds the data source to the participant.
     *
     * @throws StartupRefusedException if the tables are missing or belong to another participant
     */
    public Opened open(Schema schema) throws SQLException {
        EngineDatabase.Opened opened = database.open(schema);
        ParticipantTables tables = opened.tables();
        DatabaseTraits traits = tables.traits();
        try (Connection connection = tables.spares().getConnection()) {
            dataSource.replicas().register(participant, traits.tablePrefix(), connection, tables.ledger());
        }
        dataSource.bindToParticipant(participant, traits, database.pool());
        return new Opened(
                opened.resource(),
                opened.ledger(),
                branch -> new UnitSession(branch, traits),
                tables,
                opened.waits(),
                new SqlAccess(
                        tables.dialect(),
                        traits.tablePrefix(),
                        onApplicationPool(),
                        dataSource::transactionConnection));
    }

    /**
     * Returns local transactions on the application's pool. Their work can wait for the application's locks, and so
     * must not occupy the spare connections of the SDK's pool, which recovery needs.
     */
    private LocalTransactions onApplicationPool() {
        Dialect dialect = database.dialect();
        DataSource guarded = new DelegatingDataSource(dataSource.target()) {
            @Override
            public Connection getConnection() throws SQLException {
                return dialect.guard().connection(DruidFilters.bypass(super.getConnection()));
            }
        };
        return new LocalTransactions(guarded, dialect);
    }

    /**
     * Creates or validates the tables of a feature.
     *
     * @param records names their content in messages, such as "Actions"
     * @param hasFallback whether coordinators may send this instance's requests to another instance
     * @throws StartupRefusedException if the tables are missing, or other instances could not see them
     */
    public void setUpTables(Schema schema, Schema.Tables tables, String records, boolean hasFallback)
            throws SQLException {
        String url = Objects.toString(PoolSettings.of(dataSource.target()).url(), "");
        if (hasFallback && EMBEDDED_H2.matcher(url).lookingAt()) {
            throw new StartupRefusedException(
                    records + " are stored in an embedded H2 database, which the instances behind"
                            + " assent.participant.fallback-url cannot read.",
                    "Remove the property and give each instance its own participant ID, or use a shared database.");
        }
        if (url.contains(":h2:mem:")) {
            LOG.warn(
                    "{} are stored in an in-memory database, so a restart leaves them unfinished. Outside tests, set"
                            + " spring.datasource.url to a durable database.",
                    records);
        }
        database.setUpTables(schema, tables);
    }

    @Override
    public void close() {
        database.close();
    }
}
