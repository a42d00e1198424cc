package io.assent.participant.internal.jdbc.dialect.postgresql;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DurabilityProblem;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.dialect.PipelinedInsert;
import io.assent.participant.internal.jdbc.dialect.SchemaCatalog;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.sql.XAConnection;
import javax.transaction.xa.XAResource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.annotation.Isolation;

/** The dialect for PostgreSQL, where an error aborts a branch unless it is rolled back to a savepoint. */
final class PostgresDialect implements Dialect, BuiltInDialect, PipelinedInsert {

    private static final Logger LOG = LoggerFactory.getLogger(PostgresDialect.class);

    private static final int MIN_VERSION = 13;

    /** The condition that a commit waits neither for the disk nor for a standby. */
    private static final String COMMITS_ASYNCHRONOUSLY = "current_setting('synchronous_commit') = 'off'";

    /** The condition that the session receives no warnings, and so would miss that of a {@link StandbyWait}. */
    private static final String HIDES_WARNINGS = "current_setting('client_min_messages') = 'error'";

    /** Neon turns {@code fsync} off, because its storage service persists the log. */
    private static final String SKIPS_FSYNC =
            "SELECT 1 WHERE current_setting('fsync') = 'off' AND current_setting('neon.timeline_id', true) IS NULL";

    /** The condition that the current transaction has changed or locked a row, for which the server assigns an ID. */
    private static final String HAS_WRITTEN = "pg_current_xact_id_if_assigned() IS NOT NULL";

    private static final String DUPLICATE_KEY = "23505";

    /** The custom parameter that holds the session's own lock timeout during {@link #insert}. */
    private static final String SAVED_TIMEOUT = "'assent.lock_timeout'";

    /**
     * A custom parameter with two purposes. It holds the session's own lock timeout while {@link #insertAndFind}
     * inserts a branch's row into {@code assent_branch}. Afterwards it marks that row: the parameter keeps its value
     * unless it is rolled back together with the row, so a value proves that the row exists.
     */
    private static final String ROW_MARKER = "'assent.row'";

    /** The SQL states for a lock timeout, a deadlock, and the equivalent conflict at higher isolation levels. */
    private static final Set<String> LOCK_TIMEOUTS = Set.of("55P03", "40P01", "40001");

    /** The statements of {@link #commitSettings}, each with its semicolon, or an empty text. */
    private volatile String commitSettings = "";

    /** The role of the pool's connections, as an SQL literal. */
    private volatile @Nullable String poolRole;

    @Override
    public String name() {
        return "postgresql";
    }

    @Override
    public String versions() {
        return "PostgreSQL " + MIN_VERSION + " and later";
    }

    @Override
    public boolean isFor(DatabaseMetaData database) throws SQLException {
        return "PostgreSQL".equals(database.getDatabaseProductName());
    }

    @Override
    public void makeReady(Connection connection, int branches) throws SQLException {
        requireSupportedVersion(connection.getMetaData());
        requirePreparedTransactions(connection, branches);
        boolean asynchronous =
                Sql.text(connection, "SELECT 1 WHERE " + COMMITS_ASYNCHRONOUSLY).isPresent();
        boolean hidesWarnings =
                Sql.text(connection, "SELECT 1 WHERE " + HIDES_WARNINGS).isPresent();
        commitSettings = (asynchronous ? "SET LOCAL synchronous_commit TO on; " : "")
                + (hidesWarnings ? "SET LOCAL client_min_messages TO warning; " : "");
    }

    @Override
    public Optional<String> commitSettings() {
        return commitSettings.isEmpty() ? Optional.empty() : Optional.of(commitSettings);
    }

    /** Applies the {@link #commitSettings} to the whole session, because {@code COMMIT PREPARED} has no transaction. */
    @Override
    public void initialize(Connection connection) throws SQLException {
        Sql.execute(
                connection,
                "SELECT set_config('synchronous_commit', 'on', false) WHERE " + COMMITS_ASYNCHRONOUSLY
                        + "; SELECT set_config('client_min_messages', 'warning', false) WHERE " + HIDES_WARNINGS);
    }

    @Override
    public Optional<DurabilityProblem> findDurabilityProblem(Connection connection, boolean preparesBranches)
            throws SQLException {
        return Sql.text(connection, SKIPS_FSYNC)
                .map(found -> new DurabilityProblem(
                        "With fsync=off, a crash of the database's host can lose its part of a committed transaction.",
                        "Set fsync=on."));
    }

    private void requireSupportedVersion(DatabaseMetaData database) throws SQLException {
        if (database.getDatabaseMajorVersion() < MIN_VERSION) {
            throw new StartupRefusedException(
                    "The SDK does not support this database version: " + database.getDatabaseMajorVersion() + "."
                            + database.getDatabaseMinorVersion() + ".",
                    "Use " + versions() + ".");
        }
    }

