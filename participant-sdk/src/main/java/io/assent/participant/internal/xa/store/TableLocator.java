package io.assent.participant.internal.xa.store;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.context.WarnOnce;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.SchemaCatalog;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.init.ScriptException;

/**
 * Determines at startup which schema has a participant's tables. Every statement of the SDK then names that schema.
 *
 * <p>Two mistakes must be avoided. The first is to create a second set of tables, which would hide the unfinished
 * branches, saga steps and actions in the existing set. The second is to use the tables of another environment, which
 * can have the same participant ID in another schema.
 *
 * <p>If {@code assent.participant.table-schema} declares a schema, that one is used. Otherwise, an engine without a
 * search path uses the connection's schema. On an engine with a search path, the path alone is not enough, because
 * behind a transaction pooler such as PgBouncer it can differ for each transaction. This class then searches all
 * schemas for the participant's ID in {@code assent_meta}, and {@link #choose} decides.
 */
public final class TableLocator {

    private static final Logger LOG = LoggerFactory.getLogger(TableLocator.class);

    private final String participant;
    private final Dialect dialect;
    private final LocalTransactions transactions;

    /** Null if the engine has no search path. */
    private final @Nullable SchemaCatalog catalog;

    private final @Nullable String tableSchema;
    private final @Nullable String poolSchema;
    private final WarnOnce warn = new WarnOnce(LOG);

    /**
     * The result of a search of all schemas.
     *
     * @param own the schemas whose tables have this participant's ID
     * @param unbound the schemas whose tables have no ID yet, as after a migration tool has created them
     * @param path the schemas that the data source selects, in order
     * @param reliable false if a pooler may have lost the connection's search path or supplied another
     */
    private record Candidates(List<String> own, List<String> unbound, List<String> path, boolean reliable) {

        Optional<String> ownOnPath() {
            return path.stream().filter(own::contains).findFirst();
        }

        /** Returns the schema for a participant without tables, or empty if the path has no schema. */
        Optional<String> forFirstStart() {
            return path.stream()
                    .filter(unbound::contains)
                    .findFirst()
                    .or(() -> path.stream().findFirst());
        }

        String quotedOwn() {
            return "\"" + String.join("\", \"", own) + "\"";
        }
    }

    /**
     * Creates the locator.
     *
     * @param tableSchema the schema that the application has declared for the tables, or null
     * @param poolSchema the schema that the pool selects for each new connection, or null
     */
    public TableLocator(
            String participant,
            DataSource dataSource,
            Dialect dialect,
            @Nullable String tableSchema,
            @Nullable String poolSchema) {
        this.participant = participant;
        this.dialect = dialect;
        this.transactions = new LocalTransactions(dataSource, dialect);
        this.catalog = BuiltInDialect.of(dialect).schemaCatalog();
        this.tableSchema = tableSchema;
        this.poolSchema = poolSchema;
    }

    /**
     * Returns the prefix for the names of the tables: the quoted schema that has them or should receive them, and a
     * dot. The empty string stands for the connection's schema.
     *
     * @throws StartupRefusedException if the participant has tables elsewhere
     */
    public String locate() throws SQLException {
        return transactions.run(this::locate);
    }

    /**
     * Acts like {@link #locate()}, for an instance that may create the tables. If the schema depends on a search path
     * and the tables are missing, this method creates them and stores the participant's ID. It does so in one
     * transaction and under a lock, so that instances that start together agree on the schema.
     */
    public String locateOrClaim() throws SQLException {
        SchemaCatalog schemas = catalog;
        if (schemas == null || tableSchema != null) {
            return locate();
        }
        try {
            return transactions.run(connection -> {
                schemas.lock(connection);
                String prefix = locate(connection);
                if (BuiltInDialect.of(dialect).lacksTable(connection, prefix + "assent_meta")) {
                    Schema.BRANCH_TABLES.withPrefix(prefix).create(connection, dialect);
                    DatabaseLedger.bind(connection, prefix, participant);
                }
                return prefix;
            });
        } catch (ScriptException e) {
            return locate(); // Schema.apply tries again, and reports the failure.
        }
    }

    private String locate(Connection connection) throws SQLException {
        if (tableSchema == null) {
            return catalog == null ? "" : search(connection, catalog);
        }
        return prefixOfDeclared(connection, tableSchema);
    }

    /** Returns the prefix of the declared schema, unless new tables there would hide those that already exist. */
    private String prefixOfDeclared(Connection connection, String declared) throws SQLException {
        String prefix = prefixOf(connection, declared);
        if (!hasOwnTables(connection, prefix) && hasOwnTables(connection, defaultPrefix(connection))) {
            throw new StartupRefusedException(
                    "Participant \"" + participant + "\" already has tables in the connection's schema, and none in \""
                            + declared + "\".",
                    "Remove assent.participant.table-schema, or stop all instances and move the"
                            + " assent_ tables to that schema. Another service needs another"
                            + " assent.participant.id.");
        }
        return prefix;
    }

