package io.assent.participant.internal.jdbc.dialect.postgresql;

import io.assent.participant.internal.jdbc.dialect.BlockedSession;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;

/** Reads PostgreSQL's lock waits, which needs no privilege. A prepared transaction appears there as process 0. */
final class PostgresLockWaits implements LockWaits {

    /** The process ID that {@code pg_blocking_pids} returns for any prepared transaction. */
    private static final String PREPARED_PROCESS = "0";

    /** Selects each waiting process and its blocker. */
    private static final String SESSIONS = "SELECT pid, unnest(pg_blocking_pids(pid)) FROM pg_locks WHERE NOT granted";

    /**
     * Selects each process that waits for a prepared transaction, and the name of that transaction. {@code held} is the
     * lock that blocks the process. {@code own} is the lock that the holder of {@code held} has on its own transaction
     * ID, which leads to the name in {@code pg_prepared_xacts}.
     */
    private static final String PREPARED = """
            WITH locks AS MATERIALIZED (
                SELECT pid, granted, virtualtransaction, transactionid,
                    (locktype, database, relation, page, tuple, transactionid, classid, objid, objsubid)::text AS target
                FROM pg_locks WHERE pid IS NULL OR NOT granted)
            SELECT DISTINCT waiter.pid, prepared.gid
            FROM locks waiter
            JOIN locks held ON held.granted AND held.target = waiter.target
            JOIN locks own ON own.granted AND own.virtualtransaction = held.virtualtransaction
            JOIN pg_prepared_xacts prepared ON prepared.transaction = own.transactionid
            WHERE NOT waiter.granted AND 0 = ANY (pg_blocking_pids(waiter.pid))""";

    @Override
    public List<BlockedSession> read(Connection connection, BranchResource database, DatabaseTraits traits)
            throws SQLException {
        List<BlockedSession> pairs = new ArrayList<>(LockWaits.query(connection, SESSIONS));
        boolean waitsForPrepared = pairs.removeIf(pair -> pair.blocker().equals(PREPARED_PROCESS));
        if (waitsForPrepared) {
            // Process 0 does not identify the blocker, so these waits are read again with the transaction's name.
            for (BlockedSession pair : LockWaits.query(connection, PREPARED)) {
                TransactionId prepared = PostgresXid.parse(pair.blocker())
                        .map(xid -> TransactionId.ofBytes(xid.getGlobalTransactionId()))
                        .orElse(null);
                pairs.add(new BlockedSession(pair.waiter(), PREPARED_PROCESS, prepared));
            }
        }
        return pairs;
    }

    /**
     * Cancels the session's lock wait with two queries. The first reads the ID of the waiting transaction, and the
     * second cancels only that transaction, because the session's process may serve another one by then.
     */
    @Override
    public void cancel(DataSource spares, String session, BooleanSupplier stillRunning) throws SQLException {
        String waiting = " FROM pg_locks WHERE NOT granted AND pid = ?::int";
        try (Connection connection = spares.getConnection()) {
            Optional<String> transaction = Sql.text(connection, "SELECT virtualtransaction" + waiting, session);
            if (transaction.isPresent() && stillRunning.getAsBoolean()) {
                Sql.execute(
                        connection,
                        "SELECT pg_cancel_backend(pid)" + waiting + " AND virtualtransaction = ?",
                        session,
                        transaction.get());
            }
        }
    }
}
