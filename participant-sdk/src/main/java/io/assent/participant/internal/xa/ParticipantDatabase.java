package io.assent.participant.internal.xa;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.SqlAccess;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.dialect.DurabilityProblem;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.jdbc.pool.PoolSettings;
import io.assent.participant.internal.jdbc.pool.XaDataSourceFactory;
import io.assent.participant.internal.jdbc.pool.XaPool;
import io.assent.participant.internal.jdbc.sql.DruidFilters;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.internal.xa.branch.WaitSource;
import io.assent.participant.internal.xa.connection.PoolLocator;
import io.assent.participant.internal.xa.connection.UnitSession;
import io.assent.participant.internal.xa.connection.WatchedDataSource;
import io.assent.participant.internal.xa.resource.DatabaseWaits;
import io.assent.participant.internal.xa.resource.XaDatabase;
import io.assent.participant.internal.xa.spring.BranchAccess;
import io.assent.participant.internal.xa.store.BranchRecordStore;
import io.assent.participant.internal.xa.store.DatabaseLedger;
import io.assent.participant.internal.xa.store.ParticipantTables;
import io.assent.participant.internal.xa.store.TableLocator;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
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
 * The participant's database: the application's pool, the dialect, and the SDK's own pool for branches.
 *
 * <p>The auto-configuration sets it up in two steps. The constructor checks the database and creates the SDK's pool.
 * {@link #open} then creates or validates the tables, and returns the parts that a participant is built from.
 */
public final class ParticipantDatabase implements AutoCloseable {

    private static final Pattern EMBEDDED_H2 = Pattern.compile("jdbc:([\\w-]+:)?h2:(?!tcp:|ssl:)");
    private static final Logger LOG = LoggerFactory.getLogger(ParticipantDatabase.class);

    /**
     * The participant's database settings.
     *
     * @param participant the participant ID
     * @param tableSchema the schema of the participant's tables, or null to look for them
     * @param connections how many branches may be live at once, or null to follow the application's pool
     * @param timeout the time limit of XA calls and of the SDK's own statements
     * @param bypassWrappers whether to start although branches would bypass a wrapper of the data source
     * @param pollLockWaits whether to read the database's lock waits
     * @param requireDurability whether to refuse a database that can lose acknowledged work
     * @param declaresOnlySteps whether the service declares saga steps and no branches
     */
    public record Settings(
            String participant,
            @Nullable String tableSchema,
            @Nullable Integer connections,
            Duration timeout,
            boolean bypassWrappers,
            boolean pollLockWaits,
            boolean requireDurability,
            boolean declaresOnlySteps) {}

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
    private final Dialect dialect;
    private final LockWaits locks;
    private final XaPool pool;
    private final TableLocator locator;
    private final @Nullable DurabilityProblem durabilityProblem;

    /** The qualifier of the participant's table names, once the database is open. */
    private volatile @Nullable String tablePrefix;

    /**
     * Finds the pool behind the data source and checks the database.
     *
     * @param bean the participant's data source, with all of its wrappers
     * @param name its bean name, for messages
     * @param xaDataSource the application's own XA data source, or null to derive one from the pool
     * @throws StartupRefusedException if branches would not be safe or could not be opened
     */
    public ParticipantDatabase(DataSource bean, String name, @Nullable XADataSource xaDataSource, Settings settings)
            throws SQLException {
        this.participant = settings.participant();
        this.dataSource = PoolLocator.locate(bean, name, settings.bypassWrappers());
        PoolSettings poolSettings = PoolSettings.of(dataSource.target());
        int connections = Objects.requireNonNullElse(settings.connections(), poolSettings.size());
        try (Connection connection = DruidFilters.bypass(dataSource.target().getConnection())) {
            this.dialect = DialectSelector.of(connection);
            int maxBranches = settings.declaresOnlySteps() ? 0 : connections; // Saga steps prepare nothing.
            dialect.makeReady(connection, maxBranches);
            this.durabilityProblem = settings.requireDurability()
                    ? BuiltInDialect.of(dialect)
                            .findDurabilityProblem(connection, maxBranches > 0)
                            .orElse(null)
                    : null;
            this.locks = settings.pollLockWaits() ? BuiltInDialect.of(dialect).lockWaits() : LockWaits.NONE;
            locks.checkServer(connection);
        }
        dataSource.guardWith(dialect.guard());
        if (poolSettings.url() != null) {
            dialect.checkUrl(poolSettings.url());
        }
        this.pool = new XaPool(
                xaDataSource != null
                        ? () -> xaDataSource
                        : XaDataSourceFactory.forPool(poolSettings, name, settings.timeout()),
                dialect,
                "assent-" + participant,
                connections,
                poolSettings,
                settings.timeout());
        this.locator = new TableLocator(participant, pool.spares(), dialect, settings.tableSchema(), pool.schema());
        if (durabilityProblem != null) {
            pool.refuseBranches(durabilityProblem.description() + " The participant's log has the remedy");
        }
    }

    /** Returns whether the database can lose acknowledged work, and therefore gets no new branches. */
    public boolean refusesBranches() {
        return durabilityProblem != null;
    }

    /**
     * Fails startup if the database {@linkplain #refusesBranches gets no new branches}, unless it has prepared ones.
     * Those would keep their locks until a service completes them.
     */
    public void requireDurability(BranchResource branches) {
        if (durabilityProblem == null) {
            return;
        }
        if (branches.prepared().isEmpty()) {
            throw new StartupRefusedException(durabilityProblem.description(), durabilityProblem.action());
        }
        LOG.error(
                "{} The service completes its prepared branches, and rejects new ones. {} Then restart the service."
                        + " participant={}",
                durabilityProblem.description(),
                durabilityProblem.action(),
                participant);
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

    /** Returns whether the participant's tables exist. */
    public boolean hasTables() throws SQLException {
        return has(Schema.BRANCH_TABLES);
    }

    /** Returns whether the tables of a feature exist. */
    public boolean has(Schema.Tables tables) throws SQLException {
        return Schema.existsIn(pool.spares(), dialect, tables.withPrefix(tablePrefix()));
    }

    /** Returns whether the tables of the action journal exist. */
    public boolean hasJournal() throws SQLException {
        return Schema.actionsExistIn(pool.spares(), dialect, tablePrefix());
    }

    private String tablePrefix() throws SQLException {
        String known = tablePrefix;
        return known != null ? known : locator.locate();
    }

    /**
     * Creates or validates the tables, and binds the data source to the participant.
     *
     * @throws StartupRefusedException if the tables are missing or belong to another participant
     */
    public Opened open(Schema schema) throws SQLException {
        String prefix = prepareBranchTables(schema);
        DatabaseTraits traits;
        try (Connection connection = pool.spares().getConnection()) {
            traits = DatabaseTraits.of(dialect, connection).withTablePrefix(prefix);
        }
        BranchRecordStore records = new BranchRecordStore(participant, pool.spares(), dialect, traits);
        XaDatabase resource = new XaDatabase(participant, pool, records, dialect);
        resource.requireRecovery();
        DatabaseLedger ledger = new DatabaseLedger(participant, pool.spares(), dialect, traits);
        ledger.open();
        try (Connection connection = pool.spares().getConnection()) {
            dataSource.replicas().register(participant, prefix, connection, ledger);
        }
        dataSource.bindToParticipant(participant, traits, pool);
        return new Opened(
                resource,
                ledger,
                branch -> new UnitSession(branch, traits),
                new ParticipantTables(pool.spares(), dialect, traits, records, ledger),
                new DatabaseWaits(resource, traits, locks),
                new SqlAccess(dialect, traits.tablePrefix(), onApplicationPool(), dataSource::transactionConnection));
    }

    /** Locates the participant's own tables, creates or validates them, and returns the qualifier of their names. */
    private String prepareBranchTables(Schema schema) throws SQLException {
        boolean createsTables = schema == Schema.CREATE && !hasTables();
        String prefix = createsTables ? locator.locateOrClaim() : locator.locate();
        tablePrefix = prefix;
        schema.apply(pool.spares(), dialect, Schema.BRANCH_TABLES.withPrefix(prefix));
        return prefix;
    }

    /**
     * Returns local transactions on the application's pool. Their work can wait for the application's locks, and so
     * must not occupy the spare connections of the SDK's pool, which recovery needs.
     */
    private LocalTransactions onApplicationPool() {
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
        schema.apply(pool.spares(), dialect, tables.withPrefix(tablePrefix()));
    }

    @Override
    public void close() {
        pool.close();
    }
}
