package io.assent.participant.internal.jdbc.dialect.mysql;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.JdbcSessionSettings;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The base class of the MariaDB and MySQL dialects, which share InnoDB and the XA statements. */
abstract class AbstractMySqlDialect implements Dialect, BuiltInDialect {

    private static final int DUPLICATE_KEY = 1062;
    private static final int LOCK_TIMEOUT = 1205;
    static final int DEADLOCK = 1213;

    /** The SQL state of a statement that the state of the XA transaction does not allow (XAER_RMFAIL). */
    private static final String WRONG_XA_STATE = "XAE07";

    /** MariaDB may prefix its version with "5.5.5-" for old clients. */
    private static final Pattern VERSION = Pattern.compile("(?:5\\.5\\.5-)?(\\d+)\\.(\\d+)\\.(\\d+).*");

    private static final Logger LOG = LoggerFactory.getLogger(AbstractMySqlDialect.class);

    /**
     * Returns the server's version, and fails startup if it is older than the given one. This queries the server
     * instead of the JDBC metadata, because each engine's driver misreads the version of the other engine.
     */
    final String requireVersion(Connection connection, int major, int minor, int patch) throws SQLException {
        String version = Sql.text(connection, "SELECT VERSION()").orElse("");
        if (!isAtLeast(version, major, minor, patch)) {
            throw new StartupRefusedException(
                    "The SDK does not support this database version: " + version + ".", "Use " + versions() + ".");
        }
        return version;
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

    /** Warns about settings with which a crash of the database host can lose acknowledged prepares and commits. */
    static void checkDurability(Connection connection) throws SQLException {
        if (Sql.number(connection, "SELECT @@GLOBAL.innodb_flush_log_at_trx_commit") != 1) {
            LOG.warn("The database acknowledges prepared branches and commits before they are durable. Set"
                    + " innodb_flush_log_at_trx_commit=1.");
        }
        if (Sql.number(connection, "SELECT @@GLOBAL.log_bin") != 0
                && Sql.number(connection, "SELECT @@GLOBAL.sync_binlog") != 1) {
            LOG.warn("The database does not sync its binary log on every commit, so a crash may undo commits. Set"
                    + " sync_binlog=1.");
        }
    }

    /** Rounds up to whole seconds, and to at least one. */
    static long wholeSeconds(Duration duration) {
        return Math.max(1, duration.plusMillis(999).toSeconds());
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
