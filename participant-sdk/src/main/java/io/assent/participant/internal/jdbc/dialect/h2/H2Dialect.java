package io.assent.participant.internal.jdbc.dialect.h2;

import io.assent.participant.DatabaseGuard;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DurabilityProblem;
import io.assent.participant.internal.jdbc.dialect.JdbcSessionSettings;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.annotation.Isolation;

/** The dialect for H2, embedded or in server mode. It supports only one instance of the service. */
final class H2Dialect implements Dialect, BuiltInDialect {

    private static final Logger LOG = LoggerFactory.getLogger(H2Dialect.class);

    private static final Pattern WRITE_DELAY_IN_URL =
            Pattern.compile(";\\s*WRITE_DELAY\\s*=\\s*0*[1-9]", Pattern.CASE_INSENSITIVE);

    private static final Pattern VERSIONS_WITH_PARTIAL_COMMITS = Pattern.compile("2\\.5\\.25[02]|2\\.6\\.260");

    private static final int DUPLICATE_KEY = 23505;
    private static final int LOCK_TIMEOUT = 50200;
    private static final int CONCURRENT_UPDATE = 90131;

    private final H2Guard guard = new H2Guard();

    @Override
    public String name() {
        return "h2";
    }

    @Override
    public String versions() {
        return "H2 2.4";
    }

    @Override
    public boolean isFor(DatabaseMetaData database) throws SQLException {
        return "H2".equals(database.getDatabaseProductName());
    }

    /** Disables the write delay, with which a killed process can lose an acknowledged commit. */
    @Override
    public void makeReady(Connection connection, int branches) throws SQLException {
        warnIfClosedOnExit(connection);
        try (Statement statement = connection.createStatement()) {
            statement.execute("SET WRITE_DELAY 0");
        } catch (SQLException e) {
            if (writeDelay(connection) != 0) {
                throw new StartupRefusedException(
                        "H2 acknowledges commits before they are durable, and the database user is not"
                                + " permitted to change that ("
                                + e.getMessage() + ").",
                        "Add ;WRITE_DELAY=0 to the database URL, or connect once as an administrator and run SET"
                                + " WRITE_DELAY 0.");
            }
        }
    }

    /** An in-memory database has no path. It loses everything with its process, so its version does not matter. */
    @Override
    public Optional<DurabilityProblem> findDurabilityProblem(Connection connection, boolean preparesBranches)
            throws SQLException {
        Matcher faulty =
                VERSIONS_WITH_PARTIAL_COMMITS.matcher(connection.getMetaData().getDatabaseProductVersion());
        if (!preparesBranches
                || !faulty.lookingAt()
                || Sql.number(connection, "SELECT CAST(DATABASE_PATH() IS NULL AS INTEGER)") != 0) {
            return Optional.empty();
        }
        return Optional.of(new DurabilityProblem(
                "H2 " + faulty.group() + " keeps only part of a branch if it is killed during the commit.",
                "Use H2 2.4.240, for example by setting the Maven property h2.version."));
    }

    private static long writeDelay(Connection connection) throws SQLException {
        return Sql.number(
                connection,
                "SELECT CAST(SETTING_VALUE AS INTEGER) FROM INFORMATION_SCHEMA.SETTINGS"
                        + " WHERE SETTING_NAME = 'WRITE_DELAY'");
    }

    /** Rejects a write delay in the URL, which H2 would reapply to the whole database with every new connection. */
    @Override
    public void checkUrl(String url) {
        if (WRITE_DELAY_IN_URL.matcher(url).find()) {
            throw new StartupRefusedException(
                    "The database URL sets WRITE_DELAY, which makes H2 acknowledge commits before they are durable.",
                    "Remove ;WRITE_DELAY=... from the URL, or set it to 0.");
        }
    }

    private static void warnIfClosedOnExit(Connection connection) throws SQLException {
        if (Sql.number(
                        connection,
                        "SELECT COUNT(*) FROM INFORMATION_SCHEMA.SETTINGS"
                                + " WHERE SETTING_NAME = 'DB_CLOSE_ON_EXIT' AND SETTING_VALUE = 'TRUE'")
                > 0) {
            LOG.warn("H2 closes this database as soon as the JVM begins to shut down, so prepared branches stay in"
                    + " doubt until the next startup. Add ;DB_CLOSE_ON_EXIT=FALSE to the database URL.");
        }
    }

    /** Closing a connection with a prepared branch rolls the branch back silently. */
    @Override
    public Prepared prepared() {
        return Prepared.LOST_WITH_CONNECTION;
    }

    @Override
    public DatabaseGuard guard() {
        return guard;
    }

    @Override
    public void insert(Connection connection, Duration timeout, String insert, String... values) throws SQLException {
        long previous = Sql.number(connection, "SELECT LOCK_TIMEOUT()");
        Sql.execute(connection, "SET LOCK_TIMEOUT " + timeout.toMillis());
        try {
            Sql.execute(connection, insert, values);
        } finally {
            // The timeout is restored after an error too, because the session then goes back to its pool.
            Sql.execute(connection, "SET LOCK_TIMEOUT " + previous);
        }
    }