    private String defaultPrefix(Connection connection) throws SQLException {
        return poolSchema == null || catalog == null ? "" : prefixOf(connection, poolSchema);
    }

    private String search(Connection connection, SchemaCatalog schemas) throws SQLException {
        Optional<String> schema = choose(findCandidates(connection, schemas), connection, schemas);
        return schema.isPresent() ? prefixOf(connection, schema.get()) : "";
    }

    private Candidates findCandidates(Connection connection, SchemaCatalog schemas) throws SQLException {
        boolean reliable = schemas.isSearchPathReliable(connection);
        // If a pooler may have replaced the path, the schema that the application's pool selects is the better guide.
        List<String> path = !reliable && poolSchema != null ? List.of(poolSchema) : schemas.searchPath(connection);
        List<String> own = new ArrayList<>();
        List<String> unbound = new ArrayList<>();
        for (String schema : schemas.schemasWith(connection, "assent_meta")) {
            Optional<String> bound = participantOf(connection, prefixOf(connection, schema));
            if (bound.isEmpty()) {
                unbound.add(schema);
            } else if (bound.get().equals(participant)) {
                own.add(schema);
            }
        }
        return new Candidates(own, unbound, path, reliable);
    }

    /**
     * Chooses the schema by the first row that applies. The own tables are those with this participant's ID. To "start
     * anew" is to choose {@link Candidates#forFirstStart}, which is empty if the path has no schema.
     *
     * <pre>
     * Own tables    Search path  Condition             Result
     * none          any                                start anew
     * several sets  unreliable                         refuse
     * on the path   any                                use them
     * off the path  reliable     no steps or actions   warn, and start anew
     * off the path  unreliable   pool sets no schema   warn, and use them
     * off the path  any                                refuse
     * </pre>
     *
     * <p>A reliable path shows which schema the application intends, so own tables off that path are taken for those of
     * another environment. They are not ignored if they hold saga steps or actions, which new tables would hide.
     */
    private Optional<String> choose(Candidates found, Connection connection, SchemaCatalog schemas)
            throws SQLException {
        List<String> own = found.own();
        if (own.isEmpty()) {
            return found.forFirstStart();
        }
        if (own.size() > 1 && !found.reliable()) {
            throw ambiguous(found);
        }
        if (found.ownOnPath().isPresent()) {
            return found.ownOnPath();
        }
        if (found.reliable() && !hasStepsOrActions(connection, schemas, own)) {
            warnOnce(
                    "Ignoring tables with this participant ID outside the search path. Unless they"
                            + " belong to another environment, name their schema in"
                            + " assent.participant.table-schema",
                    own);
            return found.forFirstStart();
        }
        if (!found.reliable() && poolSchema == null) {
            warnOnce(
                    "Using the participant's tables outside the search path that the pooler has"
                            + " supplied. Set the path with ALTER ROLE, or set assent.participant.table-schema",
                    own);
            return Optional.of(own.getFirst());
        }
        throw offThePath(found);
    }

    private StartupRefusedException ambiguous(Candidates found) {
        return new StartupRefusedException(
                "Participant \"" + participant + "\" has tables in the schemas " + found.quotedOwn()
                        + ", and behind a pooler the search path does not show which of them to use.",
                "Set assent.participant.table-schema to one of them. If this service has used"
                        + " several, first let its transactions, sagas and actions finish.");
    }

    private StartupRefusedException offThePath(Candidates found) {
        return new StartupRefusedException(
                "Participant \"" + participant + "\" has its tables in the schema " + found.quotedOwn()
                        + ", but the data source selects " + found.path() + ".",
                "To keep using them, set assent.participant.table-schema="
                        + found.own().getFirst()
                        + ". If they belong to another environment, set it to this environment's schema.");
    }

    private static boolean hasStepsOrActions(Connection connection, SchemaCatalog schemas, List<String> own)
            throws SQLException {
        for (String table : List.of("assent_saga_step", "assent_action")) {
            for (String schema : schemas.schemasWith(connection, table)) {
                if (own.contains(schema) && hasRows(connection, prefixOf(connection, schema) + table)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean hasRows(Connection connection, String table) throws SQLException {
        return Sql.number(connection, "SELECT 1 FROM " + table + " LIMIT 1") == 1;
    }

    private void warnOnce(String message, List<String> schemas) {
        warn.about(participant, "{}: participant={} schemas={}", message, participant, schemas);
    }

    private boolean hasOwnTables(Connection connection, String prefix) throws SQLException {
        return !BuiltInDialect.of(dialect).lacksTable(connection, prefix + "assent_meta")
                && participantOf(connection, prefix).filter(participant::equals).isPresent();
    }

    private static Optional<String> participantOf(Connection connection, String prefix) throws SQLException {
        try {
            return DatabaseLedger.participantOf(connection, prefix);
        } catch (SQLException e) {
            Schema.refuseIfBlocked(prefix + "assent_meta", e);
            throw e;
        }
    }

    private static String prefixOf(Connection connection, String schema) throws SQLException {
        return Sql.quote(connection, schema) + ".";
    }
}
