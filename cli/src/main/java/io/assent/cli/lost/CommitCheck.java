package io.assent.cli.lost;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Query;
import io.assent.cli.client.Request;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.CommitsView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares the commits in the coordinators' replicated state with a participant's branch rows, one page at a time.
 *
 * <p>A branch that votes YES is prepared before the decision. It then commits together with its row (F2), which is
 * deleted only after a horizon above it has been stored (P7). The check reads these facts in the same order, so a branch
 * that advances meanwhile is always seen in one of them. A commit that is in none is lost.
 */
final class CommitCheck {

    private final ApiClient client;
    private final ParticipantTables tables;
    private final int limit;
    private final List<Missing> missing = new ArrayList<>();
    private final List<String> unchecked = new ArrayList<>();
    private @Nullable Instant since;
    private long checked;
    private long expired;

    /** A commit without a branch row, and whether the database has its branch as prepared. */
    record Missing(CommitsView.Commit commit, boolean prepared) {}

    /**
     * The result of the comparison.
     *
     * @param since the time after which every commit was still retained, or null if none has been discarded
     * @param next the position of the last listed commit if further ones are missing
     * @param unchecked descriptions of the transactions that could not be compared
     */
    record Result(
            long checked,
            @Nullable Instant since,
            List<Missing> missing,
            @Nullable String next,
            List<String> unchecked) {}

    CommitCheck(ApiClient client, ParticipantTables tables, int limit) {
        this.client = client;
        this.tables = tables;
        this.limit = limit;
    }

    /** Compares all commits, or those after the cursor, until more than the limit are missing. */
    Result run(TransactionId.@Nullable Birth cursor) throws SQLException {
        List<Integer> groups = client.cluster().groups().stream()
                .map(ClusterView.Group::id)
                .sorted()
                .toList();
        checkIncarnations(groups);
        for (int group : groups) {
            if (cursor == null || group > cursor.group()) {
                checkGroup(group, null);
            } else if (group == cursor.group()) {
                checkGroup(group, TransactionId.upperBound(cursor));
            }
        }
        if (cursor != null) {
            unchecked.add("Transactions up to the cursor.");
        }
        if (since != null) {
            unchecked.add("Transactions that began before " + since + " and are older than assent.log.retention.");
        }
        if (expired > 0) {
            unchecked.add("Commits whose records have already expired in the database: " + expired + ".");
        }
        List<Missing> listed = missing.stream().limit(limit).toList();
        return new Result(
                checked, since, listed, isFull() ? listed.getLast().commit().position() : null, unchecked);
    }

    /** Rejects a database of another environment, which would seem to have lost everything. */
    private void checkIncarnations(List<Integer> groups) throws SQLException {
        Set<String> ofCluster = new HashSet<>();
        groups.forEach(group ->
                ofCluster.addAll(page(group, new Query().add("limit", 1)).incarnations()));
        List<String> ofDatabase =
                tables.session().exists("assent_meta") ? tables.session().meta("incarnation:%") : List.of();
        if (!ofDatabase.isEmpty() && Collections.disjoint(ofCluster, ofDatabase)) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "The database has only worked with another cluster. Correct --database or --endpoints. If you"
                            + " have recreated the cluster, let the service complete a transaction first.");
        }
        if (!ofCluster.containsAll(ofDatabase)) {
            unchecked.add("Transactions of other or earlier clusters with which this database has worked.");
        }
        if (ofCluster.size() > groups.size()) {
            unchecked.add("Transactions between the coordinators' own backup and their restore from it.");
        }
    }

    private void checkGroup(int group, @Nullable String start) throws SQLException {
        String after = start;
        boolean more = true;
        while (more && !isFull()) {
            CommitsView page = page(group, new Query().add("after", after));
            for (String incarnation : page.incarnations()) {
                List<CommitsView.Commit> commits = page.commits().stream()
                        .filter(commit -> commit.position().startsWith(incarnation))
                        .toList();
                if (!commits.isEmpty()) {
                    compare(incarnation, commits);
                }
            }
            after = page.next();
            more = after != null;
        }
    }

    private CommitsView page(int group, Query query) {
        String parameters = query.add("participant", tables.participant()).encoded();
        CommitsView page = client.send(Request.get(Urls.expand(ApiPaths.GROUP_COMMITS, group) + "?" + parameters))
                .as(CommitsView.class);
        Instant retained = page.since() == null ? null : Instant.parse(page.since());
        if (retained != null && (since == null || retained.isAfter(since))) {
            since = retained;
        }
        return page;
    }

    private void compare(String incarnation, List<CommitsView.Commit> commits) throws SQLException {
        String first = commits.getFirst().position();
        String last = commits.getLast().position();
        Set<String> prepared = tables.prepared(first, last);
        Set<String> committed = tables.committed(first, last);
        String horizon = tables.session().meta("horizon:" + incarnation).stream()
                .findFirst()
                .orElse("");
        for (CommitsView.Commit commit : commits) {
            String position = commit.position();
            if (position.compareTo(horizon) <= 0) {
                expired++;
                continue;
            }
            checked++;
            boolean inFlight = prepared.contains(position) && !commit.acknowledged();
            if (!committed.contains(position) && !inFlight) {
                missing.add(new Missing(commit, prepared.contains(position)));
            }
        }
    }

    private boolean isFull() {
        return missing.size() > limit;
    }
}
