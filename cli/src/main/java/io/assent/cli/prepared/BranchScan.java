package io.assent.cli.prepared;

import io.assent.cli.client.Deadline;
import io.assent.cli.jdbc.Session;
import io.assent.cli.prepared.ParticipantDatabase.BranchKey;
import io.assent.cli.prepared.ParticipantDatabase.Listed;
import io.assent.protocol.TransactionId;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The transactions that stay prepared in the given databases.
 *
 * <p>As in a participant's recovery, a branch counts only if two scans list it. A running service completes its branches
 * within milliseconds, and MariaDB can lose a commit that arrives while the preparing session is closing.
 *
 * @param branches the branches of the databases' participants, oldest transaction first
 * @param warnings descriptions of the other prepared transactions, which the command never completes
 */
record BranchScan(List<Branch> branches, List<String> warnings) {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** A prepared branch, with the time since its prepare if the database reports that. */
    record Branch(
            ParticipantDatabase database,
            TransactionId transaction,
            @Nullable Duration age) {

        String participant() {
            return database.participant();
        }
    }

    static BranchScan of(List<ParticipantDatabase> databases) {
        Set<String> before = new HashSet<>();
        databases.forEach(database -> list(database).forEach(each -> before.add(each.name())));
        Deadline.after(INTERVAL).pause(before.isEmpty() ? Duration.ZERO : INTERVAL);

        List<Branch> branches = new ArrayList<>();
        Set<String> owned = new HashSet<>();
        Map<String, String> others = new TreeMap<>();
        for (ParticipantDatabase database : databases) {
            for (Listed listed : list(database)) {
                if (!before.contains(listed.name())) {
                    continue;
                }
                BranchKey key = listed.key();
                if (key != null && owns(database, key)) {
                    branches.add(new Branch(database, key.transaction(), listed.age()));
                    owned.add(listed.name());
                } else {
                    others.putIfAbsent(listed.name(), describeOther(database, key));
                }
            }
        }
        others.keySet().removeAll(owned); // Several databases of one MySQL server list the same branches.
        branches.sort(Comparator.comparing(Branch::transaction).thenComparing(Branch::participant));
        return new BranchScan(branches, others.values().stream().distinct().toList());
    }

    private static String describeOther(ParticipantDatabase database, @Nullable BranchKey key) {
        String server = "The server at " + database.session().url().address();
        return key == null
                ? server + " also has prepared transactions of another transaction manager. They may hold locks too."
                : server + " also has prepared branches of \"" + key.participant() + "\" whose assent_ tables are in"
                        + " another schema. To list them, name that schema in --database or --table-schema.";
    }

    private static List<Listed> list(ParticipantDatabase database) {
        try {
            return database.list();
        } catch (SQLException e) {
            throw Session.unreadable(database.session().url(), e);
        }
    }

    private static boolean owns(ParticipantDatabase database, BranchKey key) {
        try {
            return database.owns(key);
        } catch (SQLException e) {
            throw Session.unreadable(database.session().url(), e);
        }
    }
}
