package io.assent.participant.internal.event;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.xa.spring.BranchAccess;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.sql.Statement;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Aborts a transaction that stores an event in the table of a tenant's own schema. Spring Modulith's registry looks for
 * stale and failed publications on threads without a tenant, so it would never resubmit that event.
 *
 * <p>This advice surrounds {@code EventPublicationRepository.create}, and must run inside the repository's transaction.
 * It acts only if the unit of work has changed a setting that can select a tenant, such as the schema or the role. The
 * advice then checks that the name {@code event_publication} refers to the same table on this thread as on a new
 * thread, which has no tenant.
 */
public final class EventTableCheck implements MethodInterceptor {

    private static final String NO_TABLE = "";

    private final UnitOfWorkTracker units;

    /** Supplies the registry's template, or null if its table needs no check. */
    private final Supplier<@Nullable JdbcTemplate> template;

    /**
     * The cached result of {@link #identifyTable} on a thread without a tenant, or {@link #NO_TABLE} before the first
     * lookup. It is looked up again whenever an event goes to a different table.
     */
    private volatile String sharedTable = NO_TABLE;

    public EventTableCheck(UnitOfWorkTracker units, Supplier<@Nullable JdbcTemplate> template) {
        this.units = units;
        this.template = template;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Object publication = invocation.proceed();
        units.activeAccess().filter(BranchAccess::hasSelectedTenant).ifPresent(this::requireSharedTable);
        return publication;
    }

    private void requireSharedTable(BranchAccess branch) {
        JdbcTemplate jdbc = template.get();
        if (jdbc == null) {
            return;
        }
        Supplier<String> tableOfThread = () -> Objects.requireNonNull(jdbc.execute(EventTableCheck::identifyTable));
        String usedTable = tableOfThread.get();
        if (usedTable.equals(NO_TABLE) || usedTable.equals(sharedTable)) {
            return;
        }
        // A new thread inherits no tenant, so it finds the table that the registry's own threads use.
        sharedTable = CompletableFuture.supplyAsync(
                        tableOfThread, task -> BackgroundThreads.start("assent-events", task))
                .join();
        if (!usedTable.equals(sharedTable)) {
            String problem = "an event was stored in the table event_publication of a tenant's schema, from which it"
                    + " would never be resubmitted. Set spring.modulith.events.jdbc.schema to a shared schema";
            branch.recordViolation(problem);
            throw new IllegalTransactionStateException("The transaction cannot commit, because " + problem + ".");
        }
    }

    /** Returns a text that identifies the table of publications that the connection sees, or {@link #NO_TABLE}. */
    private static String identifyTable(Connection connection) throws SQLException {
        boolean postgres = connection.getMetaData().getDatabaseProductName().equals("PostgreSQL");
        try (Statement statement = connection.createStatement()) {
            return postgres ? objectIdOfTable(statement) : catalogAndSchemaOfTable(statement);
        } catch (SQLSyntaxErrorException e) {
            return NO_TABLE;
        }
    }

    /**
     * Identifies the table by its OID, because PostgreSQL's driver does not report in which schema of the search path a
     * query has found its table.
     */
    private static String objectIdOfTable(Statement statement) throws SQLException {
        try (ResultSet result = statement.executeQuery("SELECT to_regclass('event_publication')::oid")) {
            return result.next() ? Objects.requireNonNullElse(result.getString(1), NO_TABLE) : NO_TABLE;
        }
    }

    private static String catalogAndSchemaOfTable(Statement statement) throws SQLException {
        try (ResultSet empty = statement.executeQuery("SELECT ID FROM EVENT_PUBLICATION WHERE 1 = 0")) {
            ResultSetMetaData columns = empty.getMetaData();
            return columns.getCatalogName(1) + "." + columns.getSchemaName(1);
        }
    }
}
