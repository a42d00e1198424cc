package io.assent.participant.internal.xa.store;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.Ledger;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Ledger} that is stored in the key-value table {@code assent_meta} and cached in memory. It has these
 * entries:
 *
 * <ul>
 *   <li>{@code participant}: the ID of the only participant that may use the SDK's tables. The tables are <i>bound</i>
 *       to that participant.
 *   <li>{@code database-id}: a random value that distinguishes this database from others.
 *   <li>{@code incarnation:<incarnation>}: one entry for each known <i>incarnation</i>, which is the random identifier
 *       of a group of the participant's own coordinators. Each transaction ID starts with one.
 *   <li>{@code horizon:<incarnation>}: the transaction ID up to which that group has forgotten its transactions.
 *   <li>{@code late-commit:<transaction>}: the ID of a transaction whose late commit has not been reported yet.
 *   <li>{@code replica-marker}: a random value by which {@link ReplicaDetector} recognizes a replica.
 * </ul>
 *
 * <p>Other features can add entries. The static methods use the caller's connection, which may belong to a branch or
 * lead to another database. This class is thread-safe.
 */
public final class DatabaseLedger implements Ledger {

    static final String REPLICA_MARKER = "replica-marker";

    private static final String PARTICIPANT = "participant";
    private static final String DATABASE_ID = "database-id";
    private static final String INCARNATION = "incarnation:";
    private static final String HORIZON = "horizon:";
    private static final String LATE_COMMIT = "late-commit:";

    private static final int ALL_ROWS = 0;

    /** The SQL states for a lost connection, a conflict, a lack of resources, a cancellation and a timeout. */
    private static final Pattern TRANSIENT_STATES = Pattern.compile("08|25|40|5[3578]|70|HYT");

