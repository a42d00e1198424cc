package io.assent.cli.prepared;

import io.assent.cli.jdbc.Session;
import io.assent.cli.prepared.ParticipantDatabase.State;
import io.assent.protocol.TransactionId;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the given databases know about a transaction whose outcome no coordinator knows.
 *
 * <p>Only a persisted decision of THREE_PHASE proves an outcome, for its own branch and for the members that it lists
 * (rule T4). Another branch's row or tombstone does not, because a transaction can commit without a branch (L2). That
 * all branches are prepared proves nothing either (T2). These facts only guard an operator's decision.
 *
 * @param states the state of each participant's branch
 * @param decided the participants that are proven to be members of a commit decision
 */
record Evidence(SortedMap<String, State> states, Set<String> decided) {

    static Evidence read(TransactionId transaction, List<ParticipantDatabase> databases) {
        SortedMap<String, State> states = new TreeMap<>();
        Set<String> decided = new HashSet<>();
        for (ParticipantDatabase database : databases) {
            try {
                states.put(database.participant(), database.stateOf(transaction));
                database.decidedMembers(transaction).ifPresent(members -> {
                    decided.add(database.participant());
                    decided.addAll(members);
                });
            } catch (SQLException e) {
                throw Session.unreadable(database.session().url(), e);
            }
        }
        return new Evidence(states, decided);
    }

    /** Returns why the facts do not support an operator's decision, or empty if they do. */
    Optional<String> objectionTo(boolean commit) {
        Optional<String> committed = firstIn(State.COMMITTED).or(() -> firstIn(State.PRE_COMMITTED));
        if (commit) {
            return committed.isPresent()
                    ? Optional.empty()
                    : Optional.of("No given database has committed the transaction, and its prepared branches may be"
                            + " only a part of the work.");
        }
        if (states.size() == 1) {
            return Optional.of("Only one database is given, and another service may have committed the transaction.");
        }
        return committed
                .map(participant -> participant + " has committed the transaction.")
                .or(() -> firstIn(State.FORGOTTEN)
                        .map(participant ->
                                participant + " may have committed the transaction and deleted its record."));
    }

    private Optional<String> firstIn(State state) {
        return states.entrySet().stream()
                .filter(entry -> entry.getValue() == state)
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
