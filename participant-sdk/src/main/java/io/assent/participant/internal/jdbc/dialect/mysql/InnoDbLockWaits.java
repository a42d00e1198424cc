package io.assent.participant.internal.jdbc.dialect.mysql;

import io.assent.participant.internal.jdbc.dialect.BlockedSession;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the row lock waits of MariaDB and MySQL.
 *
 * <p>A session is named by its connection ID. A <em>detached</em> transaction is an XA transaction that is prepared and
 * no longer has a connection. Every detached transaction has the connection ID 0, so it is named {@code trx-} followed
 * by InnoDB's transaction ID instead.
 */
enum InnoDbLockWaits implements LockWaits {
    MARIADB("information_schema.innodb_lock_waits", "trx_id", "Run GRANT PROCESS ON *.* TO <user>."),
    MYSQL(
            "performance_schema.data_lock_waits",
            "engine_transaction_id",
            "Run GRANT PROCESS ON *.* TO <user> and GRANT SELECT ON performance_schema.* TO <user>.");

    /**
     * Selects each waiter and its blocker. {@code innodb_trx} is a cache that is not refreshed while it is read
     * frequently, so it can show a wait that has ended. The process list is current, so the query uses it to exclude a
     * wait that began before the session's current statement.
     */
    private static final String WAITS = """
            SELECT waiter.trx_mysql_thread_id,
                IF(holder.trx_mysql_thread_id = 0, CONCAT('trx-', holder.trx_id), holder.trx_mysql_thread_id)
            FROM {table} waits
            JOIN information_schema.innodb_trx waiter ON waiter.trx_id = waits.requesting_{id}
            JOIN information_schema.innodb_trx holder ON holder.trx_id = waits.blocking_{id}
            JOIN information_schema.processlist process ON process.id = waiter.trx_mysql_thread_id
            WHERE process.command <> 'Sleep' AND waiter.trx_wait_started
                >= CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM') - INTERVAL (process.time + 1) SECOND""";

    /** Selects each transaction that has locked a row of {@code assent_branch}, and the key of that row. */
    private static final String BRANCH_ROW_LOCKS = """
            SELECT CONCAT('trx-', engine_transaction_id), lock_data FROM performance_schema.data_locks
            WHERE object_name = 'assent_branch' AND lock_mode = 'X,REC_NOT_GAP' AND lock_status = 'GRANTED'
                AND lock_data IS NOT NULL""";

    private static final int MAX_PREPARED = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(InnoDbLockWaits.class);

    private record RowLock(String holder, String key) {}

    private final String query;
    private final String remedy;

    /**
     * Creates the reader for one engine.
     *
     * @param table the engine's table of lock waits
     * @param id the name of its columns for a transaction ID, after {@code requesting_} or {@code blocking_}
     * @param remedy tells an administrator how to permit the query
     */
    InnoDbLockWaits(String table, String id, String remedy) {
        this.query = WAITS.replace("{table}", table).replace("{id}", id);
        this.remedy = remedy;
    }

    @Override
    public void checkServer(Connection connection) throws SQLException {
        if (this == MYSQL && Sql.number(connection, "SELECT @@GLOBAL.performance_schema") == 0) {
            LOG.warn("MySQL shows no lock waits while performance_schema is OFF, so a deadlock between services lasts"
                    + " until a timeout. Set performance_schema=ON and restart the server, or accept this with"
                    + " assent.participant.poll-lock-waits=false.");
        }
    }

    @Override
    public List<BlockedSession> read(Connection connection, BranchResource database, DatabaseTraits traits)
            throws SQLException {
        List<BlockedSession> pairs = LockWaits.query(connection, query);
        if (!canIdentifyDetached() || pairs.stream().noneMatch(InnoDbLockWaits::hasDetachedBlocker)) {
            return pairs;
        }
        Map<String, TransactionId> detached = identifyDetached(connection, database, traits);
        return pairs.stream()
                .map(pair -> new BlockedSession(pair.waiter(), pair.blocker(), detached.get(pair.blocker())))
                .toList();
    }

    /** {@link #identifyDetached} reads {@code performance_schema.data_locks}, which MariaDB lacks. */
    private boolean canIdentifyDetached() {
        return this == MYSQL;
    }

    private static boolean hasDetachedBlocker(BlockedSession pair) {
        return pair.blocker().startsWith("trx-");
    }

    /**
     * Maps the names of detached transactions to the IDs of their distributed transactions. MySQL does not show the XID
     * of a lock's holder. However, each branch has locked its own row in {@code assent_branch}, and the key of that row
     * contains the distributed transaction's ID.
     */
    private static Map<String, TransactionId> identifyDetached(
            Connection connection, BranchResource database, DatabaseTraits traits) throws SQLException {
        List<String> ids = database.prepared().stream()
                .limit(MAX_PREPARED)
                .map(TransactionId::toString)
                .toList();
        revealRowLocks(connection, traits, ids);
        List<RowLock> locks = Sql.rows(
                connection, MAX_PREPARED, row -> new RowLock(row.getString(1), row.getString(2)), BRANCH_ROW_LOCKS);
        Map<String, TransactionId> detached = new HashMap<>();
        for (RowLock lock : locks) {
            ids.stream()
                    .filter(lock.key()::contains)
                    .forEach(id -> detached.put(lock.holder(), TransactionId.parse(id)));
        }
        return detached;
    }

    /**
     * Tries to lock the branches' rows, because MySQL lists the lock on an inserted row only after another transaction
     * has tried to lock that row. The {@code NULL} keeps the query valid if there are no IDs.
     */
    private static void revealRowLocks(Connection connection, DatabaseTraits traits, List<String> ids)
            throws SQLException {
        Sql.column(
                connection,
                0,
                "SELECT 1 FROM " + traits.tablePrefix() + "assent_branch WHERE transaction_id IN (NULL"
                        + ", ?".repeat(ids.size()) + ") FOR SHARE SKIP LOCKED",
                ids.toArray(String[]::new));
    }

    @Override
    public String sessionOf(Connection connection) throws SQLException {
        return Long.toString(Sql.number(connection, "SELECT CONNECTION_ID()"));
    }

    @Override
    public String remedy() {
        return remedy;
    }
}