    private static final Pattern ID_TEXT = Pattern.compile("[0-9a-v]{" + TransactionId.TEXT_LENGTH + "}");

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseLedger.class);

    private final String participant;
    private final LocalTransactions transactions;
    private final Dialect dialect;
    private final String table;
    private final String select;
    private final Set<String> incarnations = ConcurrentHashMap.newKeySet();
    private final Map<String, String> horizons = new ConcurrentHashMap<>();
    private final Set<TransactionId> lateCommits = ConcurrentHashMap.newKeySet();
    private volatile String databaseId = "";

    /** Creates a ledger that is empty until {@link #open} is called. */
    public DatabaseLedger(String participant, DataSource dataSource, Dialect dialect, DatabaseTraits traits) {
        this.table = traits.tablePrefix() + "assent_meta";
        this.select = "SELECT meta_value FROM " + table + " WHERE meta_key = ?";
        this.participant = participant;
        this.transactions = new LocalTransactions(dataSource, dialect);
        this.dialect = dialect;
    }

    /** Records the participant as the owner of the tables that the caller has just created on this connection. */
    static void bind(Connection connection, String prefix, String participant) throws SQLException {
        Sql.execute(connection, insertInto(prefix + "assent_meta"), PARTICIPANT, participant);
    }

    private static String insertInto(String table) {
        return "INSERT INTO " + table + " (meta_key, meta_value) VALUES (?, ?)";
    }

    /**
     * Returns the participant to which the tables with this prefix are bound, or empty if they are missing or unbound.
     */
    static Optional<String> participantOf(Connection connection, String prefix) throws SQLException {
        return valueOf(connection, prefix, PARTICIPANT);
    }

    /** Returns the value of an entry in the table with this prefix, or empty if the table or the entry is missing. */
    static Optional<String> valueOf(Connection connection, String prefix, String key) throws SQLException {
        // Without a savepoint, a missing table would end the connection's transaction on PostgreSQL.
        boolean canUseSavepoint =
                !connection.getAutoCommit() && connection.getMetaData().supportsSavepoints();
        Savepoint before = canUseSavepoint ? connection.setSavepoint() : null;
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT meta_value FROM " + prefix + "assent_meta WHERE meta_key = '" + key + "'")) {
            return row.next() ? Optional.of(row.getString(1)) : Optional.empty();
        } catch (SQLException e) {
            if (before != null && !connection.isClosed()) {
                connection.rollback(before);
            }
            // Databases report a missing table with different SQL states, so every failure that is not transient counts
            // as a missing table.
            if (isTransient(e)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private static boolean isTransient(SQLException failure) {
        String state = failure.getSQLState();
        return state != null && TRANSIENT_STATES.matcher(state).lookingAt();
    }

    /**
     * Loads the stored state, and binds the database to the participant if it is not yet bound.
     *
     * @throws StartupRefusedException if the database belongs to another participant
     */
    public void open() throws SQLException {
        incarnations.addAll(readAll(INCARNATION));
        readAll(HORIZON).forEach(horizon -> horizons.put(incarnationOf(horizon), horizon));
        String bound = computeIfAbsent(PARTICIPANT, () -> participant);
        if (!participant.equals(bound)) {
            throw new StartupRefusedException(
                    "The database belongs to participant \"" + bound + "\", not to \"" + participant
                            + "\". A participant ID cannot be changed after the first start.",
                    "If this is another service, create a schema (on MySQL and MariaDB, a database)"
                            + " for its assent_ tables, and name it in assent.participant.table-schema. For a"
                            + " resolver on MySQL or MariaDB, name it in the URLs of the resolver and its"
                            + " service instead. If it is the same service, set assent.participant.id="
                            + bound + ".");
        }
        databaseId =
                computeIfAbsent(DATABASE_ID, () -> UUID.randomUUID().toString().substring(0, 8));
    }

    @Override
    public String databaseId() {
        return databaseId;
    }

    /**
     * Returns the value of an entry, and inserts the initial value if the entry is missing. If another instance inserts
     * the entry first, its value is returned.
     */
    public String computeIfAbsent(String key, Supplier<String> initial) throws SQLException {
        Optional<String> stored = get(key);
        if (stored.isPresent()) {
            return stored.get();
        }
        String value = initial.get();
        return insert(key, value) ? value : get(key).orElse("");
    }

    /** Ensures that the entry exists. An existing one keeps its value. */
    private void insertIfAbsent(String key, String value) throws SQLException {
        computeIfAbsent(key, () -> value);
    }

    /** Replaces the replica marker with a random value, which no earlier copy of the database has. */
    void renewReplicaMarker() throws SQLException {
        String marker = UUID.randomUUID().toString();
        insertIfAbsent(REPLICA_MARKER, marker);
        String update = "UPDATE " + table + " SET meta_value = ? WHERE meta_key = ?";
        transactions.run(connection -> Sql.execute(connection, update, marker, REPLICA_MARKER));
    }

    Optional<String> get(String key) throws SQLException {
        return transactions.run(connection -> Sql.text(connection, select, key));
    }

    private List<String> readAll(String keyPrefix) throws SQLException {
        String query = "SELECT meta_value FROM " + table + " WHERE meta_key LIKE ?";
        return transactions.run(connection -> Sql.column(connection, ALL_ROWS, query, keyPrefix + "%"));
    }

    /**
     * Returns whether the transaction is at or below a horizon that is visible to the connection, whichever instance
     * stored it. A horizon is always stored before the rows at or below it are deleted.
     */
    static boolean isBelowHorizon(Connection connection, DatabaseTraits traits, TransactionId transaction)
            throws SQLException {
        Sql.Bound query = horizonQuery(traits, transaction);
        return Sql.text(connection, query.text(), query.valueArray()).isPresent();
    }

    /** Returns the query that finds a row if the transaction is at or below a stored horizon. */
    static Sql.Bound horizonQuery(DatabaseTraits traits, TransactionId transaction) {
        return new Sql.Bound(
                "SELECT meta_value FROM " + traits.tablePrefix() + "assent_meta WHERE meta_key = ? AND meta_value >= ?",
                List.of(HORIZON + transaction.incarnationText(), transaction.toString()));
    }

    @Override
    public boolean knows(TransactionId transaction) {
        return incarnations.contains(transaction.incarnationText());
    }

    @Override
    public boolean learn(String incarnation) {
        if (incarnations.contains(incarnation)) {
            return true;
        }
        try {
            insertIfAbsent(INCARNATION + incarnation, incarnation);
            incarnations.add(incarnation);
            return true;
        } catch (SQLException e) {
            LOG.warn("Failed to persist an incarnation: incarnation={}", incarnation, e);
            return false;
        }
    }

    @Override
    public boolean isForgotten(TransactionId transaction) {
        String horizon = horizons.get(transaction.incarnationText());
        return horizon != null && transaction.toString().compareTo(horizon) <= 0;
    }

    @Override
    public boolean advance(String horizon) {
        if (!ID_TEXT.matcher(horizon).matches()) {
            return false;
        }
        String incarnation = incarnationOf(horizon);
        String before = horizons.get(incarnation);
        if (before != null && before.compareTo(horizon) >= 0) {
            return false;
        }
        try {
            String key = HORIZON + incarnation;
            insertIfAbsent(key, horizon);
            raise(key, horizon);
        } catch (SQLException e) {
            LOG.warn("Failed to persist a horizon: horizon={}", horizon, e);
            return false;
        }
        // Another thread may have advanced further in the meantime.
        horizons.merge(incarnation, horizon, (one, other) -> one.compareTo(other) >= 0 ? one : other);
        return true;
    }

    @Override
    public void addLateCommit(TransactionId transaction) {
        lateCommits.add(transaction);
        try {
            insertIfAbsent(LATE_COMMIT + transaction, transaction.toString());
        } catch (SQLException e) {
            LOG.warn(
                    "Failed to persist a late commit, so a restart can lose its report: transaction={}",
                    transaction,
                    e);
        }
    }

    @Override
    public List<TransactionId> lateCommits() {
        return List.copyOf(lateCommits);
    }

    @Override
    public void reloadLateCommits() {
        try {
            readAll(LATE_COMMIT).forEach(id -> lateCommits.add(TransactionId.parse(id)));
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Failed to read the late commits, which will be retried", e);
        }
    }

    @Override
    public void removeLateCommit(TransactionId transaction) {
        lateCommits.remove(transaction);
        String delete = "DELETE FROM " + table + " WHERE meta_key = ?";
        try {
            transactions.run(connection -> Sql.execute(connection, delete, LATE_COMMIT + transaction));
        } catch (SQLException e) {
            LOG.warn("Failed to delete a reported late commit: transaction={}", transaction, e);
        }
    }

    /** Replaces the value of an existing entry if the given value sorts after it. Returns whether it was replaced. */
    public boolean raise(String key, String value) throws SQLException {
        String update = "UPDATE " + table + " SET meta_value = ? WHERE meta_key = ? AND meta_value < ?";
        return transactions.run(connection -> Sql.execute(connection, update, value, key, value)) > 0;
    }

    private static String incarnationOf(String id) {
        return id.substring(0, TransactionId.INCARNATION_TEXT_LENGTH);
    }

    /** Inserts the entry, or returns false if the key already exists. */
    private boolean insert(String key, String value) throws SQLException {
        try {
            transactions.run(connection -> Sql.execute(connection, insertInto(table), key, value));
            return true;
        } catch (SQLException e) {
            if (!dialect.isDuplicateKey(e)) {
                throw e;
            }
            return false;
        }
    }
}
