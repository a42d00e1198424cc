package io.assent.participant.internal.xa.store;

import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes a replica of a participant's database. A query that the application sends to a replica would miss the
 * uncommitted changes of its own branch. There are two tests:
 *
 * <ul>
 *   <li>{@link #mayBeReplica} checks whether a connection sees the participant's tables, and so may lead to a
 *       replica. That suspicion is enough to reject a query.
 *   <li>{@link #examine} provides the proof that is needed to run the query on the primary instead, because the
 *       connection may also lead to a tenant's copy of the database. The proof is a random <i>marker</i> that is
 *       written to the primary and then appears on the connection. A server's identity proves nothing, because all
 *       physical copies share it.
 * </ul>
 *
 * <p>This class is thread-safe.
 */
public final class ReplicaDetector {

    private static final String MYSQL_READ_ONLY =
            "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only') AND Value <> 'OFF'";

    /** What a connection shows about the relation of its database to a participant's. */
    public enum Finding {
        /** The connection's database has other data. */
        OTHER,
        /** The connection's database is a copy or a replica, and lacks the primary's current marker. */
        UNMARKED,
        /**
         * The connection's database has the primary's current marker. It is a replica, unless it is a copy that was
         * made after the marker was written.
         */
        MARKED
    }

    /**
     * A participant's own database.
     *
     * @param schemas the result of {@link #schemasOf} for its connections
     */
    private record PrimaryDatabase(TableLocation tables, String schemas, DatabaseLedger ledger) {}

    /**
     * The default catalog and schema of a connection. Connections with different defaults can reach the same tables.
     */
    private record Namespace(
            @Nullable String catalog, @Nullable String schema) {

        static Namespace of(Connection connection) throws SQLException {
            return new Namespace(connection.getCatalog(), connection.getSchema());
        }
    }

    /**
     * Where a participant's tables are.
     *
     * @param namespace the defaults of the participant's connections
     * @param tablePrefix the quoted name of the tables' schema (on MySQL, their database) followed by a dot, or empty if
     *     statements use the unqualified table names
     */
    private record TableLocation(Namespace namespace, String tablePrefix) {}

    /** One entry for each of the service's participants whose tables are outside its connections' schema. */
    private final List<TableLocation> tablesInOtherSchemas = new CopyOnWriteArrayList<>();

    private final Map<String, PrimaryDatabase> primaries = new ConcurrentHashMap<>();

    /** Notes where a participant's tables are, given a connection to its primary database. */
    public void register(String participant, String tablePrefix, Connection primary, DatabaseLedger ledger)
            throws SQLException {
        Namespace namespace = Namespace.of(primary);
        TableLocation tables = new TableLocation(namespace, tablePrefix);
        boolean inDefaultSchema = tablePrefix.isEmpty()
                || tablePrefix.equals(Sql.quote(primary, Objects.toString(namespace.schema(), "")) + ".");
        if (!inDefaultSchema) {
            tablesInOtherSchemas.add(tables);
        }
        primaries.put(participant, new PrimaryDatabase(tables, schemasOf(primary), ledger));
    }

    /** Writes a new marker to the participant's database. */
    public void renewMarker(String participant) throws SQLException {
        Objects.requireNonNull(primaries.get(participant)).ledger().renewReplicaMarker();
    }

    /** Compares the connection's database with the participant's. */
    public Finding examine(Connection connection, String participant) throws SQLException {
        PrimaryDatabase primary = Objects.requireNonNull(primaries.get(participant));
        if (!primary.schemas().equals(schemasOf(connection)) || !mayBeReplica(connection, participant::equals)) {
            return Finding.OTHER;
        }
        if (mayShowOtherTenant(connection)) {
            return Finding.OTHER;
        }
        String prefix = markerTablePrefix(connection, primary.tables());
        Optional<String> marker = DatabaseLedger.valueOf(connection, prefix, DatabaseLedger.REPLICA_MARKER);
        return marker.isPresent() && marker.equals(primary.ledger().get(DatabaseLedger.REPLICA_MARKER))
                ? Finding.MARKED
                : Finding.UNMARKED;
    }

    /** On a writable PostgreSQL server, row security can give each pool another tenant's rows of the same tables. */
    private static boolean mayShowOtherTenant(Connection connection) throws SQLException {
        return isPostgres(connection)
                && !isReadOnly(connection)
                && Sql.text(connection, "SELECT 1 FROM pg_policy").isPresent();
    }

    /**
     * Returns the prefix of the table in which to look for the marker. That is the participant's prefix on PostgreSQL
     * and in the primary's namespace, and otherwise none. On MariaDB and MySQL, the participant's prefix names the
     * primary's database. With it, a tenant's connection to the same server would find the primary's marker, and pass
     * for a replica.
     */
    private static String markerTablePrefix(Connection connection, TableLocation tables) throws SQLException {
        return isPostgres(connection) || tables.namespace().equals(Namespace.of(connection))
                ? tables.tablePrefix()
                : "";
    }

    /** Returns whether the connection's server accepts no writes. */
    public static boolean isReadOnly(Connection connection) throws SQLException {
        return switch (connection.getMetaData().getDatabaseProductName()) {
            case "PostgreSQL" ->
                Sql.text(connection, "SELECT 1 WHERE pg_is_in_recovery()").isPresent();
            case "MariaDB", "MySQL" -> Sql.text(connection, MYSQL_READ_ONLY).isPresent();
            default -> false;
        };
    }

    private static boolean isPostgres(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseProductName().equals("PostgreSQL");
    }

    /** Returns the schemas in which the connection finds a table. */
    public static String schemasOf(Connection connection) throws SQLException {
        return isPostgres(connection)
                ? Sql.text(connection, "SELECT current_schemas(false)::text").orElse("")
                : Objects.toString(connection.getSchema(), "");
    }

    /** Returns whether the connection sees the SDK's tables of a participant that matches the predicate. */
    public boolean mayBeReplica(Connection connection, Predicate<String> participants) throws SQLException {
        for (TableLocation location : tablesInOtherSchemas) {
            if (location.namespace().equals(Namespace.of(connection))
                    && hasTablesOf(participants, connection, location.tablePrefix())) {
                return true;
            }
        }
        return hasTablesOf(participants, connection, "");
    }

    private static boolean hasTablesOf(Predicate<String> participants, Connection connection, String tablePrefix)
            throws SQLException {
        return DatabaseLedger.participantOf(connection, tablePrefix)
                .filter(participants)
                .isPresent();
    }
}
