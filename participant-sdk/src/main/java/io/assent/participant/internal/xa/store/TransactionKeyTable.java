package io.assent.participant.internal.xa.store;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.PipelinedInsert;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.state.KeyTable;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LookupAnswer;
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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
    private static final String READ_ONLY_TRANSACTION = "25006";
    private static final int DELETE_BATCH_SIZE = 500;
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

    private final String participant;
    private final ParticipantTables database;
    private final Schema schema;
    private final CoordinatorClient coordinators;
    private final Dialect dialect;
    private final LocalTransactions transactions;
    private final String table;

    /** The incarnations in which a call has found an expired row since the last cleanup. */
    private final Set<String> pastRetention = ConcurrentHashMap.newKeySet();

    private volatile boolean forgetsOtherClusters;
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
            if (forgetsOtherClusters) {
                deleteUnknownIncarnations();
            }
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
            return (branch != null && insertInBranch(branch, row))
                    || transactions.run(connection -> insert(connection, "", row, OUTSIDE));
        } catch (SQLException e) {
            if (dialect.isDuplicateKey(e) || dialect.isLockTimeout(e)) {
                return false;
            }
            throw failure(e);
        }
    }

    /** Returns false if the application has made the branch read-only, which only PostgreSQL allows. */
    private boolean insertInBranch(Connection branch, Row row) throws SQLException {
        if (!(dialect instanceof PipelinedInsert)) {
            return insert(branch, "", row, IN_BRANCH);
        }
        try {
            return insert(branch, "SAVEPOINT assent_key; ", row, IN_BRANCH);
        } catch (SQLException e) {
            if (!READ_ONLY_TRANSACTION.equals(e.getSQLState())) {
                throw e;
            }
            Sql.execute(branch, "ROLLBACK TO SAVEPOINT assent_key");
            return false;
        }
    }

    private boolean insert(Connection connection, String before, Row row, String state) throws SQLException {
        dialect.insert(
                connection,
                BranchTable.LOCK_TIMEOUT,
                before + "INSERT INTO " + table + " (key_hash, operation_hash, transaction_id, key_state, result_json)"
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
        boolean hasExpired = lookUp(List.of(probeOf(id))).horizons().stream()
                .anyMatch(horizon -> id.startsWith(incarnationOf(horizon)) && id.compareTo(horizon) <= 0);
        if (hasExpired) {
            pastRetention.add(incarnationOf(id));
        }
        return hasExpired;
    }

    /**
     * Deletes the rows of the transactions whose retention has ended (rule K4). It asks the coordinators for their
     * horizons, because a service that has no branches, or is idle, receives none.
     *
     * <p>No horizon passes the transactions from before a restore of the coordinators. They are older than any of their
     * group's current incarnation, and so expire with the first of those.
     */
    public void deleteExpired() throws SQLException {
        List<String> oldest = oldestOfEachIncarnation();
        List<String> probes = oldest.stream().map(TransactionKeyTable::probeOf).toList();
        for (String horizon :
                probes.isEmpty() ? List.<String>of() : lookUp(probes).horizons()) {
            String current = incarnationOf(horizon);
            boolean hasDeleted = deleteUpTo(horizon);
            if (pastRetention.remove(current) || hasDeleted) {
                for (String id : oldest) {
                    if (groupOf(id) == groupOf(horizon) && !id.startsWith(current)) {
                        deleteIncarnationOf(id);
                    }
                }
            }
        }
    }

    /**
     * Makes {@link #setUp} delete the keys of other clusters. Each run of a test has a new coordinator, but may have the
     * database and the keys of an earlier run.
     */
    public void forgetOtherClusters() {
        forgetsOtherClusters = true;
    }

    private void deleteUnknownIncarnations() throws SQLException {
        List<String> oldest = oldestOfEachIncarnation();
        for (LookupAnswer.Item item :
                oldest.isEmpty() ? List.<LookupAnswer.Item>of() : lookUp(oldest).outcomes()) {
            if (item.outcome().equals("EXPIRED")) {
                deleteIncarnationOf(item.transaction());
            }
        }
    }

    private void deleteIncarnationOf(String id) throws SQLException {
        deleteUpTo(incarnationOf(id) + "~");
    }

    /** Deletes the rows of the bound's incarnation up to that bound, and returns whether there were any. */
    private boolean deleteUpTo(String bound) throws SQLException {
        String query =
                "SELECT key_hash, transaction_id FROM " + table + " WHERE transaction_id > ? AND transaction_id <= ?";
        boolean hasDeleted = false;
        List<Entry> expired;
        do {
            expired = transactions.read(connection -> Sql.rows(
                    connection,
                    DELETE_BATCH_SIZE,
                    row -> new Entry(row.getString(1), row.getString(2)),
                    query,
                    incarnationOf(bound),
                    bound));
            deleteAll(expired);
            hasDeleted |= !expired.isEmpty();
        } while (expired.size() == DELETE_BATCH_SIZE);
        return hasDeleted;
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

    private LookupAnswer lookUp(List<String> ids) {
        List<LookupRequest.Item> items =
                ids.stream().map(id -> new LookupRequest.Item(id, participant)).toList();
        return coordinators.lookup(items, Deadline.in(LOOKUP_TIMEOUT));
    }

    /** Also accepts a horizon, which cannot be parsed as an ID. */
    private static int groupOf(String id) {
        return TransactionId.parse(probeOf(id)).group();
    }

    /**
     * Returns a well-formed ID of the same incarnation that no transaction has, with which to ask for the horizon. The
     * coordinators would take the repeated lookup of a real, expired ID for that of a prepared branch.
     */
    private static String probeOf(String id) {
        return incarnationOf(id) + "0".repeat(TransactionId.TEXT_LENGTH - TransactionId.INCARNATION_TEXT_LENGTH);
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
