package io.assent.cli.lost;

import io.assent.cli.database.BranchNames;
import io.assent.cli.jdbc.Session;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.CommitsView;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reads the commits and the saga steps in a participant's {@code assent_} tables. */
final class ParticipantTables {

    private static final int STEP_PAGE_SIZE = 1_000;

    private final Session session;
    private final String participant;

    /** A row of {@code assent_saga_step}. Its {@code saga} begins with the saga's ID. */
    record Step(String id, String saga, String name) {}

    ParticipantTables(Session session, String participant) {
        this.session = session;
        this.participant = participant;
    }

    Session session() {
        return session;
    }

    String participant() {
        return participant;
    }

    /** Returns the positions of the committed branches in a range of positions, and possibly a few before it. */
    Set<String> committed(String first, String last) throws SQLException {
        return new HashSet<>(session.rows(
                "SELECT transaction_id FROM " + session.table("assent_branch")
                        + " WHERE transaction_id >= ? AND transaction_id <= ? AND participant = ? AND fact = 'C'",
                row -> CommitsView.positionOf(TransactionId.parse(row.getString(1))),
                first.substring(0, CommitsView.SHARED_LENGTH),
                last,
                participant));
    }

    /**
     * Returns positions that include those of all prepared branches in a range. They may include committed ones.
     *
     * <p>On InnoDB, a dirty read shows the row of a prepared branch. {@code XA RECOVER} would need a privilege on MySQL,
     * and omits a branch whose commit MariaDB has acknowledged without executing it.
     */
    Set<String> prepared(String first, String last) throws SQLException {
        if (session.isPostgres()) {
            return new HashSet<>(session.rows(
                    "SELECT decode(split_part(gid, '_', 2), 'base64') FROM pg_prepared_xacts"
                            + " WHERE database = current_database() AND gid ~ '" + BranchNames.POSTGRESQL + "'"
                            + " AND split_part(gid, '_', 3) = ?",
                    row -> CommitsView.positionOf(TransactionId.ofBytes(row.getBytes(1))),
                    Base64.getEncoder().encodeToString(participant.getBytes(StandardCharsets.US_ASCII))));
        }
        return session.readUncommitted(() -> committed(first, last));
    }

    /** Returns the next page of steps in the order of their IDs. It is empty after the last step. */
    List<Step> stepsAfter(String id) throws SQLException {
        return session.rows(
                "SELECT step_id, saga_id, step_name FROM " + session.table("assent_saga_step")
                        + " WHERE step_id > ? ORDER BY step_id LIMIT " + STEP_PAGE_SIZE,
                row -> new Step(row.getString(1), row.getString(2), row.getString(3)),
                id);
    }

    boolean hasStep(String id) throws SQLException {
        return !session.column("SELECT step_id FROM " + session.table("assent_saga_step") + " WHERE step_id = ?", id)
                .isEmpty();
    }
}