    @Override
    public String currentMillis() {
        return "CAST(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000 AS BIGINT)";
    }

    @Override
    public boolean isDuplicateKey(SQLException failure) {
        return failure.getErrorCode() == DUPLICATE_KEY;
    }

    @Override
    public boolean isLockTimeout(SQLException failure) {
        return failure.getErrorCode() == LOCK_TIMEOUT || failure.getErrorCode() == CONCURRENT_UPDATE;
    }

    /**
     * Tests whether the session has a transaction ID, which H2 reports only while there are uncommitted changes. The
     * table {@code SESSIONS} has the same information, but a query of it fails if another session commits meanwhile.
     */
    @Override
    public boolean hasUncommittedChanges(Connection connection) throws SQLException {
        return Sql.number(connection, "SELECT CAST(TRANSACTION_ID() IS NOT NULL AS INTEGER)") != 0;
    }

    /**
     * Lists the prepared branches. H2 can also list <i>false entries</i>, which this method rolls back and omits.
     *
     * <p>H2 keeps its transactions in slots that it reuses. If it completes a branch after a restart, that branch's XID
     * stays in the slot. After the next crash, H2 lists whichever transaction was in flight in the same slot as
     * prepared, under the old XID. Committing that false entry would commit work that never voted. A false entry is
     * recognized by the row of its XID in {@code assent_branch}, which becomes visible only when the real branch has
     * ended.
     */
    @Override
    public List<Xid> listPrepared(XAResource resource, Predicate<Xid> wanted, Ended ended)
            throws XAException, SQLException {
        List<Xid> listed = Dialect.super.listPrepared(resource, wanted, ended);
        List<Xid> completed = new ArrayList<>();
        for (Xid branch : listed) {
            if (ended.isSeen(branch)) {
                completed.add(branch);
            }
        }
        if (completed.isEmpty()) {
            return listed;
        }
        rollBackIfStillListed(completed, resource, wanted, ended);
        for (Xid branch : completed) {
            listed.remove(branch);
        }
        return listed;
    }

    /**
     * Rolls back the false entries among the XIDs whose branches have ended. Such an XID can also be that of a real
     * branch which ended between the first listing and the check of its row. A second listing tells the two apart,
     * because it has only the false entries.
     */
    private void rollBackIfStillListed(List<Xid> completed, XAResource resource, Predicate<Xid> wanted, Ended ended)
            throws XAException, SQLException {
        List<Xid> stillListed = Dialect.super.listPrepared(resource, wanted, ended);
        for (Xid branch : completed) {
            if (stillListed.stream().anyMatch(still -> isSame(still, branch))) {
                LOG.warn(
                        "Rolling back unprepared changes that H2 lists under the XID of a completed branch: {}",
                        branch);
                resource.rollback(branch);
                // H2 rolls back only what the connection has listed since its last rollback, so list again.
                Dialect.super.listPrepared(resource, wanted, ended);
            }
        }
    }

    private static boolean isSame(Xid one, Xid other) {
        return one.getFormatId() == other.getFormatId()
                && Arrays.equals(one.getGlobalTransactionId(), other.getGlobalTransactionId())
                && Arrays.equals(one.getBranchQualifier(), other.getBranchQualifier());
    }

    /**
     * Disables the reuse of query results until the database is closed. The commit of a recovered branch does not mark
     * its tables as modified, so a connection that repeats a query would not see the branch's changes.
     */
    @Override
    public void beforeRecovery(Connection connection) throws SQLException {
        Sql.execute(connection, "SET OPTIMIZE_REUSE_RESULTS 0");
    }

    /**
     * Calls {@code recover} first, because on a new connection H2 ignores the rollback of a branch that the connection
     * has not listed.
     */
    @Override
    public void rollBackPrepared(XAResource resource, Xid branch) throws XAException {
        if (Arrays.stream(resource.recover(XAResource.TMSTARTRSCAN | XAResource.TMENDRSCAN))
                .anyMatch(listed -> isSame(listed, branch))) {
            resource.rollback(branch);
        }
    }

    @Override
    public DatabaseTraits inspect(Connection connection) throws SQLException {
        return new DatabaseTraits(
                DatabaseTraits.prefix(connection, connection.getSchema()),
                /* intactQuery= */ null,
                JdbcSessionSettings::new,
                H2Statements::mayCommit);
    }

    @Override
    public Isolation isolationAgainstLostUpdates() {
        return Isolation.REPEATABLE_READ;
    }

    @Override
    public void disconnect(Connection connection) throws SQLException {
        H2Sessions.close(connection, guard);
    }

    @Override
    public LockWaits lockWaits() {
        return new H2LockWaits();
    }
}
