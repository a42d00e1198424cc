package io.assent.cli.lost;

import io.assent.cli.jdbc.Session;
import io.assent.cli.lost.LossReport.Copy;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.CommitsView;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Looks up a lost commit in the databases of its other participants. The coordinators know only that these voted YES.
 *
 * @param tables the given databases by participant ID
 */
record OtherParticipants(Map<String, ParticipantTables> tables) {

    Map<String, Copy> copiesOf(CommitsView.Commit commit) {
        Map<String, Copy> copies = new TreeMap<>();
        for (String participant : commit.others()) {
            ParticipantTables database = tables.get(participant);
            copies.put(participant, database == null ? Copy.UNKNOWN : copyIn(database, commit.position()));
        }
        return copies;
    }

    /** Reads the facts in the same order as {@link CommitCheck}. */
    private static Copy copyIn(ParticipantTables database, String position) {
        Session session = database.session();
        String incarnation = position.substring(0, TransactionId.INCARNATION_TEXT_LENGTH);
        try {
            if (database.prepared(position, position).contains(position)
                    || database.committed(position, position).contains(position)) {
                return Copy.KEPT;
            }
            boolean expired = session.meta("horizon:" + incarnation).stream()
                    .anyMatch(horizon -> position.compareTo(horizon) <= 0);
            List<String> known = session.meta("incarnation:%");
            boolean ofAnotherCluster = !known.isEmpty() && !known.contains(incarnation);
            return expired || ofAnotherCluster ? Copy.UNKNOWN : Copy.LOST;
        } catch (SQLException e) {
            throw Session.unreadable(session.url(), e);
        }
    }
}
