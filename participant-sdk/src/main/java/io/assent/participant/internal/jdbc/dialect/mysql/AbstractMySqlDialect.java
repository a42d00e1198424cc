package io.assent.participant.internal.jdbc.dialect.mysql;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DurabilityProblem;
import io.assent.participant.internal.jdbc.dialect.JdbcSessionSettings;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The base class of the MariaDB and MySQL dialects, which share InnoDB and the XA statements. */
abstract class AbstractMySqlDialect implements Dialect, BuiltInDialect {

    private static final int DUPLICATE_KEY = 1062;
    private static final int LOCK_TIMEOUT = 1205;
    static final int DEADLOCK = 1213;

    /** The SQL state of a statement that the state of the XA transaction does not allow (XAER_RMFAIL). */
    private static final String WRONG_XA_STATE = "XAE07";

    /** MariaDB may prefix its version with "5.5.5-" for old clients. */
    private static final Pattern VERSION = Pattern.compile("(?:5\\.5\\.5-)?(\\d+)\\.(\\d+)\\.(\\d+).*");

    /** Unlike {@code SELECT @@name}, this query also works on a server that lacks some of the variables. */
    private static final String VARIABLES = """
            SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'innodb_flush_log_at_trx_commit', 'log_bin',
                'sync_binlog', 'binlog_storage_engine', 'rpl_semi_sync_master_enabled',
                'rpl_semi_sync_master_wait_point')""";

    /**
     * Fails startup if the server's version is older than the given one. This queries the server
     * instead of the JDBC metadata, because each engine's driver misreads the version of the other engine.
     */
    final void requireVersion(Connection connection, int major, int minor, int patch) throws SQLException {
        String version = Sql.text(connection, "SELECT VERSION()").orElse("");
        if (!isAtLeast(version, major, minor, patch)) {
            throw new StartupRefusedException(
                    "The SDK does not support this database version: " + version + ".", "Use " + versions() + ".");
        }
    }

    /** Returns whether the server's version string denotes the given version or a later one. */
    static boolean isAtLeast(String version, int... minimum) {
        Matcher numbers = VERSION.matcher(version);
        if (!numbers.matches()) {
            return false;
        }
        int[] actual = IntStream.rangeClosed(1, minimum.length)
                .map(group -> Integer.parseInt(numbers.group(group)))
                .toArray();
        return Arrays.compare(actual, minimum) >= 0;
    }

    @Override
    public final Optional<DurabilityProblem> findDurabilityProblem(Connection connection, boolean preparesBranches)
            throws SQLException {
        Map<String, String> variables = new HashMap<>();
        Sql.rows(connection, 0, row -> Map.entry(row.getString(1), String.valueOf(row.getString(2))), VARIABLES)
                .forEach(variable -> variables.put(variable.getKey(), variable.getValue()));
        return findDurabilityProblem(variables, preparesBranches);
    }

    /** Judges the server's global variables, of which each engine and version has only some. */
    final Optional<DurabilityProblem> findDurabilityProblem(Map<String, String> variables, boolean preparesBranches) {
        String flush = variables.getOrDefault("innodb_flush_log_at_trx_commit", "1");
        if (flush.equals("0") || flush.equals("2")) {
            return Optional.of(new DurabilityProblem(
                    "With innodb_flush_log_at_trx_commit=" + flush
                            + ", a crash of the database can lose its part of a committed transaction.",
                    "Set innodb_flush_log_at_trx_commit=1."));
        }
        // With the value 1, InnoDB does not sync a commit, but recovers it from the binary log. MariaDB syncs it with
        // the value 3, and also if InnoDB stores that log.
        boolean reliesOnBinaryLog = flush.equals("1")
                && "ON".equals(variables.get("log_bin"))
                && !"innodb".equalsIgnoreCase(variables.get("binlog_storage_engine"));
        String sync = variables.getOrDefault("sync_binlog", "1");
        if (reliesOnBinaryLog && !sync.equals("1")) {
            return Optional.of(new DurabilityProblem(
                    "With sync_binlog=" + sync
                            + ", a crash of the database can lose its part of a committed transaction.",
                    "Set sync_binlog=1."));
        }
        return preparesBranches ? findProblemOfPreparedBranches(variables) : Optional.empty();
    }

    /** Returns a problem of this engine that local transactions do not have. */
    abstract Optional<DurabilityProblem> findProblemOfPreparedBranches(Map<String, String> variables);