    private static void requirePreparedTransactions(Connection connection, int branches) throws SQLException {
        long maxPrepared = Sql.number(connection, "SELECT current_setting('max_prepared_transactions')::int");
        if (maxPrepared < branches) {
            throw new StartupRefusedException(
                    "PostgreSQL allows " + maxPrepared
                            + " concurrent prepared transactions (max_prepared_transactions), but this"
                            + " instance may need " + branches + ".",
                    "Set max_prepared_transactions to the number of concurrent transactions, but at least " + branches
                            + " for each instance of the service, and restart the server. Alternatively, set"
                            + " assent.participant.connections to a smaller number. Change and restart any standbys"
                            + " first, because a standby with a lower value than its primary stops replaying."
                            + " On a managed service, use the provider's parameter settings.");
        }
    }

    @Override
    public Prepared prepared() {
        return Prepared.FREE;
    }

    /**
     * Limits the lock timeout, inserts, and restores the session's own timeout, all in one round trip. If the INSERT
     * fails, the timeout needs no restoring, because the limit ends with the failed transaction.
     */
    @Override
    public void insert(Connection connection, Duration timeout, String insert, String... values) throws SQLException {
        Sql.execute(
                connection,
                durably("SELECT " + limitLockWaits(timeout, SAVED_TIMEOUT) + "; " + insert + "; SELECT "
                        + restoreLockTimeout(SAVED_TIMEOUT)),
                values);
    }

    /**
     * Sends both statements in one round trip. To save the server a statement, the INSERT itself limits the lock
     * timeout in its WHERE clause, and restores it in its RETURNING clause. The query is a separate statement, because
     * the INSERT takes its snapshot before it waits for a lock on the key, and would miss what commits meanwhile.
     */
    @Override
    public boolean insertAndFind(
            Connection connection, Duration timeout, Sql.Bound insert, Sql.Bound query, Timing timing)
            throws SQLException {
        String limitedInsert = insert.text() + " WHERE " + limitLockWaits(timeout, ROW_MARKER) + " IS NOT NULL"
                + " RETURNING pg_backend_pid() || ' ' || pg_current_xact_id(), " + restoreLockTimeout(ROW_MARKER);
        String endOfTrial = timing == Timing.TRIAL ? "; ROLLBACK" : "";
        String statements = durably(limitedInsert + "; " + query.text() + endOfTrial);
        String[] values =
                Stream.concat(insert.values().stream(), query.values().stream()).toArray(String[]::new);
        List<Optional<String>> results = Sql.firstValues(connection, statements, values);
        // Two statements return rows: the INSERT always returns one, and the query may return none.
        if (results.size() != 2 || results.getFirst().isEmpty()) {
            throw new SQLException("The driver returned an incomplete result for: " + statements);
        }
        String returnedByInsert = results.getFirst().orElseThrow();
        Optional<String> foundByQuery = results.getLast();
        if (connection.isWrapperFor(XaSession.class)) {
            String[] processAndXid = returnedByInsert.split(" ", 2);
            recordIds(XaSession.of(connection), processAndXid[0], processAndXid[1], timing);
        }
        return foundByQuery.isPresent();
    }

    /**
     * Records in the session which server process and transaction have inserted the branch's row.
     *
     * @param process the server process, by which deadlock detection finds the branch's lock waits
     * @param xid PostgreSQL's own transaction ID, by which the prepare can check that the branch has lost no work
     */
    private static void recordIds(XaSession session, String process, String xid, Timing timing) {
        // A trial insert is rolled back, so the branch continues in a new transaction. Behind a pooler such as
        // PgBouncer, that transaction can have another server process.
        boolean isProcessOfBranch = timing != Timing.TRIAL;
        session.permit().setSession(process, isProcessOfBranch);
        if (timing == Timing.FIRST) {
            session.proveIntactBy(seesRowOf(xid));
        }
    }

    /**
     * Returns an SQL condition that shows that the branch's row is visible, without reading it. The given transaction
     * must have inserted the row with its first statement, so that no rollback to a savepoint can remove it. The row is
     * then visible while that transaction is still the current one, and in later transactions once it has committed.
     * Like the query from {@link #inspect}, the condition also requires that the current transaction has written.
     */
    private static String seesRowOf(String xid) {
        String isStillCurrent = "pg_current_xact_id_if_assigned() = '" + xid + "'";
        String hasCommitted = "pg_xact_status('" + xid + "') = 'committed'";
        return isStillCurrent + " OR (" + hasCommitted + " AND " + HAS_WRITTEN + ")";
    }

    /** Applies the {@link #commitSettings} to the transaction of these statements. */
    private String durably(String statements) {
        return commitSettings + statements;
    }

