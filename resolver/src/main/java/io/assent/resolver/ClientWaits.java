package io.assent.resolver;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.dialect.BlockedSession;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.xa.branch.WaitSource;
import io.assent.participant.internal.xa.resource.DatabaseWaits;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.deadlock.ObservedWait;
import io.micrometer.observation.Observation;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessResourceFailureException;

/** Observes the lock waits of the branches that clients have open, and ends the victims of deadlocks. */
final class ClientWaits implements WaitSource {

    /** The age at which a branch is worth a query of the lock tables. */
    private static final long SLOW_MILLIS = 100;

    private static final int MAX_BRANCHES = 5_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(ClientWaits.class);

    private final DataSource dataSource;
    private final ClientDialect clients;
    private final LockWaits locks;
    private final DatabaseTraits traits;
    private final BranchResource database;
    private final CoordinatorClient coordinators;

    private record OpenBranch(String session, TransactionId transaction, long ageMillis) {}

    ClientWaits(
            DataSource dataSource,
            Dialect dialect,
            DatabaseTraits traits,
            BranchResource database,
            CoordinatorClient coordinators) {
        this.dataSource = dataSource;
        this.clients = ClientDialect.of(dialect, traits.tablePrefix());
        this.locks = BuiltInDialect.of(dialect).lockWaits();
        this.traits = traits;
        this.database = database;
        this.coordinators = coordinators;
    }

    @Override
    public List<Observation> observe() {
        try (Connection connection = dataSource.getConnection()) {
            Map<String, OpenBranch> open = readOpenBranches(connection);
            if (open.values().stream().allMatch(branch -> branch.ageMillis() < SLOW_MILLIS)) {
                return List.of();
            }
            Map<String, List<BlockedSession>> byWaiter = locks.read(connection, database, traits).stream()
                    .collect(Collectors.groupingBy(BlockedSession::waiter));
            // A session may have passed to another branch during the query.
            Map<String, OpenBranch> later = readOpenBranches(connection);
            open.values().removeIf(branch -> !contains(later, branch));
            return open.values().stream()
                    .flatMap(branch -> waitOf(branch, open, byWaiter).stream())
                    .toList();
        } catch (SQLException e) {
            throw new DataAccessResourceFailureException(
                    "Unable to read the lock waits (" + e.getMessage() + "). If a privilege is missing: "
                            + locks.remedy(),
                    e);
        }
    }

    private Optional<Observation> waitOf(
            OpenBranch branch, Map<String, OpenBranch> open, Map<String, List<BlockedSession>> byWaiter) {
        List<TransactionId> transactions = new ArrayList<>();
        List<String> sessions = new ArrayList<>();
        for (BlockedSession head : DatabaseWaits.heads(List.of(branch.session()), byWaiter)) {
            OpenBranch holder = open.get(head.blocker());
            Optional.ofNullable(holder == null ? head.prepared() : holder.transaction())
                    .ifPresentOrElse(transactions::add, () -> sessions.add(head.blocker()));
        }
        if (transactions.isEmpty() && sessions.isEmpty()) {
            return Optional.empty();
        }
        ObservedWait wait = new ObservedWait(
                branch.transaction(),
                branch.session(),
                branch.ageMillis(),
                ObservedWait.Resource.LOCK,
                transactions,
                sessions);
        return Optional.of(new Observation(wait, reason -> endVictim(branch, reason)));
    }

    /** Aborts first, because the client sees only a cancelled statement and would abort without the reason. */
    private void endVictim(OpenBranch victim, AbortReason reason) {
        LOG.info("Ending the victim of a deadlock: transaction={}: {}", victim.transaction(), reason.message());
        try {
            coordinators.abortAsVictim(victim.transaction(), reason.message(), List.of(), Deadline.in(TIMEOUT));
        } catch (RuntimeException e) {
            LOG.info(
                    "The abort is left to the initiator: transaction={} cause={}",
                    victim.transaction(),
                    e.getMessage());
        }
        try (Connection connection = dataSource.getConnection()) {
            if (contains(readOpenBranches(connection), victim)) {
                clients.cancel(connection, Long.parseLong(victim.session()));
            }
        } catch (SQLException e) {
            LOG.warn("Failed to cancel a statement: transaction={} cause={}", victim.transaction(), e.getMessage());
        }
    }

    private static boolean contains(Map<String, OpenBranch> open, OpenBranch branch) {
        OpenBranch current = open.get(branch.session());
        return current != null && current.transaction().equals(branch.transaction());
    }

    /** Returns the open branches by session. The pool restores the settings of the connection. */
    private Map<String, OpenBranch> readOpenBranches(Connection connection) throws SQLException {
        connection.setNetworkTimeout(Runnable::run, (int) TIMEOUT.toMillis());
        connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
        Map<String, OpenBranch> open = new HashMap<>();
        Sql.rows(connection, MAX_BRANCHES, ClientWaits::toBranch, clients.openBranchesQuery())
                .forEach(row -> row.ifPresent(branch -> open.put(branch.session(), branch)));
        return open;
    }

    private static Optional<OpenBranch> toBranch(ResultSet row) throws SQLException {
        try {
            return Optional.of(new OpenBranch(
                    row.getString(1), TransactionId.parse(row.getString(2)), Math.max(0, row.getLong(3))));
        } catch (IllegalArgumentException e) {
            return Optional.empty(); // No coordinator issued this ID, so the branch will fail to enlist.
        }
    }
}
