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
 * Recognizes a replica of a participant's database. Thread-safe.
 *
 * <p>A connection that sees the participant's tables {@linkplain #mayBeReplica may} lead to a replica, which is enough to
 * reject a query. It may also lead to a tenant's copy, so running a query elsewhere needs proof that the primary's
 * changes arrive there. That proof is a random marker, which is written to the primary for this purpose. A server's
 * identity proves nothing, because all physical copies share it.
 */
public final class ReplicaDetector {

    private static final String MYSQL_READ_ONLY =
            "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only') AND Value <> 'OFF'";

    /** What a connection shows about the relation of its database to a participant's. */
    public enum Finding {
        /** It has other data. */
        OTHER,
        /** It is a copy or a replica, and lacks the primary's current marker. */
        UNMARKED,
        /** It has the primary's current marker, and is a replica unless it was copied after that was written. */
        MARKED
    }

    private record PrimaryDatabase(TableLocation tables, String schemas, DatabaseLedger ledger) {}

    /** The default catalog and schema of a connection. Another data source can reach the same tables from others. */
    private record Namespace(
            @Nullable String catalog, @Nullable String schema) {

        static Namespace of(Connection connection) throws SQLException {
            return new Namespace(connection.getCatalog(), connection.getSchema());
        }
    }

    private record TableLocation(Namespace namespace, String tablePrefix) {}

    /** One entry for each of the service's participants whose tables are outside its connections' schema. */
    private final List<TableLocation> locations = new CopyOnWriteArrayList<>();

    private final Map<String, PrimaryDatabase> primaries = new ConcurrentHashMap<>();

    /** Notes where a participant's tables are, given a connection to its primary database. */
    public void register(String participant, String tablePrefix, Connection primary, DatabaseLedger ledger)
            throws SQLException {
        Namespace namespace = Namespace.of(primary);
        if (!tablePrefix.isEmpty()
                && !tablePrefix.equals(Sql.quote(primary, Objects.toString(namespace.schema(), "")) + ".")) {
            locations.add(new TableLocation(namespace, tablePrefix));
        }
        primaries.put(
                participant,
                new PrimaryDatabase(new TableLocation(namespace, tablePrefix), schemasOf(primary), ledger));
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
        if (isPostgres(connection)
                && !isReadOnly(connection)
                && Sql.text(connection, "SELECT 1 FROM pg_policy").isPresent()) {
            return Finding.OTHER; // Row security can give each pool the rows of another tenant.
        }
        TableLocation tables = primary.tables();
        // On MariaDB and MySQL, the prefix names the primary's database, which a tenant on its server can also read.
        String prefix = isPostgres(connection) || tables.namespace().equals(Namespace.of(connection))
                ? tables.tablePrefix()
                : "";
        Optional<String> marker = DatabaseLedger.valueOf(connection, prefix, DatabaseLedger.REPLICA_MARKER);
        return marker.isPresent() && marker.equals(primary.ledger().get(DatabaseLedger.REPLICA_MARKER))
                ? Finding.MARKED
                : Finding.UNMARKED;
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

    /** Returns whether the connection leads to the tables of one of these participants. */
    public boolean mayBeReplica(Connection connection, Predicate<String> participants) throws SQLException {
        for (TableLocation location : locations) {
            if (location.namespace().equals(Namespace.of(connection))
                    && DatabaseLedger.participantOf(connection, location.tablePrefix())
                            .filter(participants)
                            .isPresent()) {
                return true;
            }
        }
        return DatabaseLedger.participantOf(connection, "").filter(participants).isPresent();
    }
}