    /**
     * Returns an SQL expression that saves the lock timeout in a custom parameter and then changes it, both until the
     * transaction ends. To enforce that order, the {@code set_config} that saves is nested in the one that changes:
     * {@code set_config(...) IS NOT NULL} is always true, and serves as the outer call's argument {@code is_local}.
     */
    private static String limitLockWaits(Duration timeout, String savedIn) {
        return "set_config('lock_timeout', '" + timeout.toMillis() + "', set_config(" + savedIn
                + ", current_setting('lock_timeout'), true) IS NOT NULL)";
    }

    private static String restoreLockTimeout(String savedIn) {
        return "set_config('lock_timeout', current_setting(" + savedIn + "), true)";
    }

    @Override
    public String currentMillis() {
        return "CAST(EXTRACT(EPOCH FROM pg_catalog.statement_timestamp()) * 1000 AS BIGINT)";
    }

    @Override
    public boolean isDuplicateKey(SQLException failure) {
        return DUPLICATE_KEY.equals(failure.getSQLState());
    }

    @Override
    public boolean isLockTimeout(SQLException failure) {
        String state = failure.getSQLState();
        return state != null && LOCK_TIMEOUTS.contains(state);
    }

    @Override
    public boolean needsAutoCommitOff() {
        return true;
    }

    /** A locking read also counts as a change, because the server assigns a transaction id for both. */
    @Override
    public boolean hasUncommittedChanges(Connection connection) throws SQLException {
        return Sql.text(connection, "SELECT 1 WHERE " + HAS_WRITTEN).isPresent();
    }

    /**
     * Records the role of the pool's connections, and builds the query that checks that a branch has lost no work.
     *
     * <p>That query reads the branch's row only if {@link #ROW_MARKER} has been reset, because at SERIALIZABLE the read
     * would conflict with other branches. Like a prepare, it also restores the pool's role, so that a one-phase commit
     * does not leave the application's role on the connection.
     */
    @Override
    public DatabaseTraits inspect(Connection connection) throws SQLException {
        String role = Sql.text(connection, "SELECT quote_literal(current_setting('role'))")
                .orElseThrow();
        poolRole = role;
        String hasMarker = "current_setting(" + ROW_MARKER + ", true) <> ''";
        String restoresRole =
                "(current_setting('role') = " + role + " OR set_config('role', " + role + ", false) IS NOT NULL)";
        UnaryOperator<String> intactQuery = row -> "SELECT 1 WHERE (" + hasMarker + " OR EXISTS (" + row + ")) AND "
                + HAS_WRITTEN + " AND " + restoresRole;
        return new DatabaseTraits(
                /* tablePrefix= */ "",
                intactQuery,
                PostgresSessionSettings::new,
                /* commitsImplicitly= */ statement -> false);
    }

    @Override
    public SchemaCatalog schemaCatalog() {
        return new PostgresSchemaCatalog();
    }

    @Override
    public boolean lacksTable(Connection connection, String table) throws SQLException {
        return Sql.text(connection, "SELECT 1 WHERE to_regclass(?) IS NULL", table)
                .isPresent();
    }

    /**
     * Other sessions see a prepared transaction while it still waits for a synchronous standby. They see a commit that
     * the standby lacks if its wait is cancelled or the server restarts.
     */
    @Override
    public boolean showsUnreplicatedWrites() {
        return true;
    }

    @Override
    public void requireConfirmedCommit(Connection connection) throws SQLException {
        StandbyWait.requireCompleted(connection.getWarnings());
    }

    @Override
    public Isolation isolationAgainstLostUpdates() {
        return Isolation.REPEATABLE_READ;
    }

    @Override
    public boolean updatesByUpsert() {
        return true;
    }

    @Override
    public LockWaits lockWaits() {
        return new PostgresLockWaits();
    }

    /** Uses reflection, because the SDK does not depend on the driver. */
    @Override
    public void disconnect(Connection connection) throws SQLException {
        try {
            Class<?> driver = Class.forName("org.postgresql.PGConnection");
            driver.getMethod("cancelQuery").invoke(connection.unwrap(driver));
        } catch (ReflectiveOperationException | SQLException | RuntimeException e) {
            LOG.debug("Failed to cancel the statement of a connection", e);
        }
        BuiltInDialect.super.disconnect(connection);
    }

    /**
     * Bypasses the two proxies that the driver puts around an XA connection, because they serve only its own XA and
     * pool interfaces. An {@code XAConnection} of any other class may be an application's wrapper, so its connection is
     * returned unchanged.
     */
    @Override
    public Connection connectionOf(XAConnection session) throws SQLException {
        Connection handle = session.getConnection();
        return session.getClass().getName().equals("org.postgresql.xa.PGXAConnection")
                ? handle.unwrap(Connection.class)
                : handle;
    }

    @Override
    public XAResource resource(XAResource driver, Connection connection) {
        return new PostgresXaResource(driver, connection, () -> Objects.requireNonNull(poolRole));
    }
}
