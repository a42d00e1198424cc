package io.assent.participant.internal.jdbc.dialect.mysql;

import io.assent.participant.BranchResource;
import io.assent.participant.internal.jdbc.dialect.BlockedSession;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the row lock waits of MariaDB and MySQL. A prepared transaction without a connection has session 0. */
enum InnoDbLockWaits implements LockWaits {
    MARIADB("information_schema.innodb_lock_waits", "trx_id", "Run GRANT PROCESS ON *.* TO <user>."),
    MYSQL(
            "performance_schema.data_lock_waits",
            "engine_transaction_id",
            "Run GRANT PROCESS ON *.* TO <user> and GRANT SELECT ON performance_schema.* TO <user>.");

    /**
     * The table of transactions is a cache, which frequent readers keep from being refreshed. The process list is
     * current, and excludes a wait that is older than its session's statement.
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

    private static final String BRANCH_ROWS = """
            SELECT CONCAT('trx-', engine_transaction_id), lock_data FROM performance_schema.data_locks
            WHERE object_name = 'assent_branch' AND lock_mode = 'X,REC_NOT_GAP' AND lock_status = 'GRANTED'
                AND lock_data IS NOT NULL""";

    private static final int MAX_PREPARED = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(InnoDbLockWaits.class);

    private final String query;
    private final String remedy;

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
        if (this == MARIADB || pairs.stream().noneMatch(pair -> pair.blocker().startsWith("trx-"))) {
            return pairs;
        }
        Map<String, TransactionId> prepared = identifyPrepared(connection, database, traits);
        return pairs.stream()
                .map(pair -> new BlockedSession(pair.waiter(), pair.blocker(), prepared.get(pair.blocker())))
                .toList();
    }

    /**
     * MySQL does not show a detached transaction's XID. It shows its lock on the branch's row once another has met it.
     */
    private static Map<String, TransactionId> identifyPrepared(
            Connection connection, BranchResource database, DatabaseTraits traits) throws SQLException {
        List<String> ids = database.prepared().stream()
                .limit(MAX_PREPARED)
                .map(TransactionId::toString)
                .toList();
        Sql.column(
                connection,
                0,
                "SELECT 1 FROM " + traits.tablePrefix() + "assent_branch WHERE transaction_id IN (NULL"
                        + ", ?".repeat(ids.size()) + ") FOR SHARE SKIP LOCKED",
                ids.toArray(String[]::new));
        Map<String, TransactionId> prepared = new HashMap<>();
        for (Map.Entry<String, String> lock :
                Sql.rows(connection, MAX_PREPARED, row -> Map.entry(row.getString(1), row.getString(2)), BRANCH_ROWS)) {
            ids.stream()
                    .filter(lock.getValue()::contains)
                    .forEach(id -> prepared.put(lock.getKey(), TransactionId.parse(id)));
        }
        return prepared;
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
