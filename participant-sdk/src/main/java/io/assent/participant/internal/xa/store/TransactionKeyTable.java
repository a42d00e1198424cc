package io.assent.participant.internal.xa.store;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.state.KeyTable;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LookupRequest;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessResourceFailureException;

/**
 * The table {@code assent_key}. Spring services, and the clients through their resolver, share its format.
 *
 * <p>The statements outside a branch run on the SDK's own pool. The calling thread may already hold a connection of the
 * application's pool, and could wait forever for a second one. This class is thread-safe.
 */
public final class TransactionKeyTable implements KeyTable {

    private static final String IN_BRANCH = "C";
    private static final String OUTSIDE = "P";
    private static final String SAME_TRANSACTION = " WHERE key_hash = ? AND transaction_id = ?";
    private static final int DELETE_BATCH_SIZE = 500;
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

    private final String participant;
    private final ParticipantTables database;
    private final Schema schema;
    private final CoordinatorClient coordinators;
    private final Dialect dialect;
    private final LocalTransactions transactions;
    private final String table;
    private volatile boolean setUp;

    public TransactionKeyTable(
            String participant, ParticipantTables database, Schema schema, CoordinatorClient coordinators) {
        this.participant = participant;
        this.database = database;
        this.schema = schema;
        this.coordinators = coordinators;
        this.dialect = database.dialect();
        this.transactions = new LocalTransactions(database.spares(), dialect);
        this.table = database.traits().tablePrefix() + "assent_key";
    }

    /**
     * Creates or validates the table, unless an earlier call has done so.
     *
     * @throws StartupRefusedException if it is missing and cannot be created
     */
    public synchronized void setUp() {
        if (setUp) {
            return;
        }
        try {
            schema.apply(
                    database.spares(),
                    dialect,
                    Schema.KEY_TABLES.withPrefix(database.traits().tablePrefix()));
        } catch (SQLException e) {
            throw failure(e);
        }
        setUp = true;
    }

    /** Returns whether this instance has begun to use the table. */
    public boolean isSetUp() {
        return setUp;
    }

    @Override
    public Optional<Found> find(String key) {
        String query = "SELECT key_hash, operation_hash, transaction_id, result_json, key_state FROM " + table
                + " WHERE key_hash = ?";
        try {
            if (!setUp) {
                setUp(); // A template declares no key at startup.
            }
            return transactions
                    .read(connection -> Sql.rows(connection, 0, TransactionKeyTable::read, query, key))
                    .stream()
                    .findFirst();
        } catch (StartupRefusedException e) {
            throw new DataAccessResourceFailureException(e.getMessage() + " " + e.action(), e);
        } catch (SQLException e) {
            throw failure(e);
        }
    }

    private static Found read(ResultSet row) throws SQLException {
        return new Found(
                new Row(row.getString(1), row.getString(2), TransactionId.parse(row.getString(3)), row.getString(4)),
                IN_BRANCH.equals(row.getString(5)));
    }

    @Override
    public boolean insert(Row row, @Nullable Connection branch) {
        try {
            return branch == null
                    ? transactions.run(connection -> insert(connection, row, OUTSIDE))
                    : insert(branch, row, IN_BRANCH);
        } catch (SQLException e) {
            if (dialect.isDuplicateKey(e) || dialect.isLockTimeout(e)) {
                return false;
            }
            throw failure(e);
        }
    }

    private boolean insert(Connection connection, Row row, String state) throws SQLException {
        dialect.insert(
                connection,
                BranchTable.LOCK_TIMEOUT,
                "INSERT INTO " + table + " (key_hash, operation_hash, transaction_id, key_state, result_json)"
                        + " VALUES (?, ?, ?, ?, NULLIF(?, ''))",
                row.key(),
                row.operation(),
                row.transaction().toString(),
                state,
                Objects.requireNonNullElse(row.result(), ""));
        return true;
    }

    @Override
    public void delete(Row row) {
        try {
            deleteAll(List.of(new Entry(row.key(), row.transaction().toString())));
        } catch (SQLException e) {
            throw failure(e);
        }
    }

    @Override
    public boolean hasExpired(TransactionId transaction) {
        String id = transaction.toString();
        return horizonsOf(List.of(id)).stream()
                .anyMatch(horizon -> id.startsWith(incarnationOf(horizon)) && id.compareTo(horizon) <= 0);
    }

    /**
     * Deletes the rows of the transactions whose retention has ended (rule K4). It asks the coordinators for their
     * horizons, because a service that has no branches, or is idle, receives none.
     */
    public void deleteExpired() throws SQLException {
        List<String> oldest = oldestOfEachIncarnation();
        for (String horizon : oldest.isEmpty() ? List.<String>of() : horizonsOf(oldest)) {
            List<Entry> expired;
            do {
                expired = transactions.read(connection -> Sql.rows(
                        connection,
                        DELETE_BATCH_SIZE,
                        row -> new Entry(row.getString(1), row.getString(2)),
                        "SELECT key_hash, transaction_id FROM " + table
                                + " WHERE transaction_id > ? AND transaction_id <= ?",
                        incarnationOf(horizon),
                        horizon));
                deleteAll(expired);
            } while (expired.size() == DELETE_BATCH_SIZE);
        }
    }

    /** Returns one transaction of each incarnation of a group, with one index lookup for each. */
    private List<String> oldestOfEachIncarnation() throws SQLException {
        List<String> oldest = new ArrayList<>();
        for (String id = firstAfter("0"); id != null; id = firstAfter(incarnationOf(id) + "~")) {
            oldest.add(id);
        }
        return oldest;
    }

    private @Nullable String firstAfter(String bound) throws SQLException {
        String query =
                "SELECT transaction_id FROM " + table + " WHERE transaction_id > ? ORDER BY transaction_id LIMIT 1";
        return transactions
                .read(connection -> Sql.text(connection, query, bound))
                .orElse(null);
    }

    private List<String> horizonsOf(List<String> ids) {
        List<LookupRequest.Item> items =
                ids.stream().map(id -> new LookupRequest.Item(id, participant)).toList();
        return Objects.requireNonNullElse(
                coordinators.lookup(items, Deadline.in(LOOKUP_TIMEOUT)).horizons(), List.of());
    }

    private static String incarnationOf(String id) {
        return id.substring(0, TransactionId.INCARNATION_TEXT_LENGTH);
    }

    private record Entry(String key, String transaction) {}

    /** Deletes each row by its primary key. On MariaDB, a range delete would wait for the row of a prepared branch. */
    private void deleteAll(List<Entry> rows) throws SQLException {
        if (rows.isEmpty()) {
            return;
        }
        transactions.run(connection -> {
            try (PreparedStatement delete = connection.prepareStatement("DELETE FROM " + table + SAME_TRANSACTION)) {
                for (Entry row : rows) {
                    delete.setString(1, row.key());
                    delete.setString(2, row.transaction());
                    delete.addBatch();
                }
                return delete.executeBatch();
            }
        });
    }

    private static DataAccessResourceFailureException failure(SQLException cause) {
        return new DataAccessResourceFailureException("Failed to access the table assent_key", cause);
    }
}
