package io.assent.cli.prepared;

import io.assent.cli.database.BranchNames;
import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.database.ServerProbe;
import io.assent.cli.jdbc.Session;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.MalformedTransactionIdException;
import io.assent.protocol.TransactionId;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads the facts about a participant's branches (section 1.7 of the protocol rules) in its database. */
record ParticipantDatabase(Session session, String participant) {

    static final String BY_KEY = " WHERE transaction_id = ? AND participant = ?";

    /**
     * A prepared transaction that the database lists.
     *
     * @param name its name in the SQL that completes it
     * @param key null if it belongs to another transaction manager
     * @param age the time since the prepare, which only PostgreSQL reports
     * @param owner the PostgreSQL role that was in effect at the prepare
     */
    record Listed(
            String name,
            @Nullable BranchKey key,
            @Nullable Duration age,
            @Nullable String owner) {}

    /** Identifies a branch. */
    record BranchKey(TransactionId transaction, String participant) {}

    /** What a database knows about its participant's branch of a transaction. */
    enum State {
        PREPARED,
        /** The branch is prepared, and has persisted the decision to commit (F4). */
        PRE_COMMITTED,
        COMMITTED,
        ROLLED_BACK,
        /** The database has no trace of the branch. */
        NO_RECORD,
        /** The transaction is below the database's horizon, so a record of the branch may have been deleted. */
        FORGOTTEN
    }

    /** Opens the databases, and ends the command unless each belongs to a participant and can be read. */
    static List<ParticipantDatabase> openAll(List<DatabaseUrl> urls, SessionGroup sessions, @Nullable String schema) {
        List<ParticipantDatabase> databases = new ArrayList<>();
        for (DatabaseUrl given : urls) {
            DatabaseUrl url = ServerProbe.check(given.database(), given);
            try {
                databases.add(of(sessions.open(url, schema)));
            } catch (SQLException e) {
                throw Session.unreadable(url, e);
            }
        }
        return databases;
    }

    /** Identifies the participant, and rejects a server whose facts may be outdated. */
    static ParticipantDatabase of(Session session) throws SQLException {
        session.requirePrimary();
        List<String> owner = session.exists("assent_meta") ? session.meta("participant") : List.of();
        if (owner.isEmpty()) {
            List<String> schemas = session.column("SELECT table_schema FROM information_schema.tables"
                    + " WHERE table_name = 'assent_meta' ORDER BY table_schema LIMIT 10");
            throw new CommandException(
                    ExitCode.USAGE,
                    "The database %s has no participant's assent_ tables in this schema. Correct --database or --table-schema.%s"
                            .formatted(
                                    session.url(),
                                    schemas.isEmpty()
                                            ? ""
                                            : " These schemas have them: " + String.join(", ", schemas) + "."));
        }
        return new ParticipantDatabase(session, owner.getFirst());
    }

    /** Lists the prepared transactions of PostgreSQL's database, or of the whole MySQL or MariaDB server. */
    List<Listed> list() throws SQLException {
        return list(session);
    }

    static List<Listed> list(Session session) throws SQLException {
        if (session.isPostgres()) {
            return session.rows(
                    "SELECT gid, extract(epoch FROM now() - prepared)::bigint, owner FROM pg_prepared_xacts"
                            + " WHERE database = current_database()",
                    ParticipantDatabase::readPostgres);
        }
        try {
            return session.rows("XA RECOVER", ParticipantDatabase::readInnoDb);
        } catch (SQLException e) {
            throw new SQLException("XA RECOVER failed, which on MySQL needs XA_RECOVER_ADMIN: " + e.getMessage(), e);
        }
    }

    private static Listed readPostgres(ResultSet row) throws SQLException {
        String name = row.getString(1);
        String[] parts = name.split("_", 3);
        BranchKey key = name.matches(BranchNames.POSTGRESQL)
                        && parts[2].matches("([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?")
                ? keyOf(
                        Base64.getDecoder().decode(parts[1]),
                        Base64.getDecoder().decode(parts[2]))
                : null;
        return new Listed("'" + name + "'", key, Duration.ofSeconds(row.getLong(2)), row.getString(3));
    }

    private static Listed readInnoDb(ResultSet row) throws SQLException {
        String format = Long.toString(row.getLong(1));
        int length = row.getInt(2);
        byte[] data = row.getBytes(4);
        byte[] global = Arrays.copyOf(data, length);
        byte[] qualifier = Arrays.copyOfRange(data, length, data.length);
        return new Listed(
                "X'%s',X'%s',%s"
                        .formatted(
                                HexFormat.of().formatHex(global), HexFormat.of().formatHex(qualifier), format),
                format.equals(BranchNames.FORMAT_ID) ? keyOf(global, qualifier) : null,
                null,
                null);
    }

    private static @Nullable BranchKey keyOf(byte[] transaction, byte[] participant) {
        try {
            return new BranchKey(
                    TransactionId.ofBytes(transaction), new String(participant, StandardCharsets.US_ASCII));
        } catch (MalformedTransactionIdException e) {
            return null;
        }
    }

    /**
     * Returns whether a listed branch has its records in these tables. One MySQL server can hold several databases with
     * the same participant ID, and only the right one has the branch's uncommitted row.
     */
    boolean owns(BranchKey branch) throws SQLException {
        return branch.participant().equals(participant)
                && (session.isPostgres()
                        || session.readUncommitted(() -> row(branch.transaction()))
                                .equals(Optional.of(State.COMMITTED)));
    }

    Optional<Listed> findPrepared(TransactionId transaction) throws SQLException {
        BranchKey key = new BranchKey(transaction, participant);
        return list().stream().filter(each -> key.equals(each.key())).findFirst();
    }

    /** Reads the facts in the order in which a branch passes through them, so that it is always seen in one. */
    State stateOf(TransactionId transaction) throws SQLException {
        if (findPrepared(transaction).isPresent() && owns(new BranchKey(transaction, participant))) {
            return row(transaction)
                    .orElse(decidedMembers(transaction).isPresent() ? State.PRE_COMMITTED : State.PREPARED);
        }
        Optional<State> row = row(transaction);
        if (row.isPresent()) {
            return row.get();
        }
        return isForgotten(transaction) ? State.FORGOTTEN : State.NO_RECORD;
    }

    /** Returns the state that the branch row (F2) or the tombstone (F3) proves. */
    Optional<State> row(TransactionId transaction) throws SQLException {
        return find("SELECT fact FROM " + session.table("assent_branch"), transaction)
                .map(fact -> fact.equals("C") ? State.COMMITTED : State.ROLLED_BACK);
    }

    /** Returns the members of a persisted commit decision (F4). The list is empty if they were unknown. */
    Optional<List<String>> decidedMembers(TransactionId transaction) throws SQLException {
        if (!transaction.protocol().preCommits()) {
            return Optional.empty();
        }
        return find("SELECT members FROM " + session.table("assent_known"), transaction)
                .map(members ->
                        members.lines().map(line -> line.split(" ", 2)[0]).toList());
    }

    boolean isForgotten(TransactionId transaction) throws SQLException {
        return session.meta("horizon:" + transaction.incarnationText()).stream()
                .anyMatch(horizon -> horizon.compareTo(transaction.toString()) >= 0);
    }

    private Optional<String> find(String select, TransactionId transaction) throws SQLException {
        return session.column(select + BY_KEY, transaction.toString(), participant).stream()
                .findFirst();
    }
}