    /** Rounds up to whole seconds, and to at least one. */
    static long wholeSeconds(Duration duration) {
        return Math.max(1, duration.plusMillis(999).toSeconds());
    }

    @Override
    public final String currentMillis() {
        return "(TIMESTAMPDIFF(MICROSECOND, '1970-01-01 00:00:00', UTC_TIMESTAMP(3)) DIV 1000)";
    }

    @Override
    public final boolean isDuplicateKey(SQLException failure) {
        return failure.getErrorCode() == DUPLICATE_KEY;
    }

    @Override
    public final boolean isLockTimeout(SQLException failure) {
        return failure.getErrorCode() == LOCK_TIMEOUT || failure.getErrorCode() == DEADLOCK;
    }

    /**
     * Returns false, because INNODB_TRX, which shows the changes of a transaction, is refreshed only ten times per
     * second. The SDK does not need it to detect an implicit commit, because these engines reject a statement that
     * would commit a branch implicitly.
     */
    @Override
    public final boolean knowsUncommittedChanges() {
        return false;
    }

    /** Assumes that there are changes, because these engines {@linkplain #knowsUncommittedChanges cannot tell}. */
    @Override
    public final boolean hasUncommittedChanges(Connection connection) {
        return true;
    }

    /**
     * Returns true for all levels up to and including REPEATABLE READ, because InnoDB takes the snapshot at the first
     * query, not at a preceding INSERT.
     */
    @Override
    public final boolean seesLatest(int isolation) {
        return isolation <= Connection.TRANSACTION_REPEATABLE_READ;
    }

    /**
     * Returns traits whose {@code intactQuery}, which checks that a branch still has its row, is a locking read. A
     * plain read would take the branch's snapshot, and later units of work would not see the commits since then.
     */
    @Override
    public final DatabaseTraits inspect(Connection connection) throws SQLException {
        String database =
                Sql.text(connection, "SELECT COALESCE(DATABASE(), '')").orElse("");
        return new DatabaseTraits(
                DatabaseTraits.prefix(connection, database),
                /* intactQuery= */ row -> row + " FOR UPDATE",
                JdbcSessionSettings::new,
                /* commitsImplicitly= */ statement -> false);
    }

    @Override
    public final boolean lacksTable(Connection connection, String table) throws SQLException {
        int dot = table.lastIndexOf('.');
        String database = dot < 0 ? "" : unquote(table.substring(0, dot));
        return Sql.text(
                        connection,
                        "SELECT 1 FROM information_schema.tables"
                                + " WHERE table_schema = COALESCE(NULLIF(?, ''), DATABASE()) AND table_name = ?",
                        database,
                        table.substring(dot + 1))
                .isEmpty();
    }

    /** Reverses {@link Sql#quote}, whichever quote character the server uses. */
    private static String unquote(String identifier) {
        String quote = identifier.substring(0, 1);
        return identifier.substring(1, identifier.length() - 1).replace(quote + quote, quote);
    }

    @Override
    public final boolean takesSnapshotAfterLockingReads() {
        return true;
    }

    @Override
    public final boolean detectsDuplicatesByUpdate() {
        return true;
    }

    @Override
    public final boolean showsUnreplicatedWrites() {
        return true;
    }

    @Override
    public final boolean mayReconnect() {
        return true;
    }

    /**
     * Replaces the error for a statement that the branch's XA state does not allow, which these engines report as a
     * syntax error.
     */
    @Override
    public final SQLException explain(SQLException failure, @Nullable String firstError) {
        if (!WRONG_XA_STATE.equals(failure.getSQLState())) {
            return failure;
        }
        String problem = String.valueOf(failure.getMessage()).contains("ROLLBACK ONLY")
                ? "The database has rolled the branch back. Retry the whole distributed transaction. First error: "
                        + firstError
                : "A stored procedure or statement cannot start or end a transaction inside a branch. Remove"
                        + " its START TRANSACTION, COMMIT or DDL, or run it with propagation NOT_SUPPORTED.";
        return new SQLException(problem, failure.getSQLState(), failure.getErrorCode(), failure);
    }

    /**
     * Identifies the server by its host, port and start time. The start time is needed because a restarted server
     * reuses the numbers of sessions. The upper bits of {@code UUID_SHORT} are the server's ID and that time.
     */
    @Override
    public final String serverOf(Connection connection) throws SQLException {
        return Sql.text(connection, "SELECT CONCAT_WS(' ', @@hostname, @@port, UUID_SHORT() >> 24)")
                .orElseThrow();
    }
}
