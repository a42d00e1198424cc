package io.assent.participant.internal.xa.engine;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.dialect.DurabilityProblem;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.pool.PoolSettings;
import io.assent.participant.internal.jdbc.pool.XaDataSourceFactory;
import io.assent.participant.internal.jdbc.pool.XaPool;
import io.assent.participant.internal.jdbc.sql.DruidFilters;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.xa.branch.WaitSource;
import io.assent.participant.internal.xa.resource.DatabaseWaits;
import io.assent.participant.internal.xa.resource.XaDatabase;
import io.assent.participant.internal.xa.store.BranchRecordStore;
import io.assent.participant.internal.xa.store.DatabaseLedger;
import io.assent.participant.internal.xa.store.ParticipantTables;
import io.assent.participant.internal.xa.store.TableLocator;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The database of a {@link ParticipantEngine}: its dialect, the participant's tables, and the pool for branches.
 *
 * <p>A host sets it up in two steps. The constructor checks the database and creates the pool. {@link #open} then
 * creates or validates the tables, and returns the parts that an engine is built from.
 */
public final class EngineDatabase implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EngineDatabase.class);

    /**
     * The participant's database settings.
     *
     * @param participant the participant ID
     * @param tableSchema the schema of the participant's tables, or null to look for them
     * @param connections how many branches may be live at once, or null to follow the application's pool
     * @param timeout the time limit of XA calls and of the SDK's own statements
     * @param pollLockWaits whether to read the database's lock waits
     * @param requireDurability whether to refuse a database that can lose acknowledged work
     * @param declaresOnlySteps whether the service declares saga steps and no branches
     */
    public record Settings(
            String participant,
            @Nullable String tableSchema,
            @Nullable Integer connections,
            Duration timeout,
            boolean pollLockWaits,
            boolean requireDurability,
            boolean declaresOnlySteps) {}

    /**
     * The database once its tables exist.
     *
     * @param resource its branches
     * @param ledger its records of the coordinator groups that it has worked with, and of their horizons
     * @param waits reports what its branches are waiting for, so that deadlocks can be detected
     * @param tables its records of branches
     */
    public record Opened(BranchResource resource, Ledger ledger, WaitSource waits, ParticipantTables tables) {}

    private final String participant;
    private final Dialect dialect;
    private final LockWaits locks;
    private final XaPool pool;
    private final TableLocator locator;
    private final @Nullable DurabilityProblem durabilityProblem;

    /** The qualifier of the participant's table names, once the database is open. */
    private volatile @Nullable String tablePrefix;

    /**
     * Checks the database, and creates the pool for branches.
     *
     * @param dataSource the host's own pool without any wrappers, whose settings the pool for branches follows
     * @param name the name of that pool, for messages
     * @param xaDataSource the host's own XA data source, or null to derive one from its pool
     * @throws StartupRefusedException if branches would not be safe or could not be opened
     */
    public EngineDatabase(DataSource dataSource, String name, @Nullable XADataSource xaDataSource, Settings settings)
            throws SQLException {
        this.participant = settings.participant();
        PoolSettings poolSettings = PoolSettings.of(dataSource);
        int connections = Objects.requireNonNullElse(settings.connections(), poolSettings.size());
        try (Connection connection = DruidFilters.bypass(dataSource.getConnection())) {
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

    public Dialect dialect() {
        return dialect;
    }

    /** Returns the pool for branches, which also has spare connections for the SDK's own statements. */
    public XaPool pool() {
        return pool;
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
     * Creates or validates the participant's tables.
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
        return new Opened(
                resource,
                ledger,
                new DatabaseWaits(resource, traits, locks),
                new ParticipantTables(pool.spares(), dialect, traits, records, ledger));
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
     * Creates or validates the tables of a feature, beside the participant's own.
     *
     * @throws StartupRefusedException if the tables are missing
     */
    public void setUpTables(Schema schema, Schema.Tables tables) throws SQLException {
        schema.apply(pool.spares(), dialect, tables.withPrefix(tablePrefix()));
    }

    @Override
    public void close() {
        pool.close();
    }
}
